/** Finds out whether a Redis keeps each write that it has answered, through a crash, a power loss and a failover. */
import type { Redis } from 'ioredis';
import { redisLimits } from '../../common/limits/redis.ts';
import type { LogDurability } from '../log/log.ts';
import type { RedisAddress } from './connection/address.ts';
import { fieldsOf, mayEvict, settingsOf } from './connection/server-faults.ts';

const unknown: LogDurability = { kind: 'unknown' };

/** @returns `unknown` if the connection ends before the answer */
export async function durabilityOf(redis: Redis, { kind }: RedisAddress): Promise<LogDurability> {
  if (kind === 'SENTINEL' || kind === 'CLUSTER') return { kind: 'volatile', cause: failover };
  try {
    // Redis 6.2 takes a single pattern.
    const [info, settings] = await Promise.all([redis.info(), redis.config('GET', '*append*')]);
    const cause = whyVolatile(fieldsOf(String(info)), settingsOf(settings));
    return cause === undefined ? { kind: 'durable' } : { kind: 'volatile', cause };
  } catch {
    return redis.status === 'ready' ? { kind: 'volatile', cause: hidden } : unknown;
  }
}

const failover = 'a failover of Redis loses its last writes';
const hidden = 'Redis does not show its settings';

/** @param info the fields of INFO @param settings as CONFIG GET gives them */
export function whyVolatile(
  info: ReadonlyMap<string, string>,
  settings: ReadonlyMap<string, string>,
): string | undefined {
  for (const [setting, wanted] of durableSettings) {
    const found = settings.get(setting);
    if (found === undefined) return hidden;
    if (found !== wanted) return `Redis has ${setting} ${found}, not ${wanted}`;
  }
  if (info.get('connected_slaves') !== '0') return failover;
  return mayEvict(info) ? 'Redis may evict the log' : undefined;
}

const durableSettings = [
  ['appendonly', 'yes'],
  ['appendfsync', 'always'],
  ['no-appendfsync-on-rewrite', 'no'],
] as const;

/** Asks at each connection, which may be to another server, and again at intervals, as settings can change. */
export class DurabilityWatch {
  readonly #ask: () => Promise<LogDurability>;
  #timer: NodeJS.Timeout | undefined;
  /** Counts the changes of the connection, so that the answer of a former server is dropped. */
  #generation = 0;
  durability = unknown;

  constructor(ask: () => Promise<LogDurability>) {
    this.#ask = ask;
  }

  connectionChanged(isConnected: boolean): void {
    clearTimeout(this.#timer);
    this.#generation += 1;
    this.durability = unknown;
    if (isConnected) void this.#look(this.#generation);
  }

  async #look(generation: number): Promise<void> {
    const durability = await this.#ask();
    if (generation !== this.#generation) return;
    this.durability = durability;
    this.#timer = setTimeout(() => void this.#look(generation), redisLimits.durabilityMilliseconds).unref();
  }
}
