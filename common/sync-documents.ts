/**
 * What the device client sends on its own account. Servers trust these texts, so those of the previous protocol
 * must stay.
 */
import { fenceDocument } from './fence-document.ts';

/** The sync with a mode. A load of added scopes passes `$isShown: false`, and gets no manifest. */
export const modeDocument = `subscription TidelineSync(
  $mode: String!, $scopes: [SyncScope!]!, $after: String, $atLeast: CausalToken, $client: String,
  $sent: [SyncOperation!], $manifest: String, $mutations: [String!], $name: String, $answered: [CausalToken!],
  $isShown: Boolean! = true
) {
  sync(
    mode: $mode, scopes: $scopes, after: $after, atLeast: $atLeast, client: $client,
    sent: $sent, manifest: $manifest, mutations: $mutations, name: $name, answered: $answered
  ) { changes hasMore isLast token version included expired unreachable keySalt manifest @include(if: $isShown) }
}`;

/** Adds scopes to an open sync, and drops others, without interrupting the rest. */
export const amendmentDocument = `subscription TidelineScopes(
  $amends: String!, $scopes: [SyncScope!]!, $without: [ID!], $manifest: String, $mutations: [String!]
) {
  sync(amends: $amends, scopes: $scopes, without: $without, manifest: $manifest, mutations: $mutations) { isLast }
}`;

/** Asks the server which of a device's rows a restore has lost. */
export const lossDocument = `query TidelineLoss($collection: String!, $token: CausalToken!, $rows: [JSON!]!) {
  viewer { lossVerdicts(collection: $collection, token: $token, rows: $rows) }
}`;

/** Refills a device's block of reserved numbers, and returns all unused numbers of the block. */
export const reserveDocument = `mutation TidelineReserve($sequence: String!, $holder: String!) {
  _reserveNumbers(sequence: $sequence, holder: $holder)
}`;

export const deviceDocuments: ReadonlySet<string> = new Set([
  modeDocument,
  amendmentDocument,
  lossDocument,
  reserveDocument,
  fenceDocument,
]);
