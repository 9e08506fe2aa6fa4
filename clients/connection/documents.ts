/**
 * The GraphQL documents that every client sends on its own account. A server that runs only trusted documents knows
 * them by their text: server/operation/adapter-documents.ts has the same ones, and keeps those of the previous
 * protocol.
 */

/** These show nothing of any document. */
export const probes = {
  typename: 'query TidelineTypename { __typename }',
  viewer: 'query TidelineViewer { viewer { subject } }',
  stamp: 'query TidelineStamp { viewer { idempotencyStamp } }',
  grants: 'query TidelineGrants { viewer { grants } }',
  /** A live query that costs little: its document need not exist. */
  token: `subscription TidelineToken($after: CausalToken) {
  document(collection: "any", id: "any", after: $after) { token }
}`,
} as const;

/** The text of a document, or its id in a manifest of trusted documents. */
export type Query = string | { readonly documentId: string };

/** The members of a request that name it. A WebSocket takes an id only in this form. */
export const naming = (query: Query): { readonly query: string; readonly extensions?: Record<string, unknown> } =>
  typeof query === 'string'
    ? { query }
    : { query: '', extensions: { persistedQuery: { version: 1, sha256Hash: query.documentId } } };
