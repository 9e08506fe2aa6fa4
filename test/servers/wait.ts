import { setTimeout as sleep } from 'node:timers/promises';

const patienceMilliseconds = 20_000;

/** Polls a condition for which no event exists. Resolves once it holds. @throws {Error} it takes too long */
export async function eventually(
  what: string,
  condition: () => boolean | Promise<boolean>,
  milliseconds = patienceMilliseconds,
): Promise<void> {
  const end = performance.now() + milliseconds;
  while (!(await condition())) {
    if (performance.now() > end) throw new Error(`not within ${milliseconds} ms: ${what}`);
    await sleep(10);
  }
}

const tickMilliseconds = 50;

/**
 * How long something takes by the timers of this process: a stall of the machine counts as one tick, however long it
 * is. So a test can bound what the product's own timers decide, on a busy machine too.
 */
export async function timerMilliseconds(until: Promise<unknown>): Promise<number> {
  let ticks = 0;
  const timer = setInterval(() => (ticks += 1), tickMilliseconds);
  await until.finally(() => clearInterval(timer));
  return ticks * tickMilliseconds;
}
