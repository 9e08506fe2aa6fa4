/**
 * `npm run test:chaos -- --seed 7 --minutes 10` prints each fault as it begins, and then the outcomes of all writes.
 * `--only 'paused,wiped'` allows only faults with one of these words in their names.
 * `--bucket` keeps the snapshots in a bucket, which fails too.
 * `--sites` runs a hub and two spokes instead of one site.
 */
import { parseArgs } from 'node:util';
import { type ChaosOptions, runChaos } from './chaos.ts';
import { runSitesChaos } from './sites/chaos.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '10' },
    only: { type: 'string' },
    bucket: { type: 'boolean', default: false },
    sites: { type: 'boolean', default: false },
  },
});
const seed = Number(values.seed);
const minutes = Number(values.minutes);
if (!Number.isSafeInteger(seed) || seed < 1 || !(minutes > 0)) {
  console.error('--seed is a whole number of 1 and more, and --minutes one above 0');
  process.exit(2);
}
if (values.sites && values.bucket) {
  console.error('--sites runs alone: leave out --bucket');
  process.exit(2);
}
const run = values.sites ? runSitesChaos : runOneSite;
const problems = await run({ ...values, seed, minutes, print: (line) => console.log(line) });
if (problems.length > 0) {
  for (const problem of problems.slice(0, 50)) console.error(problem);
  console.error(`seed ${seed}: ${problems.length} problems`);
  process.exitCode = 1;
} else console.log(`seed ${seed}: nothing is missing, every counter is exact, and all replicas show the same`);

async function runOneSite(options: ChaosOptions): Promise<readonly string[]> {
  const report = await runChaos(options);
  for (const [name, count] of report.faults) console.log(`${String(count).padStart(5)} × ${name}`);
  const { answered, refused, unknown } = report.outcomes;
  console.log(`${answered} writes answered, ${refused} refused, ${unknown} unknown`);
  const { tickets, undone, duplicates } = report.desks;
  console.log(`${tickets} tickets are numbered, ${undone} were undone by a lost log; ${duplicates} duplicates refused`);
  console.log(`${report.edits} edits were sent with an older token`);
  console.log(`${report.webhook.events} events reached the webhook's receiver; ${report.webhook.repeated} came again`);
  console.log(
    `${report.events} events of live queries; ${report.resumed} times a reader came back to what had changed`,
  );
  console.log(
    `${report.logs} logs and ${report.generations} snapshots were seen; ${report.entries} entries are in the log`,
  );
  if (report.objects !== undefined) console.log(`${report.objects} objects are in the bucket`);
  for (const [name, events] of report.lost) console.log(`${events.length} answered writes are lost by ${name}`);
  return report.problems;
}
