/** What the device client sends on its own account. Servers trust these texts (W27), so a released one must stay. */

export const syncDocument = `subscription TidelineSync(
  $scopes: [SyncScope!]!, $after: String, $atLeast: CausalToken, $client: String, $sent: [SyncOperation!],
  $manifest: String, $mutations: [String!]
) {
  sync(
    scopes: $scopes, after: $after, atLeast: $atLeast, client: $client, sent: $sent,
    manifest: $manifest, mutations: $mutations
  ) { changes hasMore token version included expired keySalt manifest }
}`;

/** W36. Uses an idempotency key, and changes nothing. */
export const fenceDocument = 'mutation TidelineFence { __typename }';
