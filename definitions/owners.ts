/** The references that have an `onRemove`, seen from the documents that hold them. */
import { memoized } from '../common/memoized.ts';
import type { DocumentName } from '../replica/crdt/delta.ts';
import { readAt } from '../replica/query/members.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Definitions, Dependents } from './definitions.ts';
import { idsIn } from './reference-paths.ts';

type Collections = Definitions['collections'];

export interface Dependency extends Dependents {
  readonly to: string;
}

export const dependenciesIn = memoized((collections: Collections): readonly Dependency[] =>
  collections.flatMap(({ name, dependents = [] }) => dependents.map((one) => ({ ...one, to: name }))),
);

export const ownershipsOf = (collections: Collections, name: string): readonly Dependency[] =>
  dependenciesIn(collections).filter(({ collection, onRemove }) => collection === name && onRemove !== 'clear');

export const targetsOf = ({ state }: StoredDocument, { path, to }: Dependency): readonly DocumentName[] =>
  idsIn(path, readAt(state, path)).map((id) => ({ collection: to, id }));

/** The documents whose removal removes this document. */
export const ownersOf = (collections: Collections, document: StoredDocument): readonly DocumentName[] =>
  ownershipsOf(collections, document.collection).flatMap((dependency) => targetsOf(document, dependency));
