/** An app has moved from TanStack DB to the client, and the browser still has an unsent write of the adapter. */
import { expect, it } from 'vitest';
import { layout } from '../../../../clients/tanstack-db/stored-copy.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { notesWith, openApp, titles } from './pages.ts';

const fakeIndexedDb = await bundle<{ readonly indexedDB: IDBFactory }>('fake-indexeddb');

const user = 'subject ann';
const place = 'notes board';
const note = JSON.stringify({ collection: 'notes', place, user, oldest: 1 });
const rename = 'mutation { updateNote(id: "one", set: { title: "later" }) { __typename } }';

function storeCreation(indexedDB: IDBFactory): Promise<unknown> {
  const rows = [{ newDocumentState: { _id: 'two', title: 'former' } }];
  const request = indexedDB.open(`tideline ${place}`, 1);
  request.onupgradeneeded = () => {
    for (const [name, options] of Object.entries(layout)) request.result.createObjectStore(name, options);
    request.transaction?.objectStore('writes').add({ key: 'k'.repeat(32), rows, user, made: { first: 1, last: 1 } });
  };
  return new Promise((resolve) => request.addEventListener('success', resolve));
}

it('V200: while the code for the writes of an adapter is missing, the status says so, and it is tried again', async () => {
  await using world = await World.open();
  const fake = fakeIndexedDb({ setImmediate: (call: () => void) => world.scheduler.after(1, call) });
  const app = await openApp(world, notesWith(), fake);
  await storeCreation(fake.indexedDB);
  app.device.localItems[`tideline unsent ${place}`] = note;
  app.downloads.state = 'missing';

  const { client } = app.openTab({ sync: [{ collection: 'notes' }] });
  await world.pass(5_000);
  const renamed = client.execute(rename);
  await world.pass(5_000);
  expect(client.status.get().error?.message).toContain('could not load its code for the unsent writes of an adapter');

  app.downloads.state = 'served';
  await world.pass(10_000);
  await renamed;
  expect(client.status.get()).toMatchObject({ error: undefined, waiting: 0, refused: [] });
  expect(await asAdmin(app.server, titles)).toEqual({ notes: { nodes: [{ title: 'later' }, { title: 'former' }] } });
  expect(world.errors).toEqual([]);
});
