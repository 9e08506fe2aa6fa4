/**
 * Every GraphQL document that the adapters send on their own account. A server that runs only trusted documents knows
 * them by their text: server/operation/adapter-documents.ts has the same ones, and keeps those of former releases.
 */

const variant = '{ value writtenAt replica }';
const row = `{ value conflicts { path shown ${variant} retained ${variant} } }`;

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

/** Each is about the collection that its variable `collection` names. */
export const collectionDocuments = {
  changes: `query TidelineChanges($collection: String!, $where: Filter, $after: CausalToken, $first: Int) {
  changes(collection: $collection, where: $where, after: $after, first: $first) {
    initial documents ${row} removed { _id } token hasMore
  }
}`,
  count: `query TidelineCount($collection: String!, $where: Filter) {
  documents(collection: $collection, where: $where, first: 0) { totalCount }
}`,
  find: `query TidelineFind($collection: String!, $where: Filter, $first: Int) {
  documents(collection: $collection, where: $where, first: $first) { nodes ${row} }
}`,
  live: `subscription TidelineRows(
  $collection: String!, $where: Filter, $orderBy: [Order!], $first: Int, $after: CausalToken
) {
  documents(collection: $collection, where: $where, orderBy: $orderBy, first: $first, after: $after) {
    initial inserted { node ${row} } updated { node ${row} } removed { _id } token
  }
}`,
  presence: `subscription ($collection: String!, $id: ID!) {
  presence(collection: $collection, id: $id) { initial changed { key subject value } left }
}`,
  setPresence: `mutation ($collection: String!, $id: ID!, $value: JSON) {
  setPresence(collection: $collection, id: $id, value: $value)
}`,
} as const;

/** The text of a document, or its id in a manifest of trusted documents. */
export type Query = string | { readonly documentId: string };

/** The members of a request that name it. A WebSocket takes an id only in this form. */
export const naming = (query: Query): { readonly query: string; readonly extensions?: Record<string, unknown> } =>
  typeof query === 'string'
    ? { query }
    : { query: '', extensions: { persistedQuery: { version: 1, sha256Hash: query.documentId } } };
