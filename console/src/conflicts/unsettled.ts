/** A document that a merge has left for somebody to settle, and the writes that settle it. */
import { minus } from '../../../common/amounts.ts';
import type { Json } from '../../../definitions/shown-types.ts';
import { formatKeypath, isWithin, type Path, parseKeypath } from '../../../replica/values/keypath.ts';
import { isEqual, isMap, type JsonMap, valueAt } from '../document/edits/json.ts';

export interface Variant<Value = Json> {
  readonly type: 'REGISTER' | 'MAP' | 'COUNTER';
  readonly value: Value;
  readonly replica: string;
  readonly writtenAt: string;
}

export interface Conflict {
  readonly path: string;
  readonly shown: Variant;
  readonly retained: readonly Variant[];
}

export interface Unsettled {
  readonly _id: string;
  readonly value: JsonMap;
  readonly updatedAt: string;
  readonly fieldTypes: readonly Pick<Conflict & Variant, 'path' | 'type'>[];
  readonly isRemnant: boolean;
  readonly conflicts: readonly Conflict[];
  readonly creators: readonly Variant<JsonMap>[];
}

export const unsettledFields = `
  fragment Variant on FieldVariant { type value replica writtenAt }
  fragment Unsettled on Document {
    _id value fieldTypes updatedAt isRemnant
    conflicts { path shown { ...Variant } retained { ...Variant } }
    creators { ...Variant }
  }`;

/** An `UpdateOperation` of the generic API. */
export type Operation = JsonMap;

/** A map or a counter is kept, not written again: it goes on merging, and so do the counters in it. */
export function choosing(path: string, { type, value }: Variant): Operation {
  if (type !== 'REGISTER') return { keep: { path, type } };
  return { set: { path, value, ...(isMap(value) && { as: 'REGISTER' }) } };
}

/** The outermost keypaths at which some values differ and are not all maps. */
export function differences(values: readonly (Json | undefined)[], above: Path = []): readonly Path[] {
  if (!values.every(isMap)) return values.every((value) => isEqual(value, values[0])) ? [] : [above];
  return [...new Set(values.flatMap(Object.keys))].sort().flatMap((key) =>
    differences(
      values.map((value) => valueAt(value, [key])),
      [...above, key],
    ),
  );
}

/** Makes a document what one of its creators left, and writes no field that shows that already and has no conflict. */
export function choosingCreator({ value, conflicts, fieldTypes }: Unsettled, creator: JsonMap): readonly Operation[] {
  const { _id, ...shown } = value;
  const disputed = conflicts.map((conflict) => ({ ...conflict, keys: parseKeypath(conflict.path, 'path') }));
  const counters = new Set(fieldTypes.flatMap(({ path, type }) => (type === 'COUNTER' ? path : [])));
  const operations: Operation[] = [];
  const written: Path[] = [];
  const write = (keys: Path) => {
    const [path, wanted] = [formatKeypath(keys), valueAt(creator, keys)];
    const count = counters.has(path) ? valueAt(shown, keys) : undefined;
    if (wanted === undefined) operations.push({ remove: { path } });
    else if (typeof count !== 'number' || typeof wanted !== 'number') operations.push({ set: { path, value: wanted } });
    else operations.push({ keep: { path, type: 'COUNTER' } }, { increment: { path, by: minus(wanted, count) } });
    written.push(keys);
  };
  const isWritten = (keys: Path) => written.some((above) => isWithin(keys, above));
  for (const { path, keys, shown: first, retained } of disputed) {
    if (isWritten(keys)) continue;
    const wanted = valueAt(creator, keys);
    const variant = [first, ...retained].find((one) => isEqual(one.value, wanted));
    if (variant === undefined) write(keys);
    else {
      operations.push(choosing(path, variant));
      if (variant !== first || variant.type !== 'MAP') written.push(keys);
    }
  }
  for (const keys of differences([shown, creator])) if (!isWritten(keys)) write(keys);
  return operations;
}
