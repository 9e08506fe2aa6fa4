/** `tideline restore`: docs/guide/backup.md. */
import { resolve } from 'node:path';
import { Command } from 'commander';
import { openSystem } from '../../server/system.ts';
import { stopOnInterrupt } from '../client/command-line.ts';
import { linesOf } from '../site/backup-folder.ts';
import { restore } from '../site/restore.ts';
import { serverConfiguration } from '../site/settings.ts';

export const command = new Command('restore')
  .description(
    'Restores a backup, for a server with the same environment that is not running. There must be no site yet.',
  )
  .argument('<folder>', 'as tideline backup wrote it')
  .option('--allow-incomplete', 'restore the backup even if files of it are missing or damaged', false)
  .action(async (folder: string, { allowIncomplete }: { readonly allowIncomplete: boolean }) => {
    const configuration = serverConfiguration();
    const options = { ...openSystem('error'), allowsIncomplete: allowIncomplete, signal: stopOnInterrupt() };
    const { hasSameDefinitions, gaps } = await restore(configuration, resolve(folder), options);
    for (const line of linesOf(gaps)) console.error(line);
    console.log(`${gaps.length === 0 ? 'The site' : 'The rest of the site'} is restored: start the server`);
    if (!hasSameDefinitions) console.error('COLLECTIONS: the definitions are others than at the time of the backup');
  });
