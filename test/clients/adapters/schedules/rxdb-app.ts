/** The page of the schedules, with RxDB. Closing it is a crash between any two writes to its storage. */
import { setImmediate } from 'node:timers/promises';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { type Connection, replicateTideline } from '../../../../clients/rxdb/rxdb.ts';
import { mortal } from '../rxdb-browser.ts';
import type { App, Card } from './app.ts';

const schema = {
  version: 0,
  primaryKey: '_id',
  type: 'object',
  properties: { _id: { type: 'string', maxLength: 100 }, votes: { type: 'number', $comment: 'counter' } },
  required: ['_id'],
} as const;

let sessions = 0;

export async function openCards(name: string) {
  sessions += 1;
  const session = { isAlive: true };
  const storage = mortal(getRxStorageMemory(), name, session);
  const database = await createRxDatabase({ name: `cards-${sessions}`, storage, multiInstance: false });
  const cards: RxCollection<Card> = (await database.addCollections({ cards: { schema } })).cards;
  const crash = () => {
    session.isAlive = false;
    // Never settles, as the storage does nothing any more.
    void cards.close();
  };
  return { cards, crash };
}

export async function openRxDbApp(connection: Connection, name: string) {
  const { cards, crash } = await openCards(name);
  // A user edits what is on the screen, so no change of the server is stored between the look and the edit.
  let editing: Promise<unknown> | undefined;
  const { storageInstance } = cards;
  const storage = storageInstance.originalStorageInstance;
  const bulkWrite: typeof storage.bulkWrite = async (rows, context) => {
    while (editing !== undefined) await editing;
    return await storage.bulkWrite(rows, context);
  };
  Object.assign(storageInstance, { originalStorageInstance: { bulkWrite } });
  const asUser = async (edit: () => Promise<unknown>) => {
    const edited = setImmediate().then(edit);
    editing = edited.catch(() => undefined).finally(() => (editing = undefined));
    await edited;
  };
  const replication = replicateTideline({ collection: cards, connection, retryTime: 20 });
  replication.error$.subscribe(() => undefined);
  const { status, conflicts } = replication;
  const app: App = {
    synced: { status, conflicts, settle: (id, path, value) => asUser(() => replication.settle(id, path, value)) },
    async rows() {
      await setImmediate();
      return (await cards.find().exec()).map((card) => card.toMutableJSON());
    },
    edit: (id, change) =>
      asUser(async () => {
        const card = await cards.findOne(id).exec();
        const shown = card?.toMutableJSON();
        const edited = change(shown);
        if (edited === shown) return;
        if (edited === undefined) await card?.remove();
        else await (card === null ? cards.insert(edited) : card.modify(() => edited));
      }),
    close: async () => crash(),
  };
  return { ...app, cards, replication };
}
