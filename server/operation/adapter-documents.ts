/**
 * The documents that the adapters in clients/ send, to the letter, for servers that run only trusted ones. A text
 * that the previous protocol has stays here: its pages are still open, or cached, when the server is upgraded.
 */

const variant = '{ value writtenAt replica }';
const row = `{ value conflicts { path shown ${variant} retained ${variant} } }`;

/** These show nothing of any document, so they are always trusted. */
export const adapterProbes: ReadonlySet<string> = new Set([
  'query TidelineTypename { __typename }',
  'query TidelineViewer { viewer { subject } }',
  'query TidelineStamp { viewer { idempotencyStamp } }',
  'query TidelineGrants { viewer { grants } }',
  `subscription TidelineToken($after: CausalToken) {
  document(collection: "any", id: "any", after: $after) { token }
}`,
]);

/** Each reaches only the collection that its variable `collection` names, and is trusted if the operator lists that. */
export const adapterCollectionDocuments: ReadonlySet<string> = new Set([
  `query TidelineChanges($collection: String!, $where: Filter, $after: CausalToken, $first: Int) {
  changes(collection: $collection, where: $where, after: $after, first: $first) {
    initial documents ${row} removed { _id } token hasMore
  }
}`,
  `query TidelineCount($collection: String!, $where: Filter) {
  documents(collection: $collection, where: $where, first: 0) { totalCount }
}`,
  `query TidelineFind($collection: String!, $where: Filter, $first: Int) {
  documents(collection: $collection, where: $where, first: $first) { nodes ${row} }
}`,
  `subscription TidelineRows(
  $collection: String!, $where: Filter, $orderBy: [Order!], $first: Int, $after: CausalToken
) {
  documents(collection: $collection, where: $where, orderBy: $orderBy, first: $first, after: $after) {
    initial inserted { node ${row} } updated { node ${row} } removed { _id } token
  }
}`,
  `subscription ($collection: String!, $id: ID!) {
  presence(collection: $collection, id: $id) { initial changed { key subject value } left }
}`,
  `mutation ($collection: String!, $id: ID!, $value: JSON) {
  setPresence(collection: $collection, id: $id, value: $value)
}`,
]);

/** Adapters use the generic API, also where users do not see it. */
export const isOfAdapter = (query: string): boolean =>
  adapterProbes.has(query) || adapterCollectionDocuments.has(query);
