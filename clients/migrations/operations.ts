/** Completes the mutations that the device clients of 0.2.0 and 0.3.0 have stored. */
import { nothingSeen, type OutboxWrite } from '../outbox/outbox-write.ts';
import type { WriteStore } from '../outbox/write-store.ts';
import { isOldOperation } from './old-data.ts';

/** @param lastToken of the store's last answer, from before this page has had any */
export async function migrateOperations(store: WriteStore, lastToken: string | undefined): Promise<void> {
  const keys = [...store.writes.values()].filter(isOldOperation).map(({ key }) => key);
  await store.update(keys, (writes) => {
    // Another tab may have been faster.
    const old = writes.filter(isOldOperation);
    return new Map(old.map((write) => [write.key, withAcceptedAt(withLastContact(write), lastToken)]));
  });
}

/**
 * The version of its sync is the device's last known contact. Without one, a removal would take along the documents
 * that others have added while the device was offline.
 */
function withLastContact(write: OutboxWrite): OutboxWrite {
  const { request } = write;
  if (request?.causality === undefined) return write;
  const { causality } = request;
  return {
    ...write,
    request: { ...request, causality: { ...causality, lastContact: causality.basedOn ?? nothingSeen } },
  };
}

/** V39. Release 0.2.0 stored one token for all accepted operations, which the next answer replaces. */
const withAcceptedAt = (write: OutboxWrite, lastToken: string | undefined): OutboxWrite =>
  write.state === 'accepted' ? { ...write, acceptedAt: write.acceptedAt ?? lastToken } : write;
