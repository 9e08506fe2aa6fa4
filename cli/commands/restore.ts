/** `tideline restore`: docs/guide/backup.md. */

import { resolve } from 'node:path';
import { Command, Option } from 'commander';
import { linesOf } from '../../server/backup/gaps.ts';
import { openSystem } from '../../server/system.ts';
import { stopOnInterrupt } from '../client/command-line.ts';
import { explained } from '../site/backup-folder.ts';
import { isRedisUrl, type LaterErasures } from '../site/later-erasures.ts';
import { restore } from '../site/restore.ts';
import { storageConfiguration } from '../site/settings.ts';

interface Flags {
  readonly allowIncomplete: boolean;
  readonly name?: string;
  readonly erasuresFrom?: readonly string[];
  readonly skipErasures?: true;
}

export const command = new Command('restore')
  .description(
    'Restores a backup, for a server with the same environment that is not running. There must be no site yet.',
  )
  .argument('<source>', 'a folder or s3://bucket/prefix, as tideline backup wrote it')
  .option('--name <name>', 'the backup, or the beginning of its name; by default the newest')
  .option('--allow-incomplete', 'restore the backup even if files of it are missing or damaged', false)
  .option(
    '--erasures-from <source>',
    'also repeat the erasures of this data folder, Redis URL or list; may be given several times',
    (source: string, former: readonly string[] = []) => [...former, isRedisUrl(source) ? source : resolve(source)],
  )
  .addOption(new Option('--skip-erasures', 'bring back what was erased after the backup').conflicts('erasuresFrom'))
  .action(async (source: string, { allowIncomplete, name, erasuresFrom, skipErasures }: Flags) => {
    const skipsErasures = skipErasures === true;
    const configuration = storageConfiguration();
    const signal = stopOnInterrupt();
    const options = {
      ...openSystem('error'),
      allowsIncomplete: allowIncomplete,
      name,
      erasuresFrom,
      skipsErasures,
      signal,
    };
    const restored = await restore(configuration, source, options).catch((error: unknown) => {
      throw explained(error, signal, 'Nothing was restored.');
    });
    const { hasSameDefinitions, gaps } = restored;
    console.log(`Backup: ${restored.name}`);
    if (restored.isDetached)
      console.log(
        'REDIS_URL is not set, so the site is an embedded one now. Its sinks are paused; its schedules will run',
      );
    for (const line of linesOf(gaps)) console.error(line);
    if (skipsErasures) console.log('--skip-erasures: whatever was erased after the backup is back');
    else printErasures(restored.erasures);
    console.log(
      'Rights are those of the backup: repeat later removals of members, and endSessions for users and spokes',
    );
    console.log(`${gaps.length === 0 ? 'The site' : 'The rest of the site'} is restored: start the server`);
    if (!hasSameDefinitions)
      console.error(
        'COLLECTIONS: your definitions have changed since this backup. ' +
          'After the start, tideline check reports the documents that do not fit them',
      );
  });

function printErasures({ erased, notes }: LaterErasures): void {
  for (const note of notes) console.log(note);
  if (erased.length > 0) console.log('The server repeats these erasures before it serves');
  else console.log('No later erasure was found, so whatever was erased after the backup is back');
  console.log(
    'This command cannot know of other erasures since the backup. If there were any, restore again with --erasures-from and the former Redis, data folder, or a list',
  );
}
