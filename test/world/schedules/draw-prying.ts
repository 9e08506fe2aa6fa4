/** Lets users look for the marked values, and lets a deploy remove a field that has some. These steps count from 401. */
import type { Random } from '../../simulation/random.ts';
import { type Action, devices, type Step } from './steps.ts';

export function withPrying(random: Random, steps: readonly Step[]): readonly Step[] {
  const actions: Action[] = [{ kind: 'pry', by: { user: random.pick(devices) } }];
  if (random.chance(0.5)) actions.push({ kind: 'remove field' });
  // A hardship can begin a first load, which no other step may prolong. So these steps follow ordinary steps only.
  const ordinary = steps.filter(({ number }) => number <= 100);
  const added = actions.map((action, index) => ({
    after: random.pick(ordinary),
    step: { ...action, number: 402 + index, pauseMilliseconds: 50 },
  }));
  const following = (step: Step) => added.flatMap((one) => (one.after === step ? one.step : []));
  return [
    { kind: 'edit out', number: 401, pauseMilliseconds: 50 },
    ...steps.flatMap((step) => [step, ...following(step)]),
  ];
}
