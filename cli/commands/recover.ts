/** `tideline recover`: docs/guide/snapshots.md. */
import { Command } from 'commander';
import { openSystem } from '../../server/system.ts';
import { interruptedExitCode, stopOnInterrupt } from '../client/command-line.ts';
import { count } from '../client/progress.ts';
import { recoverSite } from '../site/recover.ts';
import { storageConfiguration } from '../site/settings.ts';

export const command = new Command('recover')
  .description(
    'Begins the site again in an empty Redis, from the newest whole snapshot in SNAPSHOT_STORE. Run it with the environment of the server.',
  )
  .action(async () => {
    const signal = stopOnInterrupt();
    try {
      const options = { ...openSystem('error'), report: console.log, signal };
      const { documents, reachesMilliseconds } = await recoverSite(storageConfiguration(), options);
      const recovered = `${count(documents)} document${documents === 1 ? '' : 's'}`;
      console.log(`Recovered ${recovered}, with all writes up to ${new Date(reachesMilliseconds).toISOString()}`);
      console.log('Erasures and ended sessions up to that time hold: repeat any later ones');
      console.log('Start the replicas; those that are waiting load the site now');
    } catch (error) {
      if (!signal.aborted) throw error;
      process.exitCode = interruptedExitCode;
      console.error('interrupted: nothing was recovered');
    }
  });
