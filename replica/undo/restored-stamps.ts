/**
 * H24. Restored values are old values, so an offline edit that arrives after the undo must replace them. Their entries
 * get the oldest time of the originals. In the place of a client's hash, they name the position in the log at which
 * the last original was written: whoever has seen that position has seen these values.
 */
import { stampsInNode } from '../crdt/document.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Earlier, LogId, Position, Time } from '../crdt/version.ts';
import { each, type Steps } from '../environment/turns.ts';
import { hashedId } from '../event-id.ts';
import type { Change } from './document-undo.ts';

const [logDigits, positionDigits] = [6, 10];
const changesAtOnce = 256;

const clientAt = (log: LogId, position: Position): string =>
  hashedId(log).slice(0, logDigits) + position.toString(16).padStart(positionDigits, '0');

export function* earlierOf(changes: readonly Change[], now: Time): Steps<Earlier> {
  let [time, position] = [now, 0];
  const logs = new Set<LogId | undefined>();
  const note = ({ wanted, by }: Change) => {
    // The presence of an increment also stands for the increments before it, which a client may not have seen (M33).
    if (by !== undefined) logs.add(undefined);
    for (const stamp of wanted ? stampsInNode(wanted) : []) {
      if (!stamp.isDefault) time = Math.min(time, stamp.time);
      position = Math.max(position, stamp.position);
      logs.add(stamp.log);
    }
  };
  yield* each(changes, note, changesAtOnce);
  const [log] = logs;
  return { time, client: log !== undefined && logs.size === 1 ? clientAt(log, position) : undefined };
}

/** Whether an undo has restored the entry from originals that a log had up to a position. */
export const restoresSeen = ({ client }: Stamp, log: LogId, position: Position): boolean =>
  client !== undefined &&
  Number.parseInt(client.slice(logDigits), 16) <= position &&
  hashedId(log).startsWith(client.slice(0, logDigits));
