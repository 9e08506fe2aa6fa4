/** The tracker's backend as in production: two replicas that share a Redis, with default limits. */
import { join } from 'node:path';
import { jwtSecret } from '../../server/identity/tokens.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';

export const tracker = join(root, 'examples/tracker');

export interface Site extends AsyncDisposable {
  readonly replicas: readonly [ServerProcess, ServerProcess];
  /** The lines of both logs that stand for a mail, each once: a sink may get an event again. */
  mails(): readonly string[];
}

export async function startSite(): Promise<Site> {
  const redis = await startRedisWithLog();
  const start = (REPLICA_ID: string) =>
    startServer({
      REPLICA_ID,
      REDIS_URL: redis.url,
      COLLECTIONS: join(tracker, 'collections.ts'),
      JWT_SECRET: jwtSecret,
      // Empty, for the server's own default in the place of that of the tests.
      CLIENT_COST_PER_MINUTE: '',
    });
  const replicas = await Promise.all([start('a'), start('b')]);
  return {
    replicas,
    mails: () => [...new Set(replicas.flatMap(({ child }) => child.lastWords.match(/^Mail to .*/gm) ?? []))],
    async [Symbol.asyncDispose]() {
      for (const each of [...replicas, redis]) await each[Symbol.asyncDispose]();
    },
  };
}
