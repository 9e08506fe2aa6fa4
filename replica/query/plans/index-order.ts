/** Whether the entries of an index have the order of a query, and what they tell about it. */
import type { Path } from '../../values/keypath.ts';
import { isIdPath } from '../filters/fields.ts';
import type { Key } from '../filters/key-set.ts';
import type { OrderField, OrderKeys } from '../filters/order.ts';
import type { IndexShape } from '../indexes/index-shape.ts';
import { type Conjunction, fixedKeyAt, samePath } from './conditions.ts';
import { placeOfValue } from './index-fit.ts';
import type { IndexOrder } from './ordered-entries.ts';

/** An order without the fields that decide nothing among the matches. */
export interface PlainOrder extends Omit<IndexOrder, 'leading'> {
  readonly paths: readonly Path[];
}

/**
 * The order in the form that an index can deliver. Returns undefined if its fields differ in direction, or in whether a
 * missing value ties with null, or if one comes after `_id`.
 */
export function plainOrder(order: readonly OrderField[], conjunction: Conjunction): PlainOrder | undefined {
  const last = order.at(-1);
  const tie = last !== undefined && isIdPath(last.path) ? last : undefined;
  const areIdsFalling = tie?.direction === 'DESC';
  const paths: Path[] = [];
  let areKeysFalling: boolean | undefined;
  let tiesNull: boolean | undefined;
  const zeroPlaces: number[] = [];
  for (const { path, direction, isMissingNull = false, isMissingZero } of tie === undefined
    ? order
    : order.slice(0, -1)) {
    if (isIdPath(path)) return undefined;
    if (fixedKeyAt(conjunction, path) !== undefined || paths.some((other) => samePath(other, path))) continue;
    areKeysFalling ??= direction === 'DESC';
    tiesNull ??= isMissingNull;
    if (areKeysFalling !== (direction === 'DESC') || tiesNull !== isMissingNull) return undefined;
    if (isMissingZero) zeroPlaces.push(paths.length);
    paths.push(path);
  }
  return {
    paths,
    areKeysFalling: areKeysFalling ?? areIdsFalling,
    areIdsFalling,
    isMissingNull: tiesNull ?? false,
    zeroPlaces,
  };
}

/**
 * How an index delivers an order. It must end with the order's fields, and a plan needs a list of keys for each field
 * before them.
 */
export function orderIn(shape: IndexShape, { paths, ...order }: PlainOrder): IndexOrder | undefined {
  const leading = (isIdPath(shape.path) ? 0 : shape.fields.length) - paths.length;
  const hasOrder = leading >= 0 && paths.every((path, at) => placeOfValue(shape, path) === leading + at);
  return hasOrder ? { leading, ...order } : undefined;
}

/** Reads from an entry the keys that its match has at some keypaths. @param paths see `Planner.isFromKeys` */
export function compileEntryKeys(
  shape: IndexShape,
  conjunction: Conjunction | undefined,
  paths: readonly Path[],
): (key: Key, id: string) => OrderKeys {
  const readers = paths.map((path): ((key: Key, id: string) => Key) => {
    if (isIdPath(path)) return (_, id) => id;
    // Even if the index has the field: entries that fail a test must not disturb the order.
    const fixed = conjunction && fixedKeyAt(conjunction, path);
    const place = placeOfValue(shape, path);
    return fixed === undefined ? (key) => shape.keyAt(key, place) : () => fixed.key;
  });
  return (key, id) => readers.map((read) => read(key, id));
}
