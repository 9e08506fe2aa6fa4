/** Finds the transactions in which the hub completed the `onRemove` of a spoke's removal. */
import { authorOfJob } from '../../access/author.ts';
import { keyOf } from '../../replica/crdt/delta.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import { cascadesJob } from '../../replica/hub-records/pending-cascades.ts';
import { Lineages } from '../../replica/undo/lineage.ts';
import type { DocumentVersion } from '../../replica/versions.ts';
import type { Context } from '../context.ts';
import { linksIn } from './links.ts';
import { undoneAtOnce } from './plan.ts';

export const mayHaveCascaded = (collection: string, { definitions, replica }: Context): boolean =>
  !replica.isSpoke &&
  Boolean(definitions.get(collection)?.dependents?.length) &&
  [...(definitions.spokes?.values() ?? [])]
    .flat()
    .some((shared) => shared.mayWrite && shared.collection === collection);

/** @returns oldest first, so that a document comes back before its dependents */
export function* cascadesOf(transaction: string, context: Context): Steps<readonly string[]> {
  const { definitions, replica } = context;
  if (definitions.spokes === undefined) return [];
  const [versions, author] = [replica.versions, authorOfJob(cascadesJob)];
  const [removed, parents, searched] = [new Set<string>(), new Set<string>(), new Set<string>()];
  let since = 0;
  const note = (version: DocumentVersion) => {
    since = version.number;
    if (version.kind === 'created' || !mayHaveCascaded(version.collection, context)) return;
    if (version.kind === 'updated' && !version.writes.some(({ kind, path }) => kind === 'remove' && path.length === 0))
      return;
    removed.add(keyOf(version));
    parents.add(version.collection);
  };
  const [first] = versions.ofTransaction(transaction) ?? [];
  const descent = first && (yield* new Lineages(versions).descentOf(first));
  // A redo may have come before the hub had undone the cascades of the first removal.
  const removal = descent?.isInverse === false ? versions.ofTransaction(descent.root) : undefined;
  yield* each(removal ?? versions.ofTransaction(transaction) ?? [], note, undoneAtOnce);
  for (const parent of parents)
    for (const { collection } of definitions.get(parent)?.dependents ?? []) {
      parents.add(collection);
      searched.add(collection);
    }
  const candidates: DocumentVersion[] = [];
  for (const collection of searched)
    for (const version of versions.ofCollection(collection)) {
      if (version.number <= since) break;
      if (version.author === author && version.undoes === undefined) candidates.push(version);
      yield;
    }
  const found = new Set<string>();
  for (const version of candidates.sort((a, b) => a.number - b.number)) {
    yield;
    const lost = linksIn(definitions, version.before(), version.after());
    if (!lost.some((link) => link.reference.onRemove && removed.has(keyOf(link)))) continue;
    found.add(version.transaction);
    if (version.kind === 'removed') removed.add(keyOf(version));
  }
  return [...found];
}
