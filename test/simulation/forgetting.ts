/** Requests to forget, among the faults of a schedule. They may cost no write, and must finish once the faults end. */
import { TidelineError } from '../../common/errors.ts';
import type { World } from './world.ts';

/** The number shares no factor with those by which the seed chooses all else. */
export const forgets = (seed: number): boolean => seed % 19 === 11;

/** More than a round waits for replicas that lag, and rests after a slow bucket. */
const finishMilliseconds = 150_000;

export function keepAskingToForget(world: World, left = 4): void {
  const { scheduler, random, machines } = world;
  scheduler.after(random.within([0, 2_500]), () => {
    if (!world.hasClients || left === 0) return;
    const { name, serving } = random.pick(machines);
    world.trace.add(name, () => 'is asked to forget');
    serving?.replica.forgetting.request().catch((error: unknown) => {
      if (!(error instanceof TidelineError)) world.violation(name, `a request to forget failed: ${String(error)}`);
    });
    keepAskingToForget(world, left - 1);
  });
}

export async function finishForgetting(world: World): Promise<void> {
  const all = () => world.machines.flatMap(({ serving }) => serving?.replica.forgetting ?? []);
  // Only a new request makes a healed log forget at once.
  await world.until(Promise.resolve(all()[0]?.request()));
  await world.run(() => false, 1_500);
  if (!(await world.run(() => all().every((one) => one.status().isDone), finishMilliseconds)))
    world.violation('site', `healed, and has not forgotten: ${JSON.stringify(all().map((one) => one.status()))}`);
  await world.run(() => false, 1_500);
}
