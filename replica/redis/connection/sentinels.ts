/**
 * Finds the master that sentinels report, and hears of a new one.
 *
 * Why not ioredis' connector for sentinels: it opens connections that client.ts cannot give a server name or guard.
 */
import type { Redis } from 'ioredis';
import { redisLimits } from '../../../common/limits/redis.ts';
import type { RedisAddress, RedisHost } from './address.ts';
import { hostsIn, Informants, itemsOf, type Locator, nameOf, plainClient } from './client.ts';

type SentinelsAddress = Extract<RedisAddress, { readonly kind: 'SENTINEL' }>;

export class SentinelLocator implements Locator {
  readonly #address: SentinelsAddress;
  readonly #moved: () => void;
  readonly #sentinels: Informants;
  /** By the sentinel's name. If the old master is only cut off from the others, nothing else reports the new one. */
  readonly #listeners = new Map<string, Redis>();
  #master: RedisHost | undefined;
  #reports = 0;
  #isClosed = false;

  /** @param moved called when a sentinel reports another master than the one that was found last */
  constructor(address: SentinelsAddress, moved: () => void) {
    this.#address = address;
    this.#moved = moved;
    this.#sentinels = new Informants(address);
  }

  async find(): Promise<RedisHost> {
    let reports: number;
    // An answer may be older than a report that arrives while it is on its way.
    do {
      reports = this.#reports;
      this.#master = await this.#ask();
    } while (reports !== this.#reports);
    if (!this.#isClosed) this.#listenTo(this.#sentinels.all.slice(0, redisLimits.watchedSentinels));
    return this.#master;
  }

  close(): void {
    this.#isClosed = true;
    this.#listenTo([]);
  }

  #ask(): Promise<RedisHost> {
    const name = this.#address.masterName;
    return this.#sentinels.ask(`no sentinel names a master ${name}`, async (redis) => {
      const [host, port] = itemsOf(await redis.call('sentinel', 'get-master-addr-by-name', name));
      const [master] = hostsIn(host, port);
      if (master === undefined) throw new Error('it knows none of this name');
      this.#sentinels.learn(itemsOf(await redis.call('sentinel', 'sentinels', name)).flatMap(connectedSentinelIn));
      return master;
    });
  }

  #listenTo(sentinels: readonly RedisHost[]): void {
    for (const [name, redis] of this.#listeners) {
      if (sentinels.some((sentinel) => nameOf(sentinel) === name)) continue;
      redis.disconnect();
      this.#listeners.delete(name);
    }
    for (const sentinel of sentinels) {
      if (!this.#listeners.has(nameOf(sentinel))) this.#listeners.set(nameOf(sentinel), this.#listener(sentinel));
    }
  }

  #listener(sentinel: RedisHost): Redis {
    const redis = plainClient(sentinel, this.#address, redisLimits.redisRetryMilliseconds);
    redis.on('ready', () => redis.subscribe('+switch-master').catch(() => undefined));
    redis.on('message', (_, message) => {
      const [name, , , host, port] = message.split(' ');
      const isKnown = host === this.#master?.host && Number(port) === this.#master?.port;
      if (name !== this.#address.masterName || isKnown) return;
      this.#reports += 1;
      this.#moved();
    });
    redis.connect().catch(() => undefined);
    return redis;
  }
}

/** @param reply names and values by turns */
function connectedSentinelIn(reply: unknown): readonly RedisHost[] {
  const items = itemsOf(reply);
  const field = (name: string) => items.find((_, index) => index % 2 === 1 && items[index - 1] === name);
  return String(field('flags')).includes('disconnected') ? [] : hostsIn(field('ip'), field('port'));
}
