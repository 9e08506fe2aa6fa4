/** Documents as JSON. */
import { forEachShown } from '../crdt/shown.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { type Json, jsonFromValue } from '../values/json.ts';

/** The whole document with its `_id`; bigints and attachments as objects such as `{"$int64": "9007199254740993"}`. */
export function documentJson({ id, state }: StoredDocument): Readonly<Record<string, Json>> {
  // One object is made: each further one without a prototype would take as long again.
  const json: Record<string, Json> = Object.create(null);
  json._id = id;
  forEachShown(state.root.map, (key, value) => {
    json[key] = jsonFromValue(value);
  });
  return json;
}
