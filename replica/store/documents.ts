/** Documents as JSON. */
import { forEachShown } from '../crdt/shown.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { type Json, jsonFromValue } from '../values/json.ts';

/** The whole document with its `_id`; bigints and attachments as objects such as `{"$int64": "9007199254740993"}`. */
export const documentJson = (document: StoredDocument): Readonly<Record<string, Json>> =>
  documentJsonIn(Object.create(null), document);

/** @param json an empty object. No document has the key `__proto__` */
export function documentJsonIn(json: Record<string, Json>, { id, state }: StoredDocument): Record<string, Json> {
  json._id = id;
  forEachShown(state.root.map, (key, value) => {
    json[key] = jsonFromValue(value);
  });
  return json;
}
