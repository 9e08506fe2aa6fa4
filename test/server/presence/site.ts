/** An embedded server with keys and rules. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { System } from '../../../server/system.ts';
import { type EmbeddedServer, type Environment, openServer } from '../../servers/tideline.ts';
import { adminSecret, jwtSecret } from '../identity/tokens.ts';

/** @param settings gets a folder for further files */
export async function openWith(
  definitions: string,
  settings: (folder: string) => Environment | Promise<Environment> = () => ({}),
  system: Partial<System> = {},
): Promise<EmbeddedServer> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-presence-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const server = await openServer({ COLLECTIONS, ...keys, ...(await settings(folder)) }, system);
  return {
    ...server,
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]();
      await rm(folder, { recursive: true });
    },
  };
}

/** The value of a metric, with its labels in the name. */
export async function metric({ url }: EmbeddedServer, name: string): Promise<number> {
  const response = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${adminSecret}` } });
  const line = (await response.text()).split('\n').find((one) => one.startsWith(`${name} `));
  return Number(line?.slice(name.length));
}
