/** The references of documents, as an undo follows them. */
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition, DefinedCollections } from '../../definitions/definitions.ts';
import { queriedPath } from '../../definitions/field-comparison.ts';
import { idsIn } from '../../definitions/reference-paths.ts';
import { definedFields, referenceIn } from '../../definitions/values.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { isMembersPath, readAt } from '../../replica/query/members.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { keyOfMember } from '../../replica/values/sets.ts';

export const referencesOf = memoized((definition: CollectionDefinition) =>
  definedFields(definition).flatMap(({ path, field }) => {
    const reference = referenceIn(field);
    return reference ? [{ ...reference, path, queried: queriedPath(path, field) }] : [];
  }),
);

/** One id in a reference. `collection` and `id` name its target. */
export interface Link extends DocumentName {
  readonly reference: ReturnType<typeof referencesOf>[number];
  /** In a set, the keypath of the member. */
  readonly path: Path;
}

/** @param other leaves out the links that this state of the document has too */
export function linksIn(
  definitions: DefinedCollections,
  document: StoredDocument | undefined,
  other?: StoredDocument,
): readonly Link[] {
  const definition = document && definitions.get(document.collection);
  if (document === undefined || definition === undefined) return [];
  return referencesOf(definition).flatMap((reference) => {
    const { to, path, queried } = reference;
    const shared = other && new Set(idsIn(queried, readAt(other.state, queried)));
    return idsIn(queried, readAt(document.state, queried))
      .filter((id) => !shared?.has(id))
      .map((id) => ({
        collection: to,
        id,
        reference,
        path: isMembersPath(queried) ? [...path, keyOfMember(id)] : path,
      }));
  });
}

/** Each item comes after its parents, except in a cycle. Uses no recursion: a chain of replies may be long. */
export function parentsFirst<Item>(
  items: readonly Item[],
  parentsOf: (item: Item) => readonly Item[],
): readonly Item[] {
  const [met, ordered] = [new Set<Item>(), new Set<Item>()];
  const stack = items.toReversed();
  for (let item = stack.pop(); item !== undefined; item = stack.pop()) {
    if (met.has(item)) ordered.add(item);
    else stack.push(item, ...parentsOf(item).filter((parent) => parent !== item && !met.has(parent)));
    met.add(item);
  }
  return [...ordered];
}
