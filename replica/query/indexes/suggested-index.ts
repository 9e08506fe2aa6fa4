/** Q26. The index that would serve a filter and an order best. It follows from these alone, whatever the data. */
import { limits } from '../../../common/limits.ts';
import type { Path } from '../../values/keypath.ts';
import { isIdPath } from '../filters/fields.ts';
import { isList } from '../filters/key-set.ts';
import type { OrderField } from '../filters/order.ts';
import { type Conjunction, listedIds, samePath } from './conditions.ts';
import type { IndexField } from './index-fields.ts';
import { fitsOf, type IndexFit } from './index-fit.ts';
import { orderIn, type PlainOrder, plainOrder } from './index-order.ts';
import { IndexShape } from './index-shape.ts';

/**
 * The field by which an index can have a keypath: its value, the members of the list there, or the keys of the map
 * around it. Undefined if no index can have it.
 */
export type FieldFor = (path: Path) => IndexField | undefined;

/**
 * First the fields with one key, then those with a list of keys, then one list or map, then the order or else a range.
 * @returns undefined if no index helps, or if one of those that exist is as good
 */
export function suggestedIndex(
  conjunction: Conjunction,
  order: readonly OrderField[],
  fieldFor: FieldFor,
  existing: readonly IndexShape[],
): readonly IndexField[] | undefined {
  if (listedIds(conjunction) !== undefined) return undefined;
  const valueAt = (path: Path) => {
    const field = isIdPath(path) ? undefined : fieldFor(path);
    return field?.kind === 'value' ? [field] : [];
  };
  const plain = plainOrder(order, conjunction);
  const sorted = plain?.paths.every((path) => valueAt(path).length > 0) ? plain.paths.flatMap(valueAt) : [];
  const pieces = conjunction.pieces.filter(({ path }) => !sorted.some((field) => samePath(field.path, path)));
  const lists = pieces.filter(({ keys }) => isList(keys));
  const equal = [...lists.filter(({ keys }) => keys.length === 1), ...lists.filter(({ keys }) => keys.length > 1)];
  const ranges = pieces.filter(({ keys }) => !isList(keys)).flatMap(({ path }) => valueAt(path));
  const fields = [
    ...equal.flatMap(({ path }) => valueAt(path)),
    ...severalIn(conjunction, fieldFor).slice(0, 1),
    ...(sorted.length > 0 ? sorted : ranges.slice(0, 1)),
  ].slice(-limits.indexFields);
  if (fields.length === 0) return undefined;
  const merit = (shape: IndexShape) =>
    fitsOf(shape, conjunction, Number.POSITIVE_INFINITY).map(meritFor(plain, sorted));
  const [best] = merit(new IndexShape(fields));
  const isAsGood = (other: Merit) => best === undefined || (other.levels >= best.levels && other.order >= best.order);
  return existing.flatMap(merit).some(isAsGood) ? undefined : fields;
}

/** The lists and maps whose index the filter could use. */
const severalIn = (conjunction: Conjunction, fieldFor: FieldFor): readonly IndexField[] =>
  conjunction.conditions
    .flatMap(({ filter, pieces }) => ('path' in filter ? [filter.path] : pieces.map(({ path }) => path)))
    .flatMap((path) => fieldFor(path) ?? [])
    .filter((field) => field.kind !== 'value' && fitsOf(new IndexShape([field]), conjunction, 1).length > 0);

interface Merit {
  /** How many fields cut its ranges. */
  readonly levels: number;
  /** 1 if it has the order that the query names. */
  readonly order: number;
}

const meritFor =
  (plain: PlainOrder | undefined, sorted: readonly IndexField[]) =>
  (fit: IndexFit): Merit => ({
    levels: fit.levels.length,
    order: Number(plain !== undefined && sorted.length > 0 && orderIn(fit, plain) !== undefined),
  });
