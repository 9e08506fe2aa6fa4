/** Tells an undo which writes are the server's own. */
import { authorsOfSinks } from '../../access/sink-authors.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { backfillOf } from '../../definitions/migrated-fields.ts';
import { serverFieldAt } from '../../definitions/server-fields.ts';
import { fieldBelow, rootOf } from '../../definitions/values.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import { DocumentDraft } from '../../replica/crdt/writes.ts';
import { asStored, type StoredDocument, storedRoot } from '../../replica/query/stored-document.ts';
import type { MaybeNode } from '../../replica/undo/restoration.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { DocumentVersion, ServerWrites } from '../../replica/versions.ts';

export function serverWritesSince(undone: DocumentVersion, definitions: Definitions): ServerWrites {
  const definition = definitions.get(undone.collection);
  return {
    isStamp: (path) => (definition && serverFieldAt(definition, path))?.on === 'write',
    isSetByServer: (path) => (definition && serverFieldAt(definition, path)) !== undefined,
    // A sink does not react to its own writes.
    isOfSink: ({ author }) => author !== undone.author && authorsOfSinks(definitions).has(author),
    migrated: (document) =>
      document && definition?.migrate ? backfilled(definition, asStored(document)) : storedRoot(document),
  };
}

function backfilled(definition: CollectionDefinition, document: StoredDocument): MaybeNode {
  const draft = new DocumentDraft(document.state, new DraftWriter('', 0, 0));
  const isCounter = (path: Path) => fieldBelow(rootOf(definition), path)?.kind === 'counter';
  for (const operation of backfillOf(definition, document).operations) draft.update(operation, isCounter);
  return draft.state?.root;
}
