/** The index that would serve a filter and an order best. It follows from these alone, whatever the data. */
import { indexLimits } from '../../../common/limits/indexes.ts';
import type { Path } from '../../values/keypath.ts';
import { isIdPath } from '../filters/fields.ts';
import { isList } from '../filters/key-set.ts';
import type { OrderField } from '../filters/order.ts';
import type { IndexField } from '../indexes/index-fields.ts';
import { IndexShape } from '../indexes/index-shape.ts';
import { type Conjunction, listedIds, samePath } from './conditions.ts';
import { fitsOf, type IndexFit } from './index-fit.ts';
import { orderIn, plainOrder } from './index-order.ts';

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
  ].slice(-indexLimits.indexFields);
  if (fields.length === 0) return undefined;
  const fitsOfShape = (shape: IndexShape) => fitsOf(shape, conjunction, Number.POSITIVE_INFINITY);
  const [best] = fitsOfShape(new IndexShape(fields));
  const hasOrder = ({ shape, equal }: IndexFit) => {
    const found = plain && orderIn(shape, plain);
    return sorted.length === 0 || (found !== undefined && found.leading <= equal);
  };
  const isAsGood = (fit: IndexFit) => fit.levels.length >= (best?.levels.length ?? 0) && hasOrder(fit);
  return existing.flatMap(fitsOfShape).some(isAsGood) ? undefined : fields;
}

/** The lists and maps whose index the filter could use. */
const severalIn = (conjunction: Conjunction, fieldFor: FieldFor): readonly IndexField[] =>
  conjunction.conditions
    .flatMap(({ filter, pieces }) => ('path' in filter ? [filter.path] : pieces.map(({ path }) => path)))
    .flatMap((path) => fieldFor(path) ?? [])
    .filter((field) => field.kind !== 'value' && fitsOf(new IndexShape([field]), conjunction, 1).length > 0);
