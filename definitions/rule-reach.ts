/** What rules reach: the references that they follow, in both directions, and the indexes that they need. */

import { memoized } from '../common/memoized.ts';
import { unsettledPath } from '../replica/query/filters/merge-paths.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import { isMembersPath, withoutMembers } from '../replica/query/members.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition, DefinedCollections } from './definitions.ts';
import { comparedPath, sortedPath } from './field-comparison.ts';
import { indexOfReference } from './reference-paths.ts';
import {
  ClaimReference,
  type Comparison,
  type Condition,
  type Grantee,
  hasClaims,
  noRules,
  type RulePath,
  testsMembers,
} from './rules.ts';
import { fieldBelow, hasItems, rootOf } from './values.ts';

/** A reference of the documents of a collection. */
export interface Link {
  readonly collection: string;
  readonly path: Path;
}

/** How a rule got to the documents of a collection. */
interface Way {
  readonly collection: string;
  /** The references that `is` followed since the last `some`, the last one first. */
  readonly through: readonly Link[];
  /** The reference by which `some` found these documents. */
  readonly foundBy?: Path;
  /** Whether a match takes a right away, as behind `not` or `none`. */
  readonly isNegated: boolean;
}

/** A condition of one field. */
export interface Reached extends Way {
  readonly condition: Comparison | Extract<Condition, { readonly kind: 'is' | 'some' }>;
}

function* reachedBy(condition: Condition | undefined, way: Way): Generator<Reached> {
  if (condition === undefined) return;
  if ('conditions' in condition) for (const member of condition.conditions) yield* reachedBy(member, way);
  else if (condition.kind === 'not') yield* reachedBy(condition.condition, { ...way, isNegated: !way.isNegated });
  else yield { ...way, condition };
  const { isNegated } = way;
  if (condition.kind === 'is') {
    const through = [{ collection: way.collection, path: condition.path }, ...way.through];
    yield* reachedBy(condition.condition, { collection: condition.collection, through, isNegated });
  } else if (condition.kind === 'some') {
    const { collection, reference } = condition;
    yield* reachedBy(condition.condition, { collection, through: [], foundBy: reference, isNegated });
  }
}

const reachedIn = (collection: string, conditions: readonly (Condition | undefined)[]): readonly Reached[] =>
  conditions.flatMap((whole) => [...reachedBy(whole, { collection, through: [], isNegated: false })]);

/** The rules of a collection, and those of its fields. */
export type Ruled = Pick<CollectionDefinition, 'access' | 'fieldRules'>;

const ofReads = ({ access = noRules }: Ruled) => access.read.map(({ where }) => where);

const ofFieldReads = ({ fieldRules = [] }: Ruled) =>
  fieldRules.flatMap(({ read = [] }) => read.map(({ where }) => where));

const ofWrites = ({ access: { create, update, remove } = noRules, fieldRules = [] }: Ruled) => [
  ...[...create, ...remove].map(({ where }) => where),
  ...[...update, ...fieldRules.flatMap(({ write = [] }) => write)].flatMap(({ before, after }) => [before, after]),
];

const ofHistory = ({ access: { history = [] } = noRules }: Ruled) => history.map(({ where }) => where);

const ofSight = (ruled: Ruled) => [...ofReads(ruled), ...ofFieldReads(ruled), ...ofHistory(ruled)];

const ofAll = (ruled: Ruled) => [...ofReads(ruled), ...ofFieldReads(ruled), ...ofWrites(ruled), ...ofHistory(ruled)];

/** The conditions of single fields in all the rules of a collection, each with the way to it. */
export const reachedByRules = (name: string, ruled: Ruled): readonly Reached[] => reachedIn(name, ofAll(ruled));

/** The conditions of single fields in all the rules. */
export const conditionsIn = (ruled: Ruled): readonly Reached['condition'][] =>
  reachedIn('', ofAll(ruled)).map(({ condition }) => condition);

