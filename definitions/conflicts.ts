/** What counts as a conflict in a collection. `conflicts`, `hasConflicts` and its index all ask here. */
import { memoized } from '../common/memoized.ts';
import { conflictsPath, conflictsPathBeside } from '../replica/query/filters/merge-paths.ts';
import { type IndexDefinition, IndexShape, otherCollections } from '../replica/query/indexes/index-shape.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { serverFieldsOf } from './server-fields.ts';

/**
 * The fields whose concurrent values are not listed as conflicts: `onWrite` fields hold nobody's edit, and no user
 * could settle them.
 */
export const ignoredInConflicts = (definition: CollectionDefinition | undefined): readonly string[] =>
  definition === undefined
    ? []
    : serverFieldsOf(definition).flatMap(({ path, on }) => (on === 'write' ? [formatKeypath(path)] : []));

const definedPath = memoized((definition: CollectionDefinition) => conflictsPathBeside(ignoredInConflicts(definition)));

export const conflictsPathOf = (definition: CollectionDefinition | undefined): Path =>
  definition === undefined ? conflictsPath : definedPath(definition);

const fieldsOf = (definition: CollectionDefinition | undefined): IndexDefinition['fields'] => [
  { kind: 'conflicts', path: conflictsPathOf(definition) },
];

/** Each of the app's collections has an index of its documents with conflicts. */
export const indexesOfConflicts = (collections: readonly CollectionDefinition[]): readonly IndexDefinition[] => [
  ...collections.map((definition) => ({ collection: definition.name, fields: fieldsOf(definition) })),
  { collection: otherCollections, fields: fieldsOf(undefined) },
];

/** The name under which a reader finds that index. */
export const conflictsIndexOf = (definition: CollectionDefinition | undefined): Path =>
  new IndexShape(fieldsOf(definition)).path;
