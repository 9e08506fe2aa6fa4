/** Checks `extensions.device.effects`, which any client may send. */
import type { FieldEffects, RowEffect, ShownEffects } from '../../access/shown-effects.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';

const argument = 'extensions.device.effects';
const kinds: readonly unknown[] = ['change', 'creation', 'removal'];

const isText = (value: unknown): value is string => typeof value === 'string';

const isListOf = (list: unknown, isItem: (item: unknown) => boolean): list is readonly unknown[] =>
  Array.isArray(list) && list.every(isItem);

const arePaths = (paths: unknown): boolean =>
  isListOf(paths, (path) => isListOf(path, isText) && path.length > 0) && paths.length <= syncLimits.effectPaths;

const areValues = (values: unknown): boolean =>
  isRecord(values) && arePaths(values.paths) && arePaths(values.times) && isText(values.digest);

const isRow = (row: unknown): boolean => isRecord(row) && isText(row.collection) && isText(row.id);

function isRowEffect(effect: unknown): effect is RowEffect {
  if (!isRecord(effect)) return false;
  const { kind, collection, ids, values, parents = [] } = effect;
  if (!kinds.includes(kind) || !isText(collection)) return false;
  if (!isListOf(ids, isText) || !isListOf(parents, isRow)) return false;
  return values === undefined || areValues(values);
}

const isFieldEffects = (field: unknown): field is FieldEffects =>
  isRecord(field) && typeof field.isGuess === 'boolean' && isListOf(field.rows, isRowEffect);

const areEffects = (effects: unknown): effects is ShownEffects =>
  isRecord(effects) && Object.values(effects).every(isFieldEffects);

/** @throws {BadUserInputError} */
export function checkedEffects(effects: unknown, definitions: Definitions): ShownEffects {
  if (!areEffects(effects)) {
    const example = '{ finish: { isGuess: false, rows: [{ kind: "change", collection: "jobs", ids: ["a"] }] } }';
    throw new BadUserInputError(argument, `must list the rows of each custom mutation, such as ${example}`);
  }
  const all = Object.values(effects).flatMap(({ rows }) => rows);
  const count = all.reduce((sum, { ids, parents = [] }) => sum + ids.length + parents.length, 0);
  if (count > syncLimits.effectRows)
    throw new BadUserInputError(argument, `may name at most ${syncLimits.effectRows} rows: leave out the others`);
  return Object.fromEntries(
    Object.entries(effects).map(([key, field]) => [
      key,
      { ...field, rows: inOpenCollections(field.rows, definitions) },
    ]),
  );
}

/** A deploy may have dropped a collection. And a verdict on a collection with `api: false` would reveal its values. */
function inOpenCollections(effects: readonly RowEffect[], definitions: Definitions): readonly RowEffect[] {
  const isOpen = ({ collection }: Pick<DocumentKey, 'collection'>) => {
    const definition = definitions.get(collection);
    return definition !== undefined && definition.api !== false;
  };
  return effects.filter(isOpen).map((effect) => ({ ...effect, parents: effect.parents?.filter(isOpen) }));
}
