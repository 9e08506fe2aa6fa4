/**
 * `npm run bench -- drift` compares the cost of the plainest work with its cost at a fixed release, and fails if it
 * has grown. A comparison with the commit before would hide a few per cent each time.
 * Options: `--with COMMIT` (or the folder of a built checkout), `--pairs P` (of servers), `--rounds R` (for each pair),
 * `--documents N` (to write and scan), `--only start|all`.
 */
import { parseArgs } from 'node:util';
import { Baseline } from '../checkout.ts';
import { Compiled } from '../children.ts';
import { ratioOf, rowOf, rowOfPairs, type Times } from '../pairs.ts';
import { printResults } from '../publish.ts';
import { markdownTable } from '../table.ts';
import { measurePair, warmUpRounds } from './pair.ts';

const fixedRelease = '0.3.0';

const { values: options } = parseArgs({
  options: {
    with: { type: 'string', default: fixedRelease },
    pairs: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '5' },
    documents: { type: 'string', default: '210000' },
    only: { type: 'string' },
  },
});
const pairs = Number(options.pairs);
const rounds = Number(options.rounds);
const sizes = options.only === 'start' ? undefined : { rounds, documents: Number(options.documents) };

/** Two processes with the same code can differ by a fifth, but seldom in the same direction in every pair. */
const toleratedRatio = 1.05;
const hasDrifted = (byPair: readonly (readonly Times[])[]) => byPair.every((times) => ratioOf(times) > toleratedRatio);

using compiled = new Compiled();
using baseline = new Baseline(options.with);
const measured = new Map<string, readonly (readonly Times[])[]>();
for (let pair = 0; pair < pairs; pair += 1) {
  for (const [name, times] of await measurePair(compiled, baseline, sizes)) {
    measured.set(name, [...(measured.get(name) ?? []), times]);
    console.error(rowOf({ name }, times).join(', '));
  }
}

printResults('Drift since a release', [
  `The table compares this commit with ${baseline.name}. Both servers are embedded, and answer the generic API without`,
  'rules. Times are the processor time of the server, and a start ends when the server is ready.',
  '',
  markdownTable([
    ['', 'this commit', baseline.name, 'ratio', 'ratios of the pairs', 'drifted'],
    ...Array.from(measured, ([name, byPair]) => [...rowOfPairs({ name }, byPair), hasDrifted(byPair) ? 'YES' : 'no']),
  ]),
  '',
  `${pairs} pairs of new servers follow each other. The two of a pair take turns for ${rounds} rounds, after`,
  `${warmUpRounds} to warm up. Figures and ratios are medians of all rounds. A row has drifted if its ratio is above`,
  `${toleratedRatio} in every pair.`,
]);
if ([...measured.values()].some(hasDrifted)) process.exitCode = 1;
