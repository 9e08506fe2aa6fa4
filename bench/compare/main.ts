/**
 * `npm run bench -- compare` prints the cost of a mutation, a page and a fan-out beside their cost at another commit.
 * Options: `--with COMMIT` (or the folder of a built checkout), `--pairs P` (of servers), `--rounds R` (for each pair).
 */
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { compareWithCommit } from './with-commit.ts';

const { values: options } = parseArgs({
  options: {
    with: { type: 'string', default: 'HEAD' },
    pairs: { type: 'string', default: '7' },
    rounds: { type: 'string', default: '10' },
  },
});

using compiled = new Compiled();
const repetitions = { pairs: Number(options.pairs), rounds: Number(options.rounds) };
console.log((await compareWithCommit(compiled, options.with, repetitions)).join('\n'));
