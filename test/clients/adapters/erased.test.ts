import { openDB } from 'idb';
import { getChangedDocumentsSince } from 'rxdb';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { databaseNames, fullNameOf } from '../../../clients/storage/database.ts';
import type { World } from '../../world/world.ts';
import { type App, adapters } from './apps.ts';
import { addMember, asAdmin, closedSite, upsert } from './members.ts';
import type { TestBrowser } from './rxdb-browser.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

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

const cases = adapters.flatMap(([name, open]) => ['before', 'after'].map((when) => [name, when, open] as const));

it.each(cases)('%s keeps nothing of an erased row whose offline edit arrives %s the job', async (_, when, open) => {
  await using server = await world.openServer(closedSite);
  const ann = await addMember(server, 'ann');
  await upsert(server, 'notes', { _id: 'n', project: ann.name, text: 'secret' });
  await using app = await open(server, ann);
  await world.settled();
  expect(await app.shown()).toHaveLength(1);
  app.setOnline(false);
  await app.change('n', { text: 'late secret' });
  await world.settled();
  expect(await storedBy(app)).toContain('late secret');

  await asAdmin(server, 'mutation { erase(collection: "notes", id: "n") { state } }');
  if (when === 'after') await world.settled();
  app.setOnline(true);

  await world.settled();
  expect(await app.shown()).toEqual([]);
  expect(app.reports().map(({ code }) => code)).toContain('DOCUMENT_NOT_FOUND');
  expect(await storedBy(app)).not.toContain('secret');
});
