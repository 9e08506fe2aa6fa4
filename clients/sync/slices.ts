/** Runs long work in slices, between which the page handles input and paints. */
import type { MaybePromise, Steps } from '../../replica/environment/turns.ts';
import { nextTask, sliceMilliseconds } from '../connection/next-task.ts';

/** Unless other work waits, work of so few steps ends in its caller's task, however slow the device is. */
const fewSteps = 8;

/** The number of works that wait for a slice. */
let waiting = 0;

/** Under fake timers the clock stands still, so the work never waits for a timer. */
export function inSlices<Result>(steps: Steps<Result>): MaybePromise<Result> {
  // Many works may begin in one task, as the watches of a page do. Their slices must not add up.
  const step = waiting > 0 ? steps.next() : runSlice(steps, fewSteps);
  return step.done ? step.value : inLaterSlices(steps);
}

async function inLaterSlices<Result>(steps: Steps<Result>): Promise<Result> {
  for (;;) {
    waiting += 1;
    await nextTask();
    waiting -= 1;
    const step = runSlice(steps, 1);
    if (step.done) return step.value;
  }
}

function runSlice<Result>(steps: Steps<Result>, leastSteps: number): IteratorResult<undefined, Result> {
  // A host may run all waiting works before it handles input.
  const end = performance.now() + sliceMilliseconds / (waiting + 1);
  for (let count = 1; ; count += 1) {
    const step = steps.next();
    if (step.done || (count >= leastSteps && performance.now() >= end)) return step;
  }
}
