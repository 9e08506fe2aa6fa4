/** Migrates the edits that release 0.1.0 has stored beside the texts of a collection. */
import type { OutboxWrite } from '../outbox/outbox-write.ts';
import type { WriteStore } from '../outbox/write-store.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';
import { type EditContent, writeOf } from '../yjs/unsent-edits.ts';

interface ReleasedEdit extends EditContent, Pick<OutboxWrite, 'key' | 'errors'> {
  readonly time: number;
}

/** Moves them into the outbox's store. */
export async function migrateYjsEdits(
  database: CacheDatabase,
  store: WriteStore,
  common: Pick<OutboxWrite, 'source' | 'collection' | 'address'>,
): Promise<void> {
  const edits: readonly ReleasedEdit[] =
    (await database.transact('readonly', (transaction) => transaction.objectStore('edits').getAll())) ?? [];
  const writes = edits.map(({ key, errors, time, ...content }) =>
    writeOf(content, time, { ...common, key, errors, state: errors ? 'refused' : 'queued' }),
  );
  await store.adopt(writes, () => {
    void database.transact('readwrite', (transaction) =>
      Promise.all(edits.map(({ key }) => transaction.objectStore('edits').delete(key))),
    );
  });
}
