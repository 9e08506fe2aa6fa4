/**
 * H43. An earlier write names only the entries that it drops, so its version would not tell whether its client had seen
 * an entry that was gone by then. The write therefore records its token's position among its `observed` numbers, which
 * each version keeps. No origin has a colon, so that number covers nothing.
 */
import type { Numbers } from '../crdt/delta.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Placed, Position, Writer } from '../crdt/version.ts';
import { digitsOfLog, markOf } from './restored-stamps.ts';

const keyOf = (logDigits: string): string => `token:${logDigits}`;

export const recordOfToken = ({ log, position }: Placed): Numbers => new Map([[keyOf(digitsOfLog(log)), position]]);

/** Whether the token shows an entry, or its original. Undefined if the write has recorded no token of that log. */
export function isShownByToken(writer: Writer, stamp: Stamp): boolean | undefined {
  const { log, position } = markOf(stamp);
  const reaches = (number: Position) => writer.covers({ origin: keyOf(log), number, log: undefined, position: 0 });
  return reaches(1) ? reaches(position) : undefined;
}
