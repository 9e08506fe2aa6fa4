/**
 * The records by which a site remembers the fields that a `read` rule has guarded.
 * A40. A recorded field that the definitions lack is retired: only the admin reads and writes it.
 */
import { memoized } from '../common/memoized.ts';
import { authorFields } from '../definitions/author-fields.ts';
import type { CollectionDefinition, DefinedCollections } from '../definitions/definitions.ts';
import { keypathsOf } from '../definitions/renames.ts';
import { definedFields, rootOf } from '../definitions/values.ts';
import { documentValue } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { SharedCollection } from '../replica/sites.ts';
import { formatKeypath, isWithin, overlaps, type Path } from '../replica/values/keypath.ts';
import { shortHash } from './text.ts';

export const guardedFieldsCollection = '__guardedFields';
/** At a spoke: the shadows of its hub's records. */
export const guardedAtHubCollection = '__guardedAtHub';

export type GuardedField = {
  readonly collection: string;
  readonly path: Path;
  /** Whether the field may name the writer of its document. */
  readonly namesAuthor: boolean;
};

/**
 * The id of a field's record. A record is never changed or deleted, so replicas cannot disagree about it, and a replica
 * with older definitions cannot end a field's protection.
 */
export const recordIdOf = ({ collection, path, namesAuthor }: GuardedField): string =>
  shortHash(JSON.stringify([collection, path, namesAuthor]));

export function guardedFieldIn({ state }: StoredDocument): GuardedField {
  // The cast holds because each write of a record has all members.
  const { collection, path, namesAuthor } = documentValue(state) as GuardedField;
  return { collection, path, namesAuthor };
}

/** The fields that have a `read` rule or lie in a map that has one, under each of their names. */
export function guardedFieldsOf(definition: CollectionDefinition): readonly GuardedField[] {
  const guards = (definition.fieldRules ?? []).filter(({ read }) => read !== undefined);
  return definedFields(definition).flatMap(({ path: stored }) => {
    if (!guards.some((guard) => isWithin(stored, guard.path))) return [];
    const namesAuthor = authorFields(definition).some((author) => overlaps(author, stored));
    return keypathsOf(rootOf(definition), stored).map((path) => ({ collection: definition.name, path, namesAuthor }));
  });
}

const namedKeypaths = memoized((definition: CollectionDefinition): ReadonlySet<string> => {
  const paths = definedFields(definition).flatMap(({ path }) => keypathsOf(rootOf(definition), path));
  return new Set(paths.map((path) => formatKeypath(path)));
});

/** Whether the definitions name a field. A `json` or a `mapOf` around the field does not name it. */
export function namesField(definitions: DefinedCollections, collection: string, path: Path): boolean {
  const definition = definitions.get(collection);
  return definition !== undefined && namedKeypaths(definition).has(formatKeypath(path));
}

/** The records that a hub sends to a spoke: those about the spoke's collections. */
export const guardedFieldsFor = (scope: readonly SharedCollection[]): SharedCollection => ({
  collection: guardedAtHubCollection,
  filter: undefined,
  mayWrite: false,
  shadows: {
    collection: guardedFieldsCollection,
    filter: { kind: 'in', path: ['collection'], values: scope.map(({ collection }) => collection) },
    fieldsOf: (record) => Object.entries(guardedFieldIn(record)),
  },
});
