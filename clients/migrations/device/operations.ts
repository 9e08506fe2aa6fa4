/** Completes the mutations that the device clients of 0.2.0 to 0.4.0 have stored. */
import type { Manifest } from '../../../resolvers/manifest.ts';
import { storedManifest } from '../../client/rows/confirmed-copy.ts';
import { nothingSeen, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { storedWritesOf, writeIn, writePrefix } from '../../outbox/stored-writes.ts';
import { toldClaims } from '../../outbox/write-claims.ts';
import type { WriteStore } from '../../outbox/write-store.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { isOldOperation, lacksLastContact } from '../old-data.ts';
import { withSecretsSettled } from './secrets.ts';

/** What a user's store had before this page has changed it. */
export interface FormerState {
  /** Of the last answer. */
  readonly lastToken: string | undefined;
  /** Has the claims with which the device has shown the mutations. */
  readonly manifest: Manifest | undefined;
}

export async function migrateOperations(store: WriteStore, { lastToken, manifest }: FormerState): Promise<void> {
  const keys = [...store.writes.values()].filter(isOldOperation).map(({ key }) => key);
  const migrated = (write: OutboxWrite) =>
    withClaims(lacksLastContact(write) ? withAcceptedAt(withLastContact(write), lastToken) : write, manifest);
  // Another tab may have been faster.
  await store.update(keys, (writes) => new Map(writes.filter(isOldOperation).map((one) => [one.key, migrated(one)])));
}

/**
 * For a user who may never sign in again, and whose password must not wait for that.
 * @throws {StorageError}
 */
export async function migrateRefusals(part: DeviceStorage): Promise<void> {
  const manifest = (await storedManifest(part))?.manifest;
  const keys = (await storedWritesOf(part)).flatMap(({ key, state }) => (state === 'refused' ? key : []));
  await part.update(
    keys.map((key) => writePrefix + key),
    (found) => {
      const old = keys.flatMap((key) => writeIn(found, key) ?? []).filter(isOldOperation);
      return new Map(old.map((write) => [writePrefix + write.key, withClaims(withLastContact(write), manifest)]));
    },
  );
}

/** From a mutation of 0.4.0 to the present format. */
export const withClaims = (write: OutboxWrite, manifest: Manifest | undefined): OutboxWrite => ({
  ...withSecretsSettled(write, manifest),
  claims: write.claims ?? (manifest && toldClaims(manifest)) ?? {},
});

/**
 * The version of its sync is the device's last known contact. Without one, a removal would take along the documents
 * that others have added while the device was offline.
 */
function withLastContact(write: OutboxWrite): OutboxWrite {
  const { request } = write;
  if (request?.causality === undefined || !lacksLastContact(write)) return write;
  const { causality } = request;
  return {
    ...write,
    request: { ...request, causality: { ...causality, lastContact: causality.basedOn ?? nothingSeen } },
  };
}

/** V39. Release 0.2.0 stored one token for all accepted operations, which the next answer replaces. */
const withAcceptedAt = (write: OutboxWrite, lastToken: string | undefined): OutboxWrite =>
  write.state === 'accepted' ? { ...write, acceptedAt: write.acceptedAt ?? lastToken } : write;
