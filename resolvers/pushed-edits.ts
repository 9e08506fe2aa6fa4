/**
 * An adapter's push upserts only the keys that were edited. A map keeps its other keys, but an object that is stored
 * whole would be replaced, so the edit gets these keys from the stored object.
 */
import type { DocumentNode } from '../replica/crdt/document-node.ts';
import { shownType } from '../replica/crdt/node.ts';
import { shownValue } from '../replica/crdt/shown.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import { checkDefined } from './write-requests.ts';

export const checkPushed: typeof checkDefined = (context, collection, json, argument) => {
  const { id, fields } = checkDefined(context, collection, json, argument);
  const stored = id === undefined ? undefined : context.reader.get(collection, id);
  return { id, fields: withUneditedKeys(fields, stored?.state.root) };
};

/** @param stored what the writer sees at the place of the edit */
function withUneditedKeys(edit: ValueObject, stored: DocumentNode | undefined): ValueObject {
  if (stored === undefined) return edit;
  if (shownType(stored) !== 'MAP') return laidOver(edit, shownValue(stored));
  const completed = emptyObject();
  for (const [key, value] of Object.entries(edit))
    completed[key] = isValueObject(value) ? withUneditedKeys(value, stored.map?.get(key)) : value;
  return completed;
}

function laidOver(edit: ValueObject, whole: Value | undefined): ValueObject {
  if (!isValueObject(whole)) return edit;
  const merged = Object.assign(emptyObject(), whole);
  for (const [key, value] of Object.entries(edit))
    merged[key] = isValueObject(value) ? laidOver(value, whole[key]) : value;
  return merged;
}
