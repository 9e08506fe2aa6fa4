/** Backs a running site up, and restores it. */

import { join } from 'node:path';
import { backUp } from '../../../cli/site/backup.ts';
import { BackupSource } from '../../../cli/site/backup-source.ts';
import { restore } from '../../../cli/site/restore.ts';
import { timers } from '../../../replica/store/machine.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import type { Site } from '../../servers/sites.ts';
import type { Environment } from '../../servers/tideline.ts';

const options = { timers, logger: silentLogger, allowsIncomplete: false, signal: new AbortController().signal };

/** @param moved the settings that differ for the restored site @returns a data folder with the site as it is now */
export async function restoredCopyOf(
  { url, dataFolder, environment }: Pick<Site, 'url' | 'dataFolder' | 'environment'>,
  folder: string,
  moved = {},
): Promise<string> {
  const [backups, DATA_DIR] = [join(folder, 'backups'), join(folder, 'restored')];
  await backUp(backups, {
    ...{ ...options, verifies: true, waitMilliseconds: 30_000 },
    server: new BackupSource(`${url}/graphql`, adminSecret, options.signal),
    configuration: () => readConfiguration({ ...environment, DATA_DIR: dataFolder }, 'test', folder),
  });
  await restoreInto({ ...environment, ...moved, DATA_DIR }, folder);
  return DATA_DIR;
}

/** Restores the backup that `restoredCopyOf` has made in a folder. */
export const restoreInto = (environment: Environment, folder: string, erasuresFrom: readonly string[] = []) =>
  restore(readConfiguration(environment, 'test', folder), join(folder, 'backups'), { ...options, erasuresFrom });
