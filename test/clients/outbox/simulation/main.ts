/** `npx tsx test/clients/outbox/simulation/main.ts SEED` prints a trace. With `FIRST-LAST`, it lists failing seeds. */
import { bundle } from './bundles.ts';
import { type AppBundle, Schedule } from './schedule.ts';

const app: AppBundle = await bundle('./app.ts');
for (const range of process.argv.slice(2)) {
  const [first = 1, last] = range.split('-').map(Number);
  for (let seed = first; seed <= (last ?? first); seed += 1) {
    const { problems, trace } = await new Schedule(app, seed).run();
    if (last === undefined) console.log(trace.join('\n'));
    if (problems.length === 0) continue;
    console.log(`seed ${seed}: ${problems.join('; ')}`);
    process.exitCode = 1;
  }
}
