/** The ports of a replica, over a connection to the simulated Redis. */
import { LogUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import { redisLimits } from '../../common/limits/redis.ts';
import type { Gossip } from '../../replica/gossip/gossip.ts';
import { baseFormat, type FormatRange, firstFormat } from '../../replica/log/formats.ts';
import type { Log, LogDurability } from '../../replica/log/log.ts';
import type { Snapshots } from '../../replica/log/snapshots.ts';
import type { Connection } from './connection.ts';
import type { SimulatedRedis } from './redis.ts';

/** An unanswered read ends with its connection, which is given up for silence long before the deadline of a read. */
const silentReadMilliseconds = redisLimits.redisSilenceMilliseconds + redisLimits.redisProbeMilliseconds;

export const durable: LogDurability = { kind: 'durable' };
export const volatile: LogDurability = { kind: 'volatile', cause: 'Redis has appendonly no, not yes' };

/** @param known the site's format, if the log has been read before */
export function logOver(
  connection: Pick<Connection, 'request' | 'watch'>,
  known = firstFormat,
  durability = durable,
): Log {
  const write = <Answer>(perform: (redis: SimulatedRedis) => Answer) =>
    connection.request(logLimits.appendDeadlineMilliseconds, perform);
  const read = <Answer>(perform: (redis: SimulatedRedis) => Answer) =>
    connection.request(silentReadMilliseconds, perform);
  let format = known;
  /** Notes the format that an answer states, once the answer has arrived. */
  const saying = async <Answer>(answer: Promise<{ readonly answer: Answer; readonly format: number }>) => {
    const given = await answer;
    format = given.format;
    return given.answer;
  };
  return {
    storage: 'REDIS',
    durability,
    problem: undefined,
    get format() {
      return format;
    },
    head: () => saying(read((redis) => ({ answer: redis.head(), format: redis.format }))),
    create: (log, keepMilliseconds = 0, begun = baseFormat) =>
      write((redis) => redis.create(log, keepMilliseconds, begun)),
    append: async (batch, seen, secret) => {
      const appended = await write((redis) =>
        redis.head()?.log === seen.log && batch.format !== redis.format
          ? redis.format
          : redis.append(batch, seen, secret),
      );
      if (typeof appended !== 'number') return appended;
      format = appended;
      throw new LogUnavailableError('Redis: the site is written in another format', true);
    },
    read: (log, after, limit) =>
      saying(read((redis) => ({ answer: redis.read(log, after, limit), format: redis.format }))),
    origins: () => read((redis) => redis.origins()),
    raiseFormat: (log, to) => write((redis) => redis.raiseFormat(log, to)),
    claimOrigin: (claim) => write((redis) => redis.claim(claim)),
    watchConnection: (changed) => connection.watch(changed),
    close: async () => {},
  };
}

/**
 * Each method is one request. Deleting chunks and making them permanent takes one request a chunk, many at a
 * time, as on Redis.
 */
export function snapshotsOver(connection: Pick<Connection, 'request'>): Snapshots {
  const write = <Answer>(perform: (redis: SimulatedRedis) => Answer) =>
    connection.request(logLimits.appendDeadlineMilliseconds, perform);
  const read = <Answer>(perform: (redis: SimulatedRedis) => Answer) =>
    connection.request(silentReadMilliseconds, perform);
  return {
    manifest: () => read(({ snapshots }) => snapshots.manifest()),
    list: (generation, lease) => write(({ snapshots }) => snapshots.list(generation, lease)),
    putChunk: (generation, index, bytes, keepMilliseconds) =>
      write(({ snapshots }) => snapshots.putChunk(generation, index, bytes, keepMilliseconds)),
    makePermanent: ({ name, chunks }) =>
      ofEach(chunks, (index) => write(({ snapshots }) => snapshots.makePermanent(name, index))),
    name: (manifest, seen, lease) => write(({ snapshots }) => snapshots.name(manifest, seen, lease)),
    trim: (upTo, generation, seen, isTooLong) =>
      write(({ snapshots }) => snapshots.trim(upTo, generation, seen, isTooLong)),
    async delete({ name, chunks }) {
      await ofEach(chunks, async (index) => {
        await write(({ snapshots }) => snapshots.deleteChunk(name, index));
        return true;
      });
      await write(({ snapshots }) => snapshots.unlist(name));
    },
    prepareLog: (entries, keepMilliseconds) => write((redis) => redis.prepareLog(entries, keepMilliseconds)),
    beginLog: (beginning, lease) => write((redis) => redis.beginLog(beginning, lease)),
    readChunk: (generation, index) => read(({ snapshots }) => snapshots.readChunk(generation, index)),
    takeLease: (kind, token, milliseconds) => write(({ snapshots }) => snapshots.takeLease(kind, token, milliseconds)),
    renewLease: (kind, token, milliseconds) =>
      write(({ snapshots }) => snapshots.renewLease(kind, token, milliseconds)),
    releaseLease: (kind, token) => write(({ snapshots }) => snapshots.releaseLease(kind, token)),
  };
}

export function gossipOver(connection: Connection): Gossip {
  return {
    subscribe: (handlers) => connection.subscribe(handlers),
    sendHeartbeat: (bytes) => connection.sendHeartbeat(bytes),
  };
}

/** @returns false if one of them returned false; later groups are then not tried */
async function ofEach(chunks: number, one: (index: number) => Promise<boolean>): Promise<boolean> {
  for (let first = 0; first < chunks; first += redisLimits.chunkCommandsAtOnce) {
    const count = Math.min(redisLimits.chunkCommandsAtOnce, chunks - first);
    const done = await Promise.all(Array.from({ length: count }, (_, at) => one(first + at)));
    if (done.includes(false)) return false;
  }
  return true;
}

/** @param reads the formats that the version reads */
export function portsOver(connection: Connection, reads: FormatRange, durability = durable) {
  const log = logOver(connection, firstFormat, durability);
  return { reads, log, snapshots: snapshotsOver(connection), gossip: gossipOver(connection) };
}
