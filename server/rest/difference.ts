/**
 * Turns what RxDB pushes, two states of a document, into commands that write only what differs between them: changes of
 * other fields merge, and a counter gets the difference of its two numbers.
 */
import { isDeepStrictEqual } from 'node:util';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { LongNumber } from '../../replica/values/long-number.ts';
import type { Command, Operation, PushedRow } from './requests.ts';

type Fields = Readonly<Record<string, unknown>>;
type IsCounter = (path: Path) => boolean;

interface Difference {
  /** The fields with new values, to be merged into the document. */
  readonly changed: Fields;
  /** What cannot be merged: removed fields, and counters. */
  readonly operations: readonly Operation[];
}

type State = PushedRow['newDocumentState'];

export function commandsFor(
  collection: string,
  { assumedMasterState: before, newDocumentState: after }: PushedRow,
  isCounter: IsCounter,
): readonly Command[] {
  const id = after._id;
  const wasThere = before != null && before._deleted !== true;
  if (after._deleted === true) return wasThere ? [{ method: 'remove', collection, id }] : [];
  const { changed, operations } = difference(wasThere ? fieldsOf(before) : {}, fieldsOf(after), [], isCounter);
  const upsert: Command = { method: 'upsert', collection, id, value: changed };
  const update: Command = { method: 'update', collection, id, value: [...operations] };
  if (!wasThere) return operations.length > 0 ? [upsert, update] : [upsert];
  // The update fails if the document was removed meanwhile: an upsert would bring back a part of it.
  return Object.keys(changed).length > 0 ? [update, upsert] : [update];
}

const fieldsOf = (state: State): Fields =>
  Object.fromEntries(Object.entries(state).filter(([name]) => name !== '_id' && name !== '_deleted'));

const isNumber = (value: unknown): boolean => typeof value === 'number' || value instanceof LongNumber;

/** Values such as {"$attachment": …} are no maps. */
const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  !isNumber(value) &&
  !/^\$/.test(Object.keys(value)[0] ?? '');

function difference(before: Fields, after: Fields, path: Path, isCounter: IsCounter): Difference {
  const changed: Record<string, unknown> = {};
  const operations: Operation[] = [];
  for (const key of Object.keys(before)) {
    if (!Object.hasOwn(after, key)) operations.push({ method: 'remove', path: formatKeypath([...path, key]) });
  }
  for (const [key, value] of Object.entries(after)) {
    const at = [...path, key];
    const former = Object.hasOwn(before, key) ? before[key] : undefined;
    if (isDeepStrictEqual(former, value)) continue;
    if (isNumber(value) && isCounter(at)) {
      const counted = isNumber(former) ? Number(former) : 0;
      operations.push({ method: 'increment', path: formatKeypath(at), value: Number(value) - counted });
    } else if (isMap(value)) {
      const inside = difference(isMap(former) ? former : {}, value, at, isCounter);
      operations.push(...inside.operations);
      if (!isMap(former) || Object.keys(inside.changed).length > 0) changed[key] = inside.changed;
    } else changed[key] = value;
  }
  return { changed, operations };
}
