/** Runs long work in slices, between which the page handles input and paints. */
import type { MaybePromise, Steps } from '../../replica/environment/turns.ts';

const sliceMilliseconds = 10;

/** Work of so few steps ends in its caller's task, however slow the device is. */
const fewSteps = 8;

/** Under fake timers the clock stands still, so the work never waits for a timer. */
export function inSlices<Result>(steps: Steps<Result>): MaybePromise<Result> {
  const step = runSlice(steps, fewSteps);
  return step.done ? step.value : inLaterSlices(steps);
}

async function inLaterSlices<Result>(steps: Steps<Result>): Promise<Result> {
  for (;;) {
    await nextTask();
    const step = runSlice(steps, 1);
    if (step.done) return step.value;
  }
}

function runSlice<Result>(steps: Steps<Result>, leastSteps: number): IteratorResult<undefined, Result> {
  const end = performance.now() + sliceMilliseconds;
  for (let count = 1; ; count += 1) {
    const step = steps.next();
    if (step.done || (count >= leastSteps && performance.now() >= end)) return step;
  }
}

/** A hidden tab delays timers by a second or more, but no messages. React Native has only timers. */
function nextTask(): Promise<void> {
  if (typeof MessageChannel === 'undefined') return new Promise((resolve) => setTimeout(resolve, 0));
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.addEventListener('message', () => {
      port1.close();
      resolve();
    });
    port1.start();
    port2.postMessage(undefined);
  });
}
