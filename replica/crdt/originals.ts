/**
 * H24. An entry that an undo restores stands for its original: it has that time, and a mark in the place of a client's
 * hash. The mark names the original's log, client and position. It is as long as a hash, so documents keep
 * their format.
 */
import type { Stamp } from './stamp.ts';
import type { Time } from './version.ts';

export interface Original {
  readonly time: Time;
  readonly mark: string;
}

export const isSameOriginal = (a: Original, b: Original | undefined): boolean =>
  a.time === b?.time && a.mark === b.mark;

export const markSign = '~';

export const isMark = (text: string): boolean => /^~[\w-]{15}$/.test(text);

export const isRestored = ({ client }: Pick<Stamp, 'client'>): boolean => client?.[0] === markSign;
