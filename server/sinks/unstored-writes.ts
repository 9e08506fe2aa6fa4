/**
 * What stamps tell about a parent at an event from before its sink stored the changes of parents.
 *
 * A parent's values are used only if they are provably older than the event. A map or a counter proves nothing, as a
 * later write may have removed a part of it. Without proof, a rule grants nothing through that parent.
 */
import type { ChangeSide } from '../../access/seen-change.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import type { Stamp } from '../../replica/crdt/stamp.ts';
import type { EventChange, SinkEvent } from '../../replica/events.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';

/** Whether one side of a change has surely seen a write. */
export function precedes(write: Stamp, event: SinkEvent, { before, after }: EventChange, side: ChangeSide): boolean {
  const own = after?.state.lastStamp;
  if (own && own.log === write.log)
    return side === 'after' ? write.position <= own.position : write.position < own.position;
  // A removal leaves no stamp, and the positions of two logs do not compare.
  const former = before?.state.lastStamp;
  if (former && former.log === write.log && write.position <= former.position) return true;
  return !write.isDefault && !write.isEarlier && millisecondsOf(write.time) < event.time;
}

/** Only a register proves its age: any later write to the document may have removed a field, or a key of a map. */
export function isUnchanged(
  { state }: StoredDocument,
  keys: readonly string[],
  isEarlier: (stamp: Stamp) => boolean,
): boolean {
  if (isEarlier(state.lastStamp)) return true;
  return keys.every((key) => {
    const field = state.root.map?.get(key);
    if (field === undefined || field.map || field.counter) return false;
    return field.registers.every(({ stamp }) => isEarlier(stamp));
  });
}
