/** Tells an undo which writes are the server's own. */
import { authorsOfSinks } from '../../access/sink-authors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { serverFieldAt } from '../../definitions/server-fields.ts';
import type { ServerWrites } from '../../replica/undo/server-writes.ts';
import type { DocumentVersion } from '../../replica/versions.ts';

export function serverWritesSince(undone: DocumentVersion, definitions: Definitions): ServerWrites {
  const definition = definitions.get(undone.collection);
  return {
    isStamp: (path) => (definition && serverFieldAt(definition, path))?.on === 'write',
    // O32. A sink does not react to its own writes.
    isOfSink: ({ author }) => author !== undone.author && authorsOfSinks(definitions).has(author),
  };
}
