/** Opens the server that a bench measures, as `npx tideline` does. */
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readConfiguration } from '../server/config/configuration.ts';
import { serve } from '../server/process/server.ts';
import { openSystem, type System } from '../server/system.ts';

/** Opens it on a free port, with an empty folder, and waits until it is ready. */
export async function openServer(
  environment: Readonly<Record<string, string | undefined>>,
  parts: Partial<System> = {},
) {
  const defaults = {
    PORT: '0',
    DATA_DIR: environment.DATA_DIR ?? mkdtempSync(join(tmpdir(), 'tideline-bench-')),
    LOG_LEVEL: 'warn',
    // One client uploads all files of a bench.
    MAX_UPLOAD_BYTES: `${1e12}`,
    CLIENT_UPLOAD_BYTES_PER_DAY: `${1e12}`,
  };
  const configuration = readConfiguration({ ...defaults, ...environment }, 'bench', process.cwd(), existsSync);
  const system = { ...openSystem(configuration.logLevel), ...parts };
  const tideline = await serve(configuration, system);
  await tideline.ready;
  return { tideline, configuration, system, port: Number(new URL(tideline.url).port) };
}
