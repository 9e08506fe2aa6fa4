/** Examines a server's definitions, rules, disk and Redis for `tideline doctor` and the console. Changes nothing. */

import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isUndecodable, StoreUnavailableError } from '../../common/errors.ts';
import { forgettingLimits } from '../../common/limits/erasure.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { runsHere } from '../../definitions/runs-at.ts';
import { TooLateFile } from '../../replica/lmdb/too-late.ts';
import { decodeManifest } from '../../replica/log/manifest.ts';
import type { Generation } from '../../replica/log/snapshots.ts';
import { describeAddress, parseRedisUrl } from '../../replica/redis/connection/address.ts';
import { fieldsOf, serverFaults, settingsOf } from '../../replica/redis/connection/server-faults.ts';
import { durabilityOf } from '../../replica/redis/durability.ts';
import { keysOf } from '../../replica/redis/keys.ts';
import { memoryLimitIn } from '../../replica/redis/memory.ts';
import type { PeerStatus, ReplicaStatus } from '../../replica/status.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { Configuration } from '../config/configuration.ts';
import type { Environment } from '../config/kinds.ts';
import { isOpen } from '../identity/settings.ts';
import { readEndpoint } from '../sinks/webhook.ts';
import { judgeDurability } from './durability-findings.ts';
import { advice, clockToleranceSeconds, counted, fault, good } from './findings.ts';
import { judgeHistoryOption } from './history-findings.ts';
import { judgeSpokeSecret } from './link-findings.ts';
import { diagnoseBucket, judgeRoom, type LogState } from './snapshot-findings.ts';
import { diagnoseVersioning } from './versioning-findings.ts';

/** The definitions of a server within an application have no file. */
export type Examined = Configuration & { readonly definitionsFile?: string | undefined };

const fullMemoryShare = 0.8;

const compressionIsPartial = advice(
  'Node, and most clients behind a proxy, get large responses uncompressed: set COMPRESSION=http, unless a proxy passes them on with fetch',
);

export async function diagnose(
  configuration: Examined,
  definitions: Definitions,
  environment: Environment,
): Promise<readonly Finding[]> {
  const { redisUrl, identity, hub } = configuration;
  return [
    ...diagnoseDefinitions(configuration, definitions, environment),
    ...judgeHistoryOption(definitions),
    ...(configuration.compression === 'auto' ? [compressionIsPartial] : []),
    ...(!hub && definitions.spokes ? judgeSpokeSecret(identity) : []),
    ...(await diagnoseDisk(configuration)),
    ...(await diagnoseTooLate(configuration)),
    ...(redisUrl === undefined ? [] : await diagnoseRedis(redisUrl, configuration)),
    ...(await diagnoseVersioning('BLOB_STORE', configuration.bucket)),
    ...(await diagnoseVersioning('SNAPSHOT_STORE', configuration.snapshotBucket)),
  ];
}

type JudgedStatus = Pick<ReplicaStatus, 'id' | 'connected' | 'unsent' | 'problem' | 'clockMilliseconds'> & {
  readonly peers: readonly Pick<PeerStatus, 'id' | 'behindBy'>[];
};

/** @param now milliseconds since 1970, by the clock of this machine */
export function judgeReplica(status: JudgedStatus, now: number): readonly Finding[] {
  const { id, connected, unsent, problem, clockMilliseconds, peers } = status;
  const found = [good(`Replica ${id} serves, with ${counted(peers.length, 'other')}`)];
  if (!connected)
    found.push(fault(`It is cut off from Redis, and keeps ${counted(unsent, 'write')} until Redis is back`));
  if (problem !== undefined) found.push(fault(`It has a problem: ${problem}`));
  // Writes carry the latest time that any replica of the site has seen.
  const ahead = Math.round((clockMilliseconds - now) / 1000);
  if (ahead > clockToleranceSeconds) {
    found.push(
      fault(`A clock of the site is ${ahead} s ahead of this machine: synchronise the clocks, for example by chrony`),
    );
  }
  for (const peer of peers)
    if (peer.behindBy > 0) found.push(advice(`Replica ${peer.id} is ${counted(peer.behindBy, 'transaction')} behind`));
  return found;
}

function diagnoseDefinitions(
  { definitionsFile, identity, hub }: Examined,
  definitions: Definitions,
  environment: Environment,
): readonly Finding[] {
  const { collections, sinks = [] } = definitions;
  if (definitionsFile === undefined && collections.length === 0) {
    return [advice('There is no collections.ts: every collection works, but without types, checks and rules')];
  }
  const found = [good(`${definitionsFile ?? 'The application'} defines ${counted(collections.length, 'collection')}`)];
  const faults: string[] = [];
  for (const { name, target } of sinks.filter((sink) => runsHere(sink, hub !== undefined)))
    if (target?.kind === 'webhook') readEndpoint(name, target, environment, faults);
  found.push(...faults.map(fault));
  if (isOpen(identity)) {
    found.push(advice('Nobody has to sign in, so rules do not apply: set JWT_SECRET, JWT_JWKS_URL or ADMIN_SECRET'));
    return found;
  }
  const closed = collections.filter(({ access, api }) => access === undefined && api !== false).map(({ name }) => name);
  if (closed.length > 0) {
    found.push(advice(`Only the admin may use ${closed.join(', ')}: give them rules with the option access`));
  }
  return found;
}

