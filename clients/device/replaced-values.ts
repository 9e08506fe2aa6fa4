/** Describes the values that a mutation replaces, for a site that cannot read the mutation's tokens. */
import { syncLimits } from '../../common/limits/devices.ts';
import { memberAt } from '../../definitions/required.ts';
import { isWithin, type Path, readKeypath } from '../../replica/values/keypath.ts';
import { digestsOf, type ReplacedValue } from '../../replica/values/value-digests.ts';
import { keyOf } from './footprint.ts';
import type { Version } from './layer.ts';
import { type Row, storedValue } from './row.ts';
import type { Replaced } from './store.ts';

/**
 * Past the limit, values get no digests. At a spoke, the mutation may then conflict with a value that its user saw.
 * @param shown has the rows from before the mutation
 */
export function replacedValuesOf(replaced: readonly Replaced[], shown: Version): readonly ReplacedValue[] {
  const values: ReplacedValue[] = [];
  let room: number = syncLimits.replacedDigests;
  for (const { collection, id, path } of replaced) {
    const row = shown.rows(collection).get(id);
    if (!row) continue;
    const digests = room > 0 ? [...digestsAt(row, path)] : [];
    room -= digests.length;
    values.push({ row: keyOf(row), path, digests: room < 0 ? [] : digests });
  }
  return values;
}

/** A write also settles the conflicts that its user could see. */
function* digestsAt({ fields, conflicts = [] }: Row, path: Path): Generator<string> {
  const value = path.length === 0 ? fields : memberAt(fields, path);
  if (value !== undefined) yield* digestsOf(path, value);
  for (const conflict of conflicts) {
    const conflictPath = readKeypath(conflict.path);
    if (!isWithin(conflictPath, path)) continue;
    for (const variant of conflict.retained) yield* digestsOf(conflictPath, storedValue(variant.value));
  }
}
