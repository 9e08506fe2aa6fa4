/** What a device's storage has after an erasure. */
import 'fake-indexeddb/auto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { serialize } from 'node:v8';
import { expect, it, onTestFinished, vi } from 'vitest';
import { indexedDbStorage } from '../../../../clients/client/client.ts';
import { fileStorage } from '../../../../clients/client/node.ts';
import { sqliteStorage } from '../../../../clients/client/sqlite.ts';
import { collection, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { siteOptions } from '../../../../definitions/site-options.ts';
import { createTestSite } from '../../../../testing/testing.ts';
import { blocksOf } from '../../../guide/pages.ts';
import { textOfFolder } from '../../outbox/churn.ts';
import { bytesOf, drivers, newDatabase } from '../../outbox/sqlite-handles.ts';
import { openBoard, removeJob, setJob, sync } from './board.ts';

const erase = 'mutation { erase(collection: "jobs", id: "j") { state } }';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tideline-erased-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Also in UTF-16. */
const secretsIn = (text: string) => [...new Set(text.replaceAll('\0', '').match(/secret-[a-z]{4}/g))].sort();

const storages = {
  folder(folder = newFolder()) {
    return { storage: fileStorage(folder), secrets: async () => secretsIn(textOfFolder(folder)) };
  },
  SQLite(database = newDatabase()) {
    const secrets = async () => secretsIn(bytesOf(database).toString('latin1'));
    return { storage: sqliteStorage(drivers['op-sqlite'](database)), secrets };
  },
  IndexedDB(storage = indexedDbStorage(basename(newFolder()))) {
    return { storage, secrets: async () => secretsIn(serialize(await storage.read('')).toString('latin1')) };
  },
};

it.for(['connected', 'away', 'removed before'])('no storage keeps an erased row or its file: %s', async (how) => {
  await using site = await openBoard();
  const stores = Object.values(storages).map((open) => open());
  const devices = await Promise.all(stores.map(({ storage }) => site.user('ann').device({ sync, storage })));
  for (const { client, execute } of devices) {
    const { id } = await client.files.add(new Blob(['secret-file']), { filename: 'secret-name' });
    await execute(setJob('title: "secret-past"'));
    await execute(setJob(`title: "Łucja secret-text", cover: "${id}"`));
  }
  await site.settled();
  for (const { secrets } of stores) expect(await secrets()).toEqual(['secret-file', 'secret-name', 'secret-text']);
  if (how === 'removed before') await site.admin.execute(removeJob).then(site.settled);
  for (const device of how === 'away' ? devices : []) {
    await device.goOffline();
    await device.execute('mutation { upsertJob(job: { _id: "j", board: "b", title: "secret-late" }) { __typename } }');
  }

  expect((await site.admin.execute(erase)).errors).toBeUndefined();
  for (const device of devices) await device.goOnline();

  for (const { secrets } of stores) expect(await secrets()).toEqual([]);
});

it('an unsent update comes back without its values, unless it has other work', async () => {
  await using site = await openBoard();
  const { storage, secrets } = storages.folder();
  const ann = await site.user('ann').device({ sync, storage });
  await ann.goOffline();
  await ann.execute(setJob('title: "secret-late"'));
  await ann.execute(`mutation {
    updateJob(id: "j", set: { status: "DONE" }) { __typename }
    upsertJob(job: { board: "b", title: "secret-work" }) { __typename }
  }`);
  await site.admin.execute(erase);

  await ann.goOnline();

  expect(await secrets()).toEqual(['secret-work']);
  await ann.restart();
  const [update, mixed] = ann.client.status.get().refused;
  expect([update?.error.code, update?.variables]).toEqual(['DOCUMENT_NOT_FOUND', { id: 'j' }]);
  await mixed?.dismiss();
  expect(await secrets()).toEqual([]);
});

it('drops a file that a custom mutation has attached outside the scopes', async () => {
  await using site = await openBoard();
  const { storage, secrets } = storages.folder();
  const ann = await site.user('ann').device({ storage });
  const { id } = await ann.client.files.add(new Blob(['secret-file']), { filename: 'secret-name' });
  await ann.execute(`mutation { setCover(job: "j", image: "${id}") { _id } }`);
  await ann.restart();
  expect(await secrets()).toEqual(['secret-file', 'secret-name']);

  await site.admin.execute(erase).then(site.settled);
  await ann.restart();

  await expect.poll(secrets).toEqual([]);
});

/** Ann's device adds a file, and another of her clients attaches it. */
async function attachedElsewhere(site: Awaited<ReturnType<typeof openBoard>>) {
  const { storage, secrets } = storages.folder();
  const ann = await site.user('ann').device({ storage });
  const add = () => ann.client.files.add(new Blob(['secret-file']), { filename: 'secret-name' });
  const { id } = await add();
  await ann.synced();
  expect((await site.user('ann').execute(setJob(`cover: "${id}"`))).errors).toBeUndefined();
  const atServer = async () => (await site.admin.execute(`{ attachment(id: "${id}") { size } }`)).data;
  const expire = async () => {
    const [[key = '', entry] = []] = [...(await storage.read(''))].filter(([name]) => name.includes('file entry'));
    const { own } = Object(entry);
    const aged = { ...Object(entry), own: { ...own, uploaded: { ...own.uploaded, at: 0 } } };
    await storage.update([], () => new Map([[key, aged]]));
  };
  return { ann, id, secrets, add, atServer, expire };
}

const newJob = (cover: string) => `mutation { upsertJob(job: { board: "b", cover: "${cover}" }) { __typename } }`;

it.for(['check', 'renewal', 'mutation'])('drops an erased file of another client at its next %s', async (step) => {
  await using site = await openBoard();
  const { ann, id, secrets, atServer, expire } = await attachedElsewhere(site);
  if (step === 'renewal') await ann.goOffline().then(expire);
  await site.admin.execute(erase).then(site.settled);

  await (step === 'mutation' ? ann.execute(newJob(id)) : ann.restart());
  await ann.goOnline();

  expect(await atServer()).toEqual({ attachment: null });
  await expect.poll(secrets).not.toContain('secret-file');
});

it("does not upload a colleague's erased file for an unsent mutation", async () => {
  await using site = await openBoard();
  const { id, atServer } = await attachedElsewhere(site);
  const { storage, secrets } = storages.folder();
  const bob = await site.user('bob').device({ sync, storage });
  await bob.goOffline();
  await bob.execute(newJob(id));
  expect(await secrets()).toContain('secret-file');
  await site.admin.execute(erase).then(site.settled);

  await bob.goOnline();

  expect(await atServer()).toEqual({ attachment: null });
  expect(bob.client.status.get().refused).toMatchObject([{ error: { code: 'ATTACHMENT_NOT_FOUND' } }]);
  expect(await secrets()).not.toContain('secret-file');
});

it('uploads and renews an erased file that the user adds again', async () => {
  await using site = await openBoard();
  const { ann, id, add, atServer, expire } = await attachedElsewhere(site);
  await site.admin.execute(erase).then(site.settled);

  await add();
  await ann.synced();
  await expire();
  await ann.restart();

  expect([await atServer(), await ann.client.files.state(id)]).toEqual([{ attachment: { size: 11 } }, 'SYNCED']);
});

it("the guide's recipe empties another device of a deleted account", async () => {
  const file = join(newFolder(), 'recipe.ts');
  writeFileSync(
    file,
    blocksOf('docs/clients/reference.md')
      .filter(({ text }) => text.includes('hasAccount'))
      .map(({ text }) => text)
      .join('\n')
      .replace("'tideline'", JSON.stringify(join(import.meta.dirname, '../../../../definitions/language.ts'))),
  );
  const { default: recipe, clearIfDeleted } = await import(file);
  const users = collection('User', { name: string() }, { access: { read: signedIn, create: signedIn } });
  await using site = await createTestSite({ collections: defineCollections({ users }, recipe[siteOptions]) });
  // The site has no port.
  vi.stubGlobal('fetch', site.anonymous.fetch);
  onTestFinished(() => void vi.unstubAllGlobals());
  const [{ storage, secrets }, signOut] = [storages.folder(), vi.fn()];
  const ann = await site.user('ann').device({ sync: [{ collection: 'users' }], storage });
  clearIfDeleted(ann.client, '/graphql', 'ann', signOut);
  await ann.execute('mutation { upsertUser(user: { _id: "ann", name: "secret-name" }) { __typename } }');
  await ann.synced();
  await ann.goOffline();
  expect((await site.anonymous.execute('{ hasAccount(id: "ann") }')).data).toEqual({ hasAccount: true });

  await site.admin.execute('mutation { erase(collection: "users", id: "ann", subject: "ann") { state } }');
  await expect(ann.goOnline()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });

  await expect.poll(() => signOut).toHaveBeenCalled();
  expect(await secrets()).toEqual([]);
});
