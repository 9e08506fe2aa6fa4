/** A site with keys and rules: its servers share one Redis. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { startProxy } from '../servers/proxy.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type Answer, type EmbeddedServer, type Environment, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';

type Headers = Readonly<Record<string, string>>;

export interface ClosedSite extends AsyncDisposable {
  /** @param collections the text of the definitions file */
  open(name: string, collections: string, settings?: Environment): Promise<EmbeddedServer>;
  /**
   * Makes writes while no server reaches Redis, so that those of different servers are concurrent. Then
   * waits for the merge.
   */
  apart(writes: () => Promise<unknown>): Promise<void>;
}

export async function openClosedSite(): Promise<ClosedSite> {
  const redis = await startRedisWithLog();
  const proxy = await startProxy(redis);
  const folder = await mkdtemp(join(tmpdir(), 'tideline-rules-'));
  const servers: EmbeddedServer[] = [];
  const statuses = () => servers.map(({ tideline }) => tideline.replica.status);
  const merged = () =>
    eventually('the servers have merged all writes', () =>
      statuses().every(
        ({ connected, unsent, version }, _, [first]) =>
          connected && unsent === 0 && isDeepStrictEqual(new Set(version), new Set(first?.version)),
      ),
    );
  return {
    async apart(writes) {
      await merged();
      proxy.cut();
      await eventually('the servers are cut off', () => statuses().every(({ connected }) => !connected));
      await writes();
      proxy.heal();
      await merged();
    },
    async open(name, collections, settings = {}) {
      const COLLECTIONS = join(folder, `${name}.ts`);
      await writeFile(COLLECTIONS, collections);
      const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
      // What users may do must not depend on the speed of the machine.
      const server = await openServer(
        { REDIS_URL: `redis://127.0.0.1:${proxy.port}`, REPLICA_ID: name, COLLECTIONS, ...keys, ...settings },
        { processorTime: () => 0, timing: { retryMilliseconds: [20, 50] } },
      );
      servers.push(server);
      return server;
    },
    async [Symbol.asyncDispose]() {
      for (const server of servers) await server[Symbol.asyncDispose]();
      await proxy[Symbol.asyncDispose]();
      await redis[Symbol.asyncDispose]();
      await rm(folder, { recursive: true });
    },
  };
}

export const admin: Headers = bearer(adminSecret);

/** A user with a token. */
export const user = async (sub: string, ...roles: readonly string[]): Promise<Headers> =>
  bearer(await tokenOf({ sub, roles }));

/** @throws {Error} the answer has errors */
export async function write(server: EmbeddedServer, mutation: string, who: Headers = admin): Promise<Answer> {
  const answer = await server.ask(`mutation { ${mutation} }`, {}, who);
  if (answer.errors.length > 0) throw new Error(JSON.stringify(answer.errors));
  return answer;
}

export interface Watching extends AsyncDisposable {
  /** The data of the next event. */
  next(): Promise<unknown>;
}

/** Subscribes over a socket of its own. */
export function watch(
  server: Pick<EmbeddedServer, 'socketUrl'>,
  who: Headers,
  query: string,
  variables: Record<string, unknown> = {},
) {
  const client = createClient({
    url: server.socketUrl,
    webSocketImpl: WebSocket,
    connectionParams: who,
    retryAttempts: 0,
  });
  const events = client.iterate({ query, variables });
  const watching: Watching = {
    next: async () => (await events.next()).value?.data,
    [Symbol.asyncDispose]: async () => client.dispose(),
  };
  return watching;
}
