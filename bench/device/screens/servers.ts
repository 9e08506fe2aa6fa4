/** The servers of both sides, with the same documents. They import them only if an earlier run has not. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runNode } from '../../../test/suites/named-run.ts';
import { Tideline } from '../../app/tideline.ts';
import type { Compiled } from '../../children.ts';
import { type Programs, Servers } from '../../crowd/zero/servers.ts';
import { type Backend, zeroBackend } from '../backends.ts';
import { tablesOf } from './rows.ts';

export interface Data {
  /** Keeps the documents for later runs. */
  readonly folder: string;
  readonly issues: number;
}

export type Entrance = Pick<Backend, 'port' | 'tokenOf'>;

export const pages = {
  tideline: 'test/clients/device/bench/screens-page.ts',
  zero: 'bench/crowd/zero/app/screens/page.ts',
};

const settings = { COLLECTIONS: join(import.meta.dirname, 'collections.ts'), CORS_ORIGINS: 'http://127.0.0.1:*' };

const zeroApp = {
  server: 'app/screens/server.ts',
  indexes: ['issues (project, status, rank, _id)', 'comments (issue, sent, _id)', 'messages (chat, sent desc, _id)'],
};

export async function startTideline(compiled: Compiled, { folder, issues }: Data): Promise<Tideline> {
  runNode('scripts/build.js');
  mkdirSync(folder, { recursive: true });
  const site = resolve(folder, `screens-${issues}`);
  const marker = `${site}.filled`;
  if (!existsSync(marker)) {
    rmSync(site, { recursive: true, force: true });
    await using importer = await Tideline.start(compiled, site, settings);
    await importer.load(tablesOf(issues));
    writeFileSync(marker, '');
  }
  return await Tideline.start(compiled, site, settings);
}

export function backendOf(server: Tideline): Entrance {
  return { port: Number(new URL(server.url).port), tokenOf: (user) => server.tokenOf(user) };
}

export function zeroServersFor({ folder, issues }: Data): Servers {
  return new Servers(resolve(folder, `zero-screens-${issues}`));
}

export function startZero(servers: Servers, programs: Programs, { issues }: Data): Promise<Entrance> {
  return zeroBackend(servers, programs, tablesOf(issues), zeroApp);
}
