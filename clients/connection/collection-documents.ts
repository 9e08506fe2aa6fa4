/** The documents that the adapters for rows send. Servers know their texts, as they do those of documents.ts. */

const variant = '{ value writtenAt replica }';
const row = `{ value conflicts { path shown ${variant} retained ${variant} } }`;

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
