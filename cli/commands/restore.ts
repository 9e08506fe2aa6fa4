/** `tideline restore`: docs/guide/backup.md. */
import { Command } from 'commander';
import { openSystem } from '../../server/system.ts';
import { stopOnInterrupt } from '../client/command-line.ts';
import { explained, linesOf } from '../site/backup-folder.ts';
import { restore } from '../site/restore.ts';
import { storageConfiguration } from '../site/settings.ts';

export const command = new Command('restore')
  .description(
    'Restores a backup, for a server with the same environment that is not running. There must be no site yet.',
  )
  .argument('<source>', 'a folder or s3://bucket/prefix, as tideline backup wrote it')
  .option('--name <name>', 'the backup, or the beginning of its name; by default the newest')
  .option('--allow-incomplete', 'restore the backup even if files of it are missing or damaged', false)
  .action(
    async (
      source: string,
      { allowIncomplete, name }: { readonly allowIncomplete: boolean; readonly name?: string },
    ) => {
      const configuration = storageConfiguration();
      const signal = stopOnInterrupt();
      const options = { ...openSystem('error'), allowsIncomplete: allowIncomplete, name, signal };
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
      console.log(
        'Rights are those of the backup: repeat later removals of members, and endSessions for users and spokes',
      );
      console.log(`${gaps.length === 0 ? 'The site' : 'The rest of the site'} is restored: start the server`);
      if (!hasSameDefinitions) console.error('COLLECTIONS: the definitions are others than at the time of the backup');
    },
  );
