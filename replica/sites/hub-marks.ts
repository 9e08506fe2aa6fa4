/**
 * The chain hashes ("marks") of the hub's last positions up to a spoke's cursor, stored as documents of the spoke. A
 * hub that was rolled back uses positions again, so only the hash tells a new token from one of the lost history (S19).
 */
import { siteLimits } from '../../common/limits/linked-sites.ts';
import type { DocumentName } from '../crdt/delta.ts';
import type { Head, Position } from '../crdt/version.ts';
import { notStored, shortMarkOf, unpackMarks } from '../log/mark-block.ts';
import { type HubRecords, recordIn, type StateReader } from './records.ts';

/** Each refresh writes the newest block again, so blocks are small. */
export const hubBlockPositions = 128;

export const hubBlockOf = (position: Position): number => Math.floor(position / hubBlockPositions);

/** A block takes the place of a block that is no longer kept, so no refresh has to remove any. */
export function hubBlockKey(block: number): DocumentName {
  const places = Math.ceil(siteLimits.keptMarks / hubBlockPositions) + 1;
  return { collection: '__hubMarks', id: `${block % places}` };
}

export function hubMarksIn(states: StateReader, block: number): Uint32Array {
  const { collection, id } = hubBlockKey(block);
  const text = recordIn(states.state(collection, id));
  return unpackMarks(Buffer.from(typeof text === 'string' ? text : '', 'base64'), hubBlockPositions);
}

/**
 * The position after which the spoke has all marks up to its cursor.
 * @returns undefined if a hub or a bridge of an earlier release has moved the cursor
 */
export function marksBeginAfter({ settings, cursor }: HubRecords): Position | undefined {
  const [after, cursorMark] = settings.marks ?? [];
  return cursorMark === cursor?.mark ? after : undefined;
}

/** The cursor, if the spoke has any marks up to it. */
export function marksEndAt(hub: HubRecords): Head | undefined {
  const after = marksBeginAfter(hub);
  return after === undefined || after === hub.cursor?.position ? undefined : hub.cursor;
}

/**
 * Whether the marks prove that the cursor's history has a version.
 * @param version of the cursor's log, and not after the cursor. Its mark may be only the first digits.
 * @returns undefined if an earlier release has left no mark for it
 */
export function marksProve(prefix: StateReader & { readonly hub: HubRecords }, version: Head): boolean | undefined {
  const { position, mark } = version;
  if (position === 0) return true;
  const after = marksBeginAfter(prefix.hub);
  if (after === undefined) return undefined;
  if (position <= after) return false;
  const stored = hubMarksIn(prefix, hubBlockOf(position))[position % hubBlockPositions];
  return stored === notStored ? undefined : stored === shortMarkOf(mark);
}
