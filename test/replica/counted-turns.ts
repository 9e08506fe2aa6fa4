import type { Timers } from '../../replica/environment/timers.ts';
import { Turns } from '../../replica/environment/turns.ts';

/** Turns of so many steps each, whatever time they take: their clock counts how often it is read. */
export function countedTurns(timers: Pick<Timers, 'after'>, stepsPerTurn: number): Turns {
  let steps = 0;
  return new Turns({ elapsed: () => steps++, next: (call) => timers.after(0, call), milliseconds: stepsPerTurn });
}
