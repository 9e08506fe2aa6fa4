/**
 * Marked values, which no device may get or keep. The judge needs no model for them, as none of the devices' users can
 * gain the right to read one.
 */
import type { Fault, Journal } from './journal.ts';

const reasons = {
  hidden: 'a read rule hides its field',
  undefined: 'its field has no definition',
  removed: 'a deploy has removed its field',
  edited: 'another user has edited it out',
} as const;

type MarkKind = keyof typeof reasons;

export const mark = (kind: MarkKind, place: string): string => `!${kind}:${place}!`;

export function* leakedMarks({ searched, fieldRemovedAt }: Journal): Generator<Fault> {
  for (const { place, at, text } of searched)
    for (const [kind, reason] of Object.entries(reasons)) {
      const [found] = new RegExp(`!${kind}:[a-z]+!`).exec(text) ?? [];
      const wasDeclared = kind === 'removed' && at <= fieldRemovedAt;
      if (found && !wasDeclared) yield { kind: 'leak', text: `${place} has ${found}, although ${reason}` };
    }
}
