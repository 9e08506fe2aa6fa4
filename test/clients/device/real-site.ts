/** Two replicas on a real Redis, for tests that cannot run in the world. */
import type { Proxy as Link } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, type Environment, openServer } from '../../servers/tideline.ts';
import { linkTo } from './site.ts';

export interface Site extends AsyncDisposable {
  readonly replicas: readonly [EmbeddedServer, EmbeddedServer];
  /** From each replica to Redis. */
  readonly links: readonly [Link, Link];
}

export async function openSite(settings: Environment): Promise<Site> {
  const redis = await startRedisWithLog();
  const links = [await linkTo(redis), await linkTo(redis)] as const;
  const open = (at: 0 | 1) =>
    openServer({ ...settings, REDIS_URL: `redis://127.0.0.1:${links[at].port}`, REPLICA_ID: `r${at}` });
  const replicas = [await open(0), await open(1)] as const;
  const close = async () => {
    for (const link of links) link.heal();
    for (const opened of [...replicas, ...links, redis]) await opened[Symbol.asyncDispose]();
  };
  return { replicas, links, [Symbol.asyncDispose]: close };
}
