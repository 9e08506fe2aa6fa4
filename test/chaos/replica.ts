/**
 * A replica process of a chaos run. It starts as by `npm start`, with one more variable in JSON: TIMING for shorter
 * waits.
 */
import { readConfiguration } from '../../server/config/configuration.ts';
import { serve } from '../../server/process/server.ts';
import { openSystem } from '../../server/system.ts';

const configuration = readConfiguration(process.env, 'chaos', process.cwd());
const system = {
  ...openSystem(configuration.logLevel),
  // No document stays in memory that is in the table.
  heapBytes: 0,
  timing: JSON.parse(process.env.TIMING ?? '{}'),
};
for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
  process.on(event, (error: unknown) => {
    console.error(error);
    process.exit(1);
  });
}
const tideline = await serve(configuration, system);
console.log(`listening at ${tideline.url}`);
process.once('SIGTERM', async () => {
  await tideline.drain();
  await tideline.close();
  process.exit(0);
});
