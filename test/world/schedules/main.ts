/** `npm run simulate:world` runs random schedules of the whole product. docs/internals/testing.md has its options. */
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { drawChecks } from '../checks/draw.ts';
import { reportChecks, runChecks } from '../checks/run.ts';
import { drawNavigation } from '../navigation/draw.ts';
import { reportNavigation, runNavigation } from '../navigation/run.ts';
import { defaultStorageMode, storageModes } from '../storage/draw.ts';
import { drawTills } from '../tills/draw.ts';
import { reportTills, runTills } from '../tills/run.ts';
import { drawSchedule } from './draw.ts';
import { runSchedule } from './run.ts';
import { type AnySchedule, type Failure, type Outcome, report, shrink } from './shrink.ts';

const { values: options } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    navigation: { type: 'boolean', default: false },
    tills: { type: 'boolean', default: false },
    checks: { type: 'boolean', default: false },
    'auto-sync': { type: 'boolean', default: false },
    'late-chunks': { type: 'boolean', default: false },
    storage: { type: 'string', default: defaultStorageMode },
    steps: { type: 'string' },
    without: { type: 'string', default: '' },
    twice: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    'no-shrink': { type: 'boolean', default: false },
  },
});

/** @throws {Error} the text is no list of numbers and ranges */
function numbersIn(option: string, text: string): readonly number[] {
  return text.split(',').flatMap((part) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
    const length = Number(last) - Number(first) + 1;
    if (!(length > 0)) throw new Error(`--${option} takes numbers and ranges, such as 3,7,10-20, and not "${part}"`);
    return Array.from({ length }, (_, index) => Number(first) + index);
  });
}

function divergence({ trace: first }: Outcome, { trace: second }: Outcome): string | undefined {
  const longer = first.length > second.length ? first : second;
  const line = longer.findIndex((_, index) => first[index] !== second[index]);
  return line < 0 ? undefined : `its traces differ from line ${line + 1} on:\n  ${first[line]}\n  ${second[line]}`;
}

const seeds = numbersIn('seed', options.seed);
const chosen = options.steps === undefined ? undefined : numbersIn('steps', options.steps);
const storageMode = z.enum(storageModes).parse(options.storage);
const leftOut = options.without.split(',');
const countsByKind = new Map<string, number>();
const failed: number[] = [];
let screens = 0;

async function simulate<Drawn extends AnySchedule>(
  seed: number,
  drawn: Drawn,
  play: (schedule: Drawn, isTraced?: boolean) => Promise<Outcome>,
  tell: (failure: Failure<Drawn>) => string,
): Promise<void> {
  const steps = drawn.steps.filter(({ number, kind }) => (chosen?.includes(number) ?? true) && !leftOut.includes(kind));
  const schedule = { ...drawn, steps, hasLateChunks: options['late-chunks'] };
  const run = await play(schedule, options.trace || options.twice);
  if (options.trace) console.log(run.trace.join('\n'));
  screens += run.answers;
  for (const kind of run.effects) countsByKind.set(kind, (countsByKind.get(kind) ?? 0) + 1);

  const [fault] = run.faults;
  const differs = options.twice ? divergence(run, await play(schedule, true)) : undefined;
  if (differs) console.log(`Seed ${seed} does not replay: ${differs}`);
  if (fault) {
    const failure = { schedule, fault };
    console.log(tell(chosen || options['no-shrink'] ? failure : await shrink(failure, play)));
  }
  if (fault || differs) failed.push(seed);
}

for (const seed of seeds) {
  if (options.tills) await simulate(seed, drawTills(seed), runTills, reportTills);
  else if (options.checks) await simulate(seed, drawChecks(seed), runChecks, reportChecks);
  else if (options.navigation) await simulate(seed, drawNavigation(seed, storageMode), runNavigation, reportNavigation);
  else await simulate(seed, drawSchedule(seed, options['auto-sync'], storageMode), runSchedule, report);
}

if (seeds.length > 1) {
  console.log('Steps that took effect:');
  for (const kind of [...countsByKind.keys()].sort())
    console.log(`${String(countsByKind.get(kind)).padStart(7)} ${kind}`);
}
const { user, system } = process.cpuUsage();
const cost = `${screens} answers judged, in ${Math.round((user + system) / 1e6)} s of CPU`;
console.log(`${seeds.length - failed.length} of ${seeds.length} seeds pass${options.twice ? ' twice' : ''}; ${cost}`);
if (failed.length > 0) {
  console.log(`Failed: ${failed}`);
  process.exitCode = 1;
}