/** The collections into which the rules of a collection follow references, with or without those for writes. */
export const collectionsBehind = (definition: CollectionDefinition, forWrites: boolean): ReadonlySet<string> =>
  new Set(
    reachedIn(definition.name, forWrites ? ofAll(definition) : ofSight(definition)).flatMap(({ condition }) =>
      condition.kind === 'is' || condition.kind === 'some' ? condition.collection : [],
    ),
  );

/** The collections in which any rule looks for documents with `some` or `none`. */
export const soughtCollections = memoized((collections: readonly CollectionDefinition[]): ReadonlySet<string> => {
  const conditions = collections.flatMap(conditionsIn);
  return new Set(conditions.flatMap((condition) => (condition.kind === 'some' ? condition.collection : [])));
});

/** @param name of a collection; '' for those without a definition @returns the keypaths that any rule tests there */
export function testedPaths({ collections, otherRules }: DefinedCollections, name: string): readonly RulePath[] {
  return [...collections, { name: '', access: otherRules }]
    .flatMap((ruled) => reachedIn(ruled.name, ofAll(ruled)))
    .flatMap(({ collection, condition }) => {
      if (condition.kind === 'some') return condition.collection === name ? [condition.reference] : [];
      return collection === name ? [condition.path] : [];
    });
}

/**
 * By collection: the stored fields that read rules test behind `is`, except lists of members.
 * @param applies chooses the rules by their users
 */
export function testedInParents(
  collections: readonly CollectionDefinition[],
  applies: (grantee: Grantee) => boolean,
): ReadonlyMap<string, ReadonlySet<string>> {
  const tested = new Map<string, Set<string>>();
  for (const { name, access = noRules, fieldRules = [] } of collections) {
    const rules = [...access.read, ...fieldRules.flatMap(({ read = [] }) => read)];
    const conditions = rules.filter(({ grantee }) => applies(grantee)).map(({ where }) => where);
    for (const { condition, collection, through } of reachedIn(name, conditions)) {
      if (through.at(-1)?.collection !== name || condition.kind === 'some') continue;
      if (condition.kind !== 'is' && testsMembers(condition)) continue;
      const key = String(condition.path[0]);
      if (key !== '_id') tested.set(collection, new Set(tested.get(collection)).add(key));
    }
  }
  return tested;
}

/** The references by which any rule finds documents that name the user, as memberships do. */
export const membershipsIn = (collections: readonly CollectionDefinition[]): readonly Link[] =>
  distinct(
    collections
      .flatMap((definition) => reachedIn(definition.name, ofAll(definition)))
      .flatMap(({ condition, collection, foundBy }) =>
        foundBy !== undefined && 'operand' in condition && hasClaims(condition.operand)
          ? { collection, path: foundBy }
          : [],
      ),
  );

/**
 * All that read rules reach, and of the other rules `some` and `none`: these search, too. The `read` of a field
 * searches only behind references.
 */
const searchedBy = (collections: readonly CollectionDefinition[]): readonly Reached[] =>
  collections.flatMap(({ name, ...ruled }) => [
    ...reachedIn(name, ofReads(ruled)),
    ...reachedIn(name, ofFieldReads(ruled)).filter(
      ({ condition, through, foundBy }) => 'collection' in condition || through.length > 0 || foundBy !== undefined,
    ),
    ...reachedIn(name, [...ofWrites(ruled), ...ofHistory(ruled)]).filter(({ condition }) => condition.kind === 'some'),
  ]);

/**
 * R3. By collection: the ways back from its documents to those whose read rule depends on them, and to those that
 * `some` and `none` find.
 */
export function waysBack(collections: readonly CollectionDefinition[]): ReadonlyMap<string, readonly Link[][]> {
  const ways = new Map<string, Link[][]>();
  const add = (to: string, way: Link[]) => ways.set(to, distinct([...(ways.get(to) ?? []), way]));
  const reserved = new Set(collections.filter(hasReservedIds).map(({ name }) => name));
  for (const { condition, collection, through } of searchedBy(collections)) {
    if (condition.kind === 'is') add(condition.collection, [{ collection, path: condition.path }, ...through]);
    if (condition.kind === 'some' && !reserved.has(collection))
      add(collection, [{ collection: condition.collection, path: condition.reference }]);
  }
  return ways;
}