async function diagnoseDisk({ dataFolder }: Configuration): Promise<readonly Finding[]> {
  if (dataFolder === undefined) {
    return [advice('DATA_DIR is empty: while Redis is away, this replica refuses writes')];
  }
  // The server creates the folder at its first start.
  const { bavail, bsize } = await statfs(dataFolder).catch(() => statfs(dirname(dataFolder)));
  const free = `${((bavail * bsize) / 1e9).toFixed(1)} GB are free on the disk of ${dataFolder}`;
  // The journal needs that much while Redis is away.
  const isEnough = bavail * bsize > logLimits.journalBytes;
  return [isEnough ? good(free) : fault(`Only ${free}: make room, or the server will refuse writes`)];
}

async function diagnoseTooLate({ dataFolder }: Configuration): Promise<readonly Finding[]> {
  if (dataFolder === undefined) return [];
  const remedy = 'write again what is needed, and delete the file (docs/guide/recovery.md)';
  try {
    const count = await new TooLateFile(dataFolder).count();
    const undone = `too-late.ndjson in ${dataFolder} has ${counted(count, 'answered write')} that the site has undone`;
    return count === 0 ? [] : [fault(`${undone}: ${remedy}`)];
  } catch (error) {
    if (error instanceof StoreUnavailableError) return [advice(`Undone writes were not examined: ${error.message}`)];
    throw error;
  }
}

async function diagnoseRedis(url: string, configuration: Configuration): Promise<readonly Finding[]> {
  const { namespace, snapshotBucket } = configuration;
  const address = parseRedisUrl(url);
  const place = `Redis at ${describeAddress(address)}`;
  const keys = keysOf(namespace, address.database);
  const ofBucket = async (log: LogState) =>
    snapshotBucket ? [await diagnoseBucket(snapshotBucket, namespace, log, Date.now())] : [];
  let problem = 'no connection';
  const { Connection } = await import('../../replica/redis/connection/connection.ts');
  const connection = new Connection({
    address,
    key: keys.log,
    name: 'tideline:doctor',
    commandTimeoutMilliseconds: logLimits.readDeadlineMilliseconds,
    failed: (text) => {
      problem = text;
    },
  });
  try {
    await connection.tried;
    const { redis } = connection;
    if (redis.status !== 'ready')
      return [fault(`${place} cannot be used: ${problem}`), ...(await ofBucket('UNCHANGED'))];
    const info = await redis.info();
    const [version] = /(?<=^redis_version:).*/m.exec(info) ?? [];
    // A server needs no right to read settings, so its user may lack it.
    const settings = await redis.config('GET', '*').catch(() => undefined);
    const generation = generationIn(await redis.hgetBuffer(keys.manifest, 'manifest'));
    const position = await redis.hget(keys.log, 'position');
    const hasGrown = Number(position) > (generation?.bucket?.end.position ?? 0);
    return [
      good(`${place} answers; it is version ${version}`),
      ...serverFaults(info).map(fault),
      ...judgeInfo(fieldsOf(info), Date.now()),
      ...(settings === undefined
        ? [advice('The user of REDIS_URL may not read the settings of Redis: compare them with docs/guide/redis.md')]
        : judgeSettings(settingsOf(settings))),
      judgeDurability(await durabilityOf(redis, address), configuration),
      ...(snapshotBucket ? [] : judgeRoom(generation?.bytes ?? 0, memoryLimitIn(info))),
      ...(await ofBucket(position === null ? 'ABSENT' : hasGrown ? 'GROWN' : 'UNCHANGED')),
    ];
  } catch (error) {
    if (connection.redis.status === 'ready') throw error;
    // The connection has ended between two commands.
    return [fault(`${place} cannot be used: ${problem}`)];
  } finally {
    connection.close();
  }
}

/** Undefined also for a manifest that does not decode: the replicas report and replace it. */
function generationIn(manifest: Buffer | null): Generation | undefined {
  try {
    return manifest === null ? undefined : decodeManifest(manifest).generation;
  } catch (error) {
    if (isUndecodable(error)) return undefined;
    throw error;
  }
}

/** @param info the fields of Redis' INFO @param now milliseconds since 1970, by the clock of this machine */
export function judgeInfo(info: ReadonlyMap<string, string>, now: number): readonly Finding[] {
  const found: Finding[] = [];
  const ahead = Math.round((Number(info.get('server_time_usec') ?? now * 1000) / 1000 - now) / 1000);
  if (Math.abs(ahead) > clockToleranceSeconds) {
    const difference = `${Math.abs(ahead)} s ${ahead > 0 ? 'behind' : 'ahead of'}`;
    found.push(
      fault(`The clock of this machine is ${difference} that of Redis: synchronise both, for example by chrony`),
    );
  }
  const [used, maximum] = [Number(info.get('used_memory')), Number(info.get('maxmemory'))];
  if (maximum > 0 && used > maximum * fullMemoryShare) {
    found.push(
      fault(
        `Redis uses ${Math.round((used / maximum) * 100)} % of its maxmemory: raise it, or Redis will refuse writes`,
      ),
    );
  }
  for (const field of ['aof_last_write_status', 'aof_last_bgrewrite_status', 'rdb_last_bgsave_status']) {
    if ((info.get(field) ?? 'ok') !== 'ok')
      found.push(fault(`Redis could not write to its disk (${field}): look into its log`));
  }
  return found;
}

/**
 * Redis frees a trimmed entry only with its whole node of the stream. An erasure pads its entry to end the node, which
 * fails if nodes are too large.
 * @param settings as Redis' CONFIG GET gives them
 */
export function judgeSettings(settings: ReadonlyMap<string, string>): readonly Finding[] {
  const bytes = Number(settings.get('stream-node-max-bytes'));
  const text = `Erased values may stay in Redis' memory and files (stream-node-max-bytes ${bytes}): set it to 4096, and repeat the last erasure, if any`;
  return bytes === 0 || bytes > forgettingLimits.paddingBytes ? [advice(text)] : [];
}
