import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { useDefinition } from '../document/definition.ts';
import type { JsonMap } from '../document/edits/json.ts';
import { type DocumentName, readDocument } from '../document/operations.ts';
import { nameOf } from '../document/references/references.ts';
import { useHistoryStatus } from './status.ts';

const removalQuery = operation<{ history: { nodes: readonly { before: JsonMap | null }[] } }, DocumentName>(`
  query ConsoleLastRemoval($collection: String!, $id: ID!) {
    history(collection: $collection, id: $id, kind: REMOVED, first: 1) { nodes { before } }
  }`);

/** The values of a document, also of a removed one. @returns null if the site has none, and undefined while it loads */
export function useLastValue(document: DocumentName, skip = false): JsonMap | Error | null | undefined {
  const history = useHistoryStatus();
  const stored = useRequest(readDocument, document, { skip });
  const removal = useRequest(removalQuery, document, { skip: !history.status || stored.data?.document !== null });
  if (history.isLoading || stored.isLoading || removal.isLoading) return undefined;
  const value = stored.data?.document?.value ?? removal.data?.history.nodes[0]?.before;
  return value ?? stored.error ?? removal.error ?? null;
}

/** The name of a document, or else its id. @returns undefined while it loads */
export function useDocumentName(document: DocumentName): string | undefined {
  const { definition, error } = useDefinition(document.collection);
  const value = useLastValue(document);
  if (error !== undefined || value instanceof Error) return document.id;
  if (definition === undefined || value === undefined) return undefined;
  return nameOf(definition, value) ?? document.id;
}
