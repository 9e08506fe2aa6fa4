/**
 * `npm run bench -- plans` measures the processor time of a mutation with plans (server/operation/plans) and without.
 * Options: `--seconds S` (of each measurement), `--turns T` (measurements of each server at each number of writers).
 */
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { Site } from '../site/site.ts';
import { markdownTable } from '../table.ts';

const { values: options } = parseArgs({
  options: { seconds: { type: 'string', default: '1' }, turns: { type: 'string', default: '10' } },
});
const seconds = Number(options.seconds);
const turns = Number(options.turns);

const writerCounts = [1, 16, 64];
/** The same warm-up as in the bench `site`: V8 compiles hot code in the first seconds. */
const firstWarmUpSeconds = 10;
const warmUpSeconds = 0.2;

const title = 'Processor time of the server for each mutation';
const unit = 'microseconds';

using compiled = new Compiled();
await using planned = await Site.open(compiled, 'tideline', 1);
await using unplanned = await Site.open(compiled, 'unplanned', 1);
const sites = [
  { name: 'with plans', site: planned },
  { name: 'without plans', site: unplanned },
];
for (const { site } of sites) {
  await site.separate();
  await site.prepare();
}

/** The microseconds of each turn, by name. */
async function measure(writers: number): Promise<ReadonlyMap<string, readonly number[]>> {
  const measured = new Map<string, number[]>(sites.map(({ name }) => [name, []]));
  for (let turn = 0; turn < turns; turn += 1)
    // The order changes with each turn, so that a growing load on the machine affects both alike.
    for (const { name, site } of turn % 2 === 0 ? sites : sites.toReversed()) {
      const { cpuMicroseconds } = await site.measureRate(writers, warmUpSeconds, seconds);
      measured.get(name)?.push(cpuMicroseconds);
      console.error(`${writers} writers, ${name}: ${formatNumber(cpuMicroseconds)} ${unit}`);
    }
  return measured;
}

const table = [['writers', ...sites.map(({ name }) => name), 'saved by plans (%)']];
for (const { site } of sites) await site.measureRate(64, firstWarmUpSeconds, 0.1);
for (const writers of writerCounts) {
  if (writers === 1) for (const { site } of sites) await site.measureRate(writers, firstWarmUpSeconds, 0.1);
  const measured = await measure(writers);
  const times = sites.map(({ name }) => median(measured.get(name) ?? []));
  // Compare within each turn, because its two measurements are close in time.
  const without = measured.get('without plans') ?? [];
  const saved = (measured.get('with plans') ?? []).map(
    (value, turn) => 100 * (1 - value / (without[turn] ?? Number.NaN)),
  );
  table.push([`${writers}`, ...times.map(formatNumber), formatNumber(median(saved))]);
}

publish('What plans save', [
  'A mutation sets one field of one of a thousand small documents, as above. Two servers run the same code. One makes',
  'a plan of each repeated operation (`server/operation/plans`). The other recognises no repetition, so graphql-js executes each',
  'operation.',
  '',
  `## ${title} (${unit})`,
  '',
  markdownTable(table),
  '## Method',
  '',
  `Each server has its own Redis, and was under full load for ${firstWarmUpSeconds} seconds before its first measurement. The two took turns:`,
  `${turns} measurements of ${seconds} ${seconds === 1 ? 'second' : 'seconds'} each. The times are medians, and so are the savings, which are computed for each turn.`,
]);
