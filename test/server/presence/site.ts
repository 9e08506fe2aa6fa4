/** Servers with keys and rules. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { EmbeddedServer, Environment } from '../../servers/tideline.ts';
import { World } from '../../world/world.ts';
import { adminSecret, jwtSecret } from '../identity/tokens.ts';

type Settings = (folder: string) => Environment | Promise<Environment>;

/** @param settings gets a folder for further files, which is deleted with the server */
export async function openWith<Server extends EmbeddedServer>(
  open: (environment: Environment) => Promise<Server>,
  definitions: string,
  settings: Settings = () => ({}),
): Promise<Server> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-presence-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const server = await open({ COLLECTIONS, ...keys, ...(await settings(folder)) });
  const close = server[Symbol.asyncDispose].bind(server);
  return Object.assign(server, {
    async [Symbol.asyncDispose]() {
      await close();
      await rm(folder, { recursive: true });
    },
  });
}

export const openInWorld = (definitions: string, settings?: Settings) =>
  openWith((environment) => World.present.openServer(environment), definitions, settings);

/** The value of a metric, with its labels in the name. */
export async function metric({ url }: EmbeddedServer, name: string): Promise<number> {
  const response = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${adminSecret}` } });
  const line = (await response.text()).split('\n').find((one) => one.startsWith(`${name} `));
  return Number(line?.slice(name.length));
}
