/**
 * Connects to the server that takes a site's writes: the given server, the master that sentinels report, or the node of
 * a cluster that owns the slot of the site's keys. It is looked up for each connection, so after a failover or a
 * migration of the slot the next connection is to the right server.
 */

import { connect, Socket } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { AbstractConnector, type RedisOptions } from 'ioredis';
import { asError } from '../../../common/as-error.ts';
import { redisLimits } from '../../../common/limits/redis.ts';
import type { RedisAddress } from './address.ts';
import { credentialOptions, type Locator, tlsOptions } from './client.ts';
import { clusterLocator } from './cluster.ts';
import type { LongStrings } from './long-strings.ts';
import { outOfStep } from './problems.ts';
import { SentinelLocator } from './sentinels.ts';

/**
 * A server's description of itself, read before a connection to it is used. Fields that the user may not read are
 * missing.
 */
export interface ServerInfo {
  readonly role?: string;
  readonly redis_version?: string;
}

export interface ConnectorOptions {
  readonly address: RedisAddress;
  readonly locator: Locator;
  readonly failed: (problem: string) => void;
  /** Called before each time that the connection becomes ready. Returns false to reject the server's state. */
  readonly found: (info: ServerInfo) => boolean;
  readonly longStrings: LongStrings | undefined;
}

/** @param key whose slot's owner is to be found in a cluster @param moved called when sentinels report a new master */
export function locatorOf(address: RedisAddress, key: string, moved: () => void): Locator {
  if (address.kind === 'SENTINEL') return new SentinelLocator(address, moved);
  if (address.kind === 'CLUSTER') return clusterLocator(address, key);
  const place = address.kind === 'SOCKET' ? { path: address.path } : address.hosts[0];
  return { find: async () => place, close: () => undefined };
}

/** The ioredis options for connecting to the address. */
export function connectorOptions(options: ConnectorOptions): Omit<RedisOptions, 'replyMapping'> {
  const { credentials, database, tls } = options.address;
  return {
    ...credentialOptions(credentials),
    db: database,
    connectTimeout: redisLimits.redisSilenceMilliseconds,
    // Makes ioredis wait for the handshake.
    ...(tls ? { tls: {} } : {}),
    Connector: masterConnector(options),
  };
}

/**
 * A standby server is refused: it may lag, which would look like a log that was rolled back. A server that does not
 * report its role is assumed to be a master.
 */
function isMaster(info: ServerInfo, failed: (problem: string) => void): boolean {
  if (info.role === undefined || info.role === 'master') return true;
  failed(`the server is a ${info.role}, read-only, and may be behind: waiting for a master`);
  return false;
}

function masterConnector({
  address,
  locator,
  failed,
  found,
  longStrings,
}: ConnectorOptions): RedisOptions['Connector'] {
  return class extends AbstractConnector {
    constructor() {
      super(redisLimits.redisSilenceMilliseconds);
    }

    /** @param info a reply that is no text arrives as it is */
    override check(info: ServerInfo | null): boolean {
      if (typeof info === 'object' && info !== null && !Array.isArray(info))
        return found(info) && isMaster(info, failed);
      failed(outOfStep);
      return false;
    }

    override async connect(): Promise<Socket | TLSSocket> {
      this.connecting = true;
      try {
        const place = await locator.find();
        if (!this.connecting) throw new Error('Connection is closed.');
        const onread = longStrings?.onread((bytes) => stream.emit('data', bytes));
        const options = { ...place, ...(onread ? { onread } : {}) };
        const stream =
          address.tls && 'host' in place
            ? connectTls({ ...options, ...tlsOptions(place.host, address) })
            : connect(options);
        this.stream = stream;
        this.stream.once('error', (error: Error) => {
          this.firstError = error;
        });
        return this.stream;
      } catch (error) {
        this.firstError = asError(error);
        return closedSocket();
      }
    }
  };
}

/** Looks to ioredis like a connection that ended at once, so that it retries later. An error would end its retries. */
function closedSocket(): Socket {
  return new Socket().destroy();
}
