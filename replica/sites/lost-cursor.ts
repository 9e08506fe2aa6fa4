/**
 * S19. A hub that went back uses positions again, so a cursor that its history lacks cannot judge its tokens. The
 * bridge learns of such a cursor, and tells all replicas of the spoke by a write. The note lapses when the cursor
 * moves.
 */
import { valueAt } from '../crdt/document.ts';
import type { Head } from '../crdt/version.ts';
import type { StateReader } from './records.ts';

export const lostCursorKey = { collection: '__hubCommands', id: 'lostCursor' } as const;

export const lostCursorNote = ({ log, position, mark }: Head) => ({ cursor: `${log} ${position} ${mark}` });

export function isCursorLost(states: StateReader, cursor: Head): boolean {
  const note = states.state(lostCursorKey.collection, lostCursorKey.id);
  return note !== undefined && valueAt(note, ['cursor']) === lostCursorNote(cursor).cursor;
}
