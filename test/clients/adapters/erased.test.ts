import { openDB } from 'idb';
import { getChangedDocumentsSince } from 'rxdb';
import { expect, it } from 'vitest';
import { databaseNames, fullNameOf } from '../../../clients/storage/database.ts';
import { openServer } from '../../servers/tideline.ts';
import { type App, adapters } from './apps.ts';
import { addMember, asAdmin, closedSite, upsert } from './members.ts';
import { connectBrowsers, type TestBrowser } from './rxdb-browser.ts';

async function storedBy({ browser }: App & { readonly browser?: TestBrowser }): Promise<string> {
  const records: unknown[] = [];
  for (const name of await databaseNames()) {
    const database = await openDB(fullNameOf(name));
    for (const store of database.objectStoreNames) records.push(await database.getAll(store));
    database.close();
  }
  const { notes, database, replication } = browser?.session ?? {};
  for (const storage of [notes?.storageInstance, database?.internalStore, replication?.metaInstance])
    if (storage) records.push(await getChangedDocumentsSince(Object(storage), 100));
  return JSON.stringify(records);
}

it.each(adapters)('X45: %s keeps nothing of an erased row that was edited offline', async (_, open) => {
  await using server = await openServer(closedSite);
  connectBrowsers();
  const ann = await addMember(server, 'ann');
  await upsert(server, 'notes', { _id: 'n', project: ann.name, text: 'secret' });
  await using app = await open(server, ann);
  await expect.poll(app.shown).toHaveLength(1);
  app.setOnline(false);
  await app.change('n', { text: 'late secret' });
  await expect.poll(() => storedBy(app)).toContain('late secret');

  await asAdmin(server, 'mutation { erase(collection: "notes", id: "n") { state } }');
  app.setOnline(true);

  await expect.poll(app.shown).toEqual([]);
  await expect.poll(() => app.reports().map(({ code }) => code)).toContain('DOCUMENT_NOT_FOUND');
  await expect.poll(() => storedBy(app)).not.toContain('secret');
});
