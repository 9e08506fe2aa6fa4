/** Finds the shortest story of a failing schedule, and says how to replay it. */

import type { Fault } from '../model/journal.ts';
import { storageOptionOf } from '../storage/draw.ts';
import type { Surroundings } from '../surroundings.ts';
import type { Schedule } from './steps.ts';
import { inWords } from './story.ts';

export interface AnySchedule {
  readonly steps: readonly { readonly number: number; readonly kind: string }[];
}

export interface Outcome {
  readonly faults: readonly Fault[];
  /** The kinds of the steps that took effect, once for each step. */
  readonly effects: readonly string[];
  /** How many were judged. */
  readonly answers: number;
  readonly trace: readonly string[];
}

export interface Failure<Drawn = Schedule> {
  readonly schedule: Drawn;
  readonly fault: Fault;
}

type Runner<Drawn> = (schedule: Drawn) => Promise<Pick<Outcome, 'faults'>>;

/** Drops ever shorter runs of steps while the same kind of fault remains, until no single step can go. */
export async function shrink<Drawn extends AnySchedule>(
  failure: Failure<Drawn>,
  run: Runner<Drawn>,
): Promise<Failure<Drawn>> {
  let shortest = failure;
  for (let size = Math.ceil(failure.schedule.steps.length / 3); ; size = Math.ceil(size / 2)) {
    const before = shortest;
    for (let end = shortest.schedule.steps.length; end > 0; end -= size) {
      const steps = shortest.schedule.steps.filter((_, index) => index < end - size || index >= end);
      const schedule = { ...failure.schedule, steps };
      const fault = (await run(schedule)).faults.find(({ kind }) => kind === failure.fault.kind);
      if (fault) shortest = { schedule, fault };
    }
    if (size <= 1 && shortest === before) return shortest;
  }
}

export function report({ schedule, fault }: Failure): string {
  const { seed, isAllAutoSync, steps } = schedule;
  const options = `${isAllAutoSync ? '--auto-sync ' : ''}${storageOptionOf(steps)}--seed ${seed}`;
  return [
    `Seed ${seed} fails (${fault.kind}): ${fault.text}`,
    ...steps.map((step) => `  ${inWords(step)}`),
    `Replay: npm run simulate:world -- ${chunksOptionOf(schedule)}${options} --steps ${steps.map(({ number }) => number).join() || 0}`,
  ].join('\n');
}

/** One entry of `effects` for each watch that the server has answered before the engine was there. */
export const earlyAnswersIn = ({ lateChunks }: Surroundings): readonly string[] =>
  Array.from({ length: lateChunks?.earlyAnswers ?? 0 }, () => 'early answer');

export const chunksOptionOf = ({ hasLateChunks }: Pick<Schedule, 'hasLateChunks'>): string =>
  hasLateChunks ? '--late-chunks ' : '';
