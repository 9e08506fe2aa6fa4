/**
 * `npm run bench -- sites` measures linked sites. `--part cut,delay` runs some parts; each writes its own section of results.md.
 * `--scale 0.1` makes all sizes a tenth, and only prints.
 */
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { measureAbsence } from './absence.ts';
import { measureCut } from './cut.ts';
import { measureDelay } from './delay.ts';
import { measureFirstContact } from './first-contact.ts';
import { measureManySpokes } from './many-spokes.ts';
import { measureMove } from './move.ts';
import type { Bench } from './site.ts';

const { values: options } = parseArgs({
  options: {
    part: { type: 'string' },
    scale: { type: 'string', default: '1' },
  },
});
const scale = Number(options.scale);
if (!(scale > 0)) throw new Error('--scale is a number above 0');

const parts = new Map<string, readonly [title: string, measure: (bench: Bench) => Promise<readonly string[]>]>([
  ['delay', ['from a write to the other end', measureDelay]],
  ['first-contact', ['first contact', measureFirstContact]],
  ['cut', ['after a cut', measureCut]],
  ['absence', ['after a long absence', measureAbsence]],
  ['move', ['devices that move', measureMove]],
  ['spokes', ['many spokes', measureManySpokes]],
]);
const chosen = (options.part?.split(',') ?? [...parts.keys()]).map((name) => {
  const part = parts.get(name);
  if (part === undefined) throw new Error(`--part ${name} is unknown: choose of ${[...parts.keys()].join(', ')}`);
  return part;
});

using compiled = new Compiled();
for (const [title, measure] of chosen) {
  const lines = await measure({ compiled, sized: (size) => Math.ceil(size * scale) });
  if (scale === 1) publish(`Linked sites: ${title}`, lines);
  else console.log(`## ${title}\n\n${lines.join('\n')}\n`);
}
