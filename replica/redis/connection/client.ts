/** The credentials and TLS that all clients of a Redis deployment share, and plain clients that ask for the master. */
import { isIP } from 'node:net';
import { type ConnectionOptions, checkServerIdentity } from 'node:tls';
import { Redis, type RedisOptions } from 'ioredis';
import { redisLimits } from '../../../common/limits/redis.ts';
import type { Credentials, RedisAddress, RedisHost } from './address.ts';
import { explained } from './problems.ts';
import { guardReplies } from './reply-guard.ts';

/** Finds the server of the next connection. */
export interface Locator {
  find(): Promise<RedisHost | { readonly path: string }>;
  close(): void;
}

/** The ioredis options for the credentials, without those that the URL lacks. */
export function credentialOptions({ username, password }: Credentials): Pick<RedisOptions, 'username' | 'password'> {
  return {
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
  };
}

/**
 * Sends the server's name (SNI), by which fronts route. Sentinels and nodes often announce addresses that their
 * certificates lack: such a server may have the certificate of a name in the URL instead.
 */
export function tlsOptions(host: string, { hosts }: RedisAddress): ConnectionOptions {
  if (isIP(host) === 0) return { servername: host };
  const names = hosts.map((one) => one.host).filter((name) => isIP(name) === 0);
  const [servername] = names;
  if (servername === undefined) return {};
  return {
    servername,
    checkServerIdentity: (_, certificate) =>
      names.some((name) => checkServerIdentity(name, certificate) === undefined)
        ? undefined
        : checkServerIdentity(host, certificate),
  };
}

/** A client of a sentinel or a node. It connects when it is told to. @param retryMilliseconds null for one attempt */
export function plainClient({ host, port }: RedisHost, address: RedisAddress, retryMilliseconds: number | null): Redis {
  // Without the type argument, the compiler compares all commands of two kinds of clients: a quarter of its time.
  const redis = new Redis<'legacy'>({
    host,
    port,
    ...credentialOptions(address.kind === 'SENTINEL' ? address.sentinelCredentials : address.credentials),
    ...(address.tls ? { tls: tlsOptions(host, address) } : {}),
    lazyConnect: true,
    disableClientInfo: true,
    maintNotifications: 'disabled',
    enableReadyCheck: false,
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    autoResubscribe: false,
    connectTimeout: redisLimits.redisSilenceMilliseconds,
    commandTimeout: redisLimits.redisSilenceMilliseconds,
    retryStrategy: () => retryMilliseconds,
  });
  return guardReplies(redis);
}

/** The sentinels or nodes that can be asked: those in the URL, and those that they have named. */
export class Informants {
  readonly #address: RedisAddress;
  #named: readonly RedisHost[] = [];
  #asked = 0;

  constructor(address: RedisAddress) {
    this.#address = address;
  }

  get all(): readonly RedisHost[] {
    return [...new Map([...this.#address.hosts, ...this.#named].map((one) => [nameOf(one), one])).values()];
  }

  learn(named: readonly RedisHost[]): void {
    this.#named = named;
  }

  /**
   * Asks one after the other. Starts with a different one each time, so that an outdated view is not believed for ever.
   * @param failure begins the message if the question throws for all of them
   */
  async ask<Answer>(failure: string, question: (redis: Redis, asked: RedisHost) => Promise<Answer>): Promise<Answer> {
    const hosts = this.all;
    const begin = this.#asked++ % hosts.length;
    const problems: string[] = [];
    for (const host of [...hosts.slice(begin), ...hosts.slice(0, begin)]) {
      const redis = plainClient(host, this.#address, null);
      let problem: Error | undefined;
      redis.on('error', (error) => {
        problem = error;
      });
      try {
        await redis.connect();
        return await question(redis, host);
      } catch (error) {
        problems.push(`${nameOf(host)}: ${explained(problem ?? error)}`);
      } finally {
        redis.disconnect();
      }
    }
    throw new Error(`${failure}: ${problems.sort().join('; ')}`);
  }
}

export const nameOf = ({ host, port }: RedisHost): string => `${host}:${port}`;

/** The items of a reply; none if it is no list. */
export const itemsOf = (reply: unknown): readonly unknown[] => (Array.isArray(reply) ? reply : []);

/** @returns the server that a reply names, in a list that is empty if it names none */
export function hostsIn(host: unknown, portText: unknown): readonly RedisHost[] {
  const port = Number(portText);
  const isValid = typeof host === 'string' && host !== '' && Number.isInteger(port) && port > 0 && port <= 65_535;
  return isValid ? [{ host, port }] : [];
}
