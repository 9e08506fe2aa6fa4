/** Rules judge an upsert by the keypaths that its fields name. */
import type { Path } from '../replica/values/keypath.ts';
import { emptyObject, isValueObject, type ValueObject } from '../replica/values/value.ts';

/** The fields, with null at each of some further keypaths. */
export function withLeaves(fields: ValueObject, paths: readonly Path[]): ValueObject {
  if (paths.length === 0) return fields;
  const all = Object.assign(emptyObject(), fields);
  const below = new Map<string, Path[]>();
  for (const [key = '', ...rest] of paths) {
    if (rest.length === 0) all[key] = null;
    else (below.get(key) ?? below.set(key, []).get(key))?.push(rest);
  }
  for (const [key, rests] of below) {
    const inner = fields[key];
    all[key] = withLeaves(isValueObject(inner) ? inner : {}, rests);
  }
  return all;
}
