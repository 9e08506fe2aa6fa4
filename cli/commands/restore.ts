/** `tideline restore`: docs/guide/backup.md. */

import { resolve } from 'node:path';
import { Command } from 'commander';
import { linesOf } from '../../server/backup/gaps.ts';
import { openSystem } from '../../server/system.ts';
import { stopOnInterrupt } from '../client/command-line.ts';
import { explained } from '../site/backup-folder.ts';
import { isRedisUrl, type LaterChanges } from '../site/later-changes.ts';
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
    'also keep the erasures, ended sessions and used numbers of this data folder, Redis URL or list; may be given several times',
    (source: string, former: readonly string[] = []) => [...former, isRedisUrl(source) ? source : resolve(source)],
  )
  .option('--skip-erasures', 'bring back what was erased after the backup')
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
    printLaterChanges(restored.later, skipsErasures);
    console.log('Members, roles and passwords are those of the backup: repeat their later changes');
    console.log(`${gaps.length === 0 ? 'The site' : 'The rest of the site'} is restored: start the server`);
    if (!hasSameDefinitions)
      console.error(
        'COLLECTIONS: your definitions have changed since this backup. ' +
          'After the start, tideline check reports the documents that do not fit them',
      );
  });

function printLaterChanges({ erased, records, notes }: LaterChanges, skipsErasures: boolean): void {
  for (const note of notes) console.log(note);
  if (skipsErasures) console.log('--skip-erasures: whatever was erased after the backup is back');
  else if (erased.length > 0) console.log('The server repeats these erasures before it serves');
  else console.log('No later erasure was found, so whatever was erased after the backup is back');
  if (records.hasNewerCopy)
    console.log('Sessions that had ended there stay ended, and sequences continue after their numbers');
  else
    console.log('No newer copy was found, so sessions that ended later are valid again, and later numbers may repeat');
  console.log(
    'If a newer copy of the site exists, restore again with --erasures-from and the former Redis, data folder, or a list of erasures',
  );
}
