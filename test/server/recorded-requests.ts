/** Requests of released clients, which name no protocol. The server knows the texts of documents to the letter. */

const formerSync = `subscription TidelineSync(
  $scopes: [SyncScope!]!, $after: String, $atLeast: CausalToken, $client: String, $sent: [SyncOperation!],
  $manifest: String, $mutations: [String!]
) {
  sync(
    scopes: $scopes, after: $after, atLeast: $atLeast, client: $client, sent: $sent,
    manifest: $manifest, mutations: $mutations
  ) { changes hasMore token version included expired keySalt manifest }
}`;

const ofSync = { scopes: [{ key: 'a', collection: 'notes' }], client: 'phone', sent: [], mutations: [] };
const variables = { collection: 'notes' };

const mutation = (causality: object, extensions: object = { trusted: true }) => ({
  query: 'mutation { upsertNote(note: { _id: "plan" }) { __typename } }',
  extensions: {
    ...extensions,
    device: { seed: 'seed' },
    causality: { basedOn: '', writtenAt: 1_772_352_000_000, collections: ['notes'], client: 'phone', ...causality },
  },
});

export const outdatedRequests = {
  "the probe of Preview 2's adapters": {
    query: 'subscription ($after: CausalToken) { document(collection: "any", id: "any", after: $after) { token } }',
  },
  "the wake-up of Preview 2's RxDB": {
    query: `subscription ($collection: String!, $where: Filter) {
  documents(collection: $collection, where: $where) { token }
}`,
    variables,
  },
  "the load of Preview 2's adapters": {
    query: `query ($collection: String!, $where: Filter, $after: CausalToken, $first: Int) {
  changes(collection: $collection, where: $where, after: $after, first: $first) {
    initial documents { value } removed { _id } token hasMore
  }
}`,
    variables,
  },
  "the live rows of Preview 2's TanStack DB": {
    query: `subscription (
  $collection: String!, $where: Filter, $orderBy: [Order!], $first: Int, $after: CausalToken
) {
  documents(collection: $collection, where: $where, orderBy: $orderBy, first: $first, after: $after) {
    initial inserted { node { value } } updated { node { value } } removed { _id } token
  }
}`,
    variables,
  },
  'the sync of 0.2.0': { query: formerSync, variables: ofSync },
  'a mutation of 0.3.0': mutation({}),
};

export const servedRequests = {
  'a mutation of 0.4.0': mutation({ lastContact: 'basedOn', order: 1_772_352_000_000 }),
  'a mutation that 0.4.0 could not store': mutation({ lastContact: 'basedOn' }),
  'a mutation that 0.4.0 has found in a store of 0.3.0': mutation({ order: 1_772_352_000_000 }),
  'the second attempt of 0.4.0 to sync': { query: formerSync, variables: { ...ofSync, answered: [] } },
  'a hand-written mutation without lastContact': mutation({}, {}),
  'a hand-written sync without a mode': {
    query: 'subscription Device { sync(scopes: [{ key: "plans", collection: "notes" }]) { changes token } }',
  },
};
