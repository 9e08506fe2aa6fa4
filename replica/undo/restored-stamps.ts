/** H24. Makes and reads the marks by which restored entries stand for their originals. */

import { undoLimits } from '../../common/limits/history.ts';
import { isDerived } from '../crdt/backfill.ts';
import type { DocumentName } from '../crdt/delta.ts';
import { stampsInNode } from '../crdt/document.ts';
import { isRestored, markSign, type Original } from '../crdt/originals.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { LogId, Position, Time } from '../crdt/version.ts';
import { hashedId } from '../names/event-id.ts';
import type { Versions } from '../versions.ts';

/** The log and the client are the first hex digits of their hashes; zeros if there is none. */
interface Mark {
  readonly log: string;
  readonly client: string;
  readonly position: Position;
}

const [logDigits, clientDigits, positionDigits] = [6, 7, 9];
const blank: Mark = { log: '0'.repeat(logDigits), client: '0'.repeat(clientDigits), position: 0 };

/** Nearly all entries are of one log. */
let hashed: { readonly log: LogId; readonly digits: string } | undefined;

export function digitsOfLog(log: LogId): string {
  if (hashed?.log !== log) hashed = { log, digits: hashedId(log).slice(0, logDigits) };
  return hashed.digits;
}

export function markOf({ log, position, client = blank.client }: Stamp): Mark {
  if (isRestored({ client })) {
    const hex = Buffer.from(client.slice(1), 'base64url').toString('hex');
    const position = Number.parseInt(hex.slice(-positionDigits), 16);
    return { log: hex.slice(0, logDigits), client: hex.slice(logDigits, -positionDigits), position };
  }
  const place = log === undefined || position >= 16 ** positionDigits ? blank : { log: digitsOfLog(log), position };
  return { ...place, client: client.slice(0, clientDigits) };
}

/** One entry may stand for several. Only a client that has seen them all has seen it. */
export function originalOf(stamps: readonly Stamp[]): Original {
  const marks = stamps.map(markOf);
  const [first = blank] = marks;
  const shared = (key: 'log' | 'client') => (marks.every((mark) => mark[key] === first[key]) ? first : blank)[key];
  const position = Math.max(0, ...marks.map((mark) => mark.position));
  const hex = shared('log') + shared('client') + position.toString(16).padStart(positionDigits, '0');
  const time = Math.max(1, ...stamps.map((stamp) => stamp.time));
  return { time, mark: markSign + Buffer.from(hex, 'hex').toString('base64url') };
}

/** Whether a client wrote an entry, or its original. */
export const isOfClient = (stamp: Stamp, client: string): boolean =>
  isRestored(stamp)
    ? client.startsWith(markOf(stamp).client)
    : stamp.client === client || (isDerived(stamp) && stamp.client?.slice(0, -1) === client.slice(0, -1));

/** Whether a client had seen the original with a time. Undefined if that is too many versions back. */
export type SeenTimes = (time: Time) => boolean | undefined;

/** Finds an original whose mark names a foreign log among the former entries of its document. */
export function seenTimes(versions: Versions, name: DocumentName, has: (stamp: Stamp) => boolean): SeenTimes {
  const [seen, unseen] = [new Set<Time>(), new Set<Time>()];
  let left: number = undoLimits.versionsWithOriginals;
  for (const version of versions.status() ? versions.ofDocument(name) : []) {
    const root = version.stateBefore()?.root;
    for (const stamp of root ? stampsInNode(root) : []) {
      if (has(stamp)) seen.add(stamp.time);
      else if (!isRestored(stamp)) unseen.add(stamp.time);
    }
    if (--left === 0) break;
  }
  return (time) => !unseen.has(time) && (seen.has(time) || (left === 0 ? undefined : false));
}
