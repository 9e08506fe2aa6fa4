/** Servers of the last release, each in a process of its own. They run its source, which spares the test a build. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startChild } from '../servers/child.ts';
import { clientOf, type Environment, urlOf } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { lastRelease } from './fixtures.ts';
import { unpackRelease } from './running.ts';

export async function previousServers(definitions: string) {
  const cwd = await unpackRelease(lastRelease);
  await writeFile(join(cwd, 'served.ts'), definitions);
  const defaults = { PORT: '0', COLLECTIONS: 'served.ts', LOG_LEVEL: 'silent', NODE_COMPILE_CACHE: join(cwd, 'cache') };

  async function start(environment: Environment & { readonly DATA_DIR: string }) {
    const child = startChild(process.execPath, ['server/main.ts'], { cwd, env: { ...defaults, ...environment } });
    const url = await urlOf(child);
    await eventually('the release is ready', async () => (await fetch(`${url}/health/ready`)).ok);
    return { ...clientOf(url), [Symbol.asyncDispose]: () => child.end('SIGKILL') };
  }
  return { start, [Symbol.asyncDispose]: () => rm(cwd, { recursive: true }) };
}