/** Whether the token decides the `_id` of each new document. Then what refers to an id means its future creator. */
const hasReservedIds = ({ access = noRules }: CollectionDefinition): boolean =>
  access.create.every(({ where }) =>
    demands(where, (part) => part.kind === 'eq' && part.path.join() === '_id' && hasClaims(part.operand)),
  );

/** Whether a condition holds only if a part of some kind does. */
export function demands(condition: Condition | undefined, isPart: (part: Condition) => boolean): boolean {
  if (condition === undefined) return false;
  if (!('conditions' in condition)) return isPart(condition);
  return condition.conditions[condition.kind === 'and' ? 'some' : 'every']((member) => demands(member, isPart));
}

/**
 * The declared indexes, and those of the rules: one for each reference that a search follows, one for each field
 * in which a read rule looks for a claim, and one of the unsettled documents wherever an index serves a rule (R1, R2).
 */
export function withIndexesOfRules(
  collections: readonly CollectionDefinition[],
  declared: readonly IndexDefinition[],
): readonly IndexDefinition[] {
  const byName = new Map(collections.map((definition) => [definition.name, definition]));
  const names = new Set(
    declared.flatMap(({ collection, fields }) => fields.map(({ path }) => JSON.stringify({ collection, path }))),
  );
  const needed = searchedBy(collections).flatMap(({ condition, collection, foundBy }): readonly IndexDefinition[] => {
    if (condition.kind === 'is') return [on(collection, valueAt(condition.path)), unsettledOf(collection)];
    if (condition.kind === 'some') {
      const { collection: other, reference } = condition;
      return [on(other, indexOfReference(reference)), unsettledOf(other), unsettledOf(collection)];
    }
    const field = fieldWithClaim(condition, byName.get(collection));
    if (field === undefined) {
      const keys = condition.path.filter((key) => typeof key === 'string');
      const name = JSON.stringify({ collection, path: sortedPath(keys, condition.fieldKind) });
      return names.has(name) ? [unsettledOf(collection)] : [];
    }
    // With the reference after the user, one index has a user's memberships, and the one in a given workspace.
    const isAlone = foundBy === undefined || isMembersPath(foundBy) || foundBy.join() === field.path.join();
    const after = isAlone ? [] : [valueAt(foundBy)];
    return [on(collection, field, ...after), unsettledOf(collection)];
  });
  return distinct([...declared, ...needed]);
}

/** The field in which an index finds the documents that have a claim; undefined if the comparison looks for none. */
function fieldWithClaim(
  { kind, path, operand, fieldKind }: Comparison,
  definition: CollectionDefinition | undefined,
): IndexField | undefined {
  const place = path.findIndex((key) => key instanceof ClaimReference);
  const keys = withoutMembers(path)
    .slice(0, place < 0 ? undefined : place)
    .map(String);
  const field = fieldBelow(rootOf(definition), keys);
  if (field === undefined) return undefined;
  if (place >= 0) return field.kind === 'mapOf' ? { kind: 'keys', path: keys } : undefined;
  if (!hasClaims(operand)) return undefined;
  if (hasItems(field)) return kind === 'contains' ? { kind: 'members', path: comparedPath(keys, field) } : undefined;
  return kind === 'eq' || kind === 'in' ? valueAt(sortedPath(keys, fieldKind)) : undefined;
}

const valueAt = (path: Path): IndexField => ({ kind: 'value', path });
const on = (collection: string, ...fields: readonly IndexField[]): IndexDefinition => ({ collection, fields });
const unsettledOf = (collection: string): IndexDefinition => on(collection, valueAt(unsettledPath));

const distinct = <Item>(items: readonly Item[]): Item[] => [
  ...new Map(items.map((item) => [JSON.stringify(item), item])).values(),
];
