/** Fields that the server sets, and private collections, at servers with a port. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startCommand } from '../cli/start-script.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { admin, type ClosedSite, openClosedSite, user, write } from './closed-site.ts';

const definitions = `
  import { claim, collection, dateTime, defineCollections, id, map, now, signedIn, string } from 'tideline';
  const all = { read: signedIn, create: signedIn, update: signedIn };
  const own = signedIn({ author: { eq: claim('sub') } });
  const author = id({ onCreate: claim('sub') });
  export default defineCollections({
    notes: collection('Note', { a: string(), b: string(), meta: map({ author }), editor: id({ onWrite: claim('sub') }),
      updatedAt: dateTime({ onWrite: now }) }, { access: all }),
    diaries: collection('Diary', { author }, { access: { read: own, create: signedIn, update: own } }),
    secrets: collection('Secret', { createdAt: dateTime({ onCreate: now }) }, { api: false, access: all }),
  }, { api: { generic: true } });`;

type Who = Readonly<Record<string, string>>;
const [ann, bob] = [await user('ann'), await user('bob')];

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
beforeAll(async () => {
  site = await openClosedSite();
  a = await site.open('a', definitions);
  b = await site.open('b', definitions);
});
afterAll(() => site[Symbol.asyncDispose]());

const upsert = (collection: string, id: string, fields = '') =>
  `upsert(collection: "${collection}", document: { _id: "${id}", ${fields} }) { document { value } }`;

async function read(server: EmbeddedServer, collection: string, id: string, who: Who = admin) {
  const query = `{ document(collection: "${collection}", id: "${id}") { value updatedAt conflicts { path } } }`;
  return Object((await server.ask(query, {}, who)).data).document;
}

const post = (path: string, body: object, who: Who) =>
  fetch(`${a.url}/api/v1/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...who },
    body: JSON.stringify(body),
  });

it('concurrent writes show the editor and the time of the later one, and list neither as a conflict', async () => {
  await write(a, upsert('notes', 'edited'), ann);
  await site.apart(() =>
    Promise.all([
      write(a, upsert('notes', 'edited', 'a: "ann"'), ann),
      write(b, upsert('notes', 'edited', 'a: "bob"'), bob),
    ]),
  );
  const { value, updatedAt, conflicts } = await read(a, 'notes', 'edited');
  expect(conflicts).toEqual([{ path: 'a' }]);
  expect(value).toEqual({ _id: 'edited', a: value.editor, editor: value.a, updatedAt, meta: { author: 'ann' } });
  expect((await read(b, 'notes', 'edited')).value).toEqual(value);
});

it('only the admin settles who of two creators is the author', async () => {
  const both = (who: Who, server: EmbeddedServer) =>
    write(server, `n: ${upsert('notes', 'twice')} d: ${upsert('diaries', 'twice')}`, who);
  await site.apart(() => Promise.all([both(ann, a), both(bob, b)]));
  expect([await read(a, 'diaries', 'twice', ann), await read(b, 'diaries', 'twice', bob)]).toEqual([null, null]);

  const settle =
    'update(collection: "notes", id: "twice", operations: [{ set: { path: "meta", value: { author: "bob" } } }]) { __typename }';
  await write(a, settle, bob);
  expect((await read(a, 'notes', 'twice')).conflicts).toEqual([{ path: 'meta.author' }]);
  await write(a, settle);
  expect(await read(a, 'notes', 'twice')).toMatchObject({ value: { meta: { author: 'bob' } }, conflicts: [] });
});

it('a repeated request keeps the values of the first, at any replica', async () => {
  const once = { ...ann, 'idempotency-key': 'once' };
  const first = await write(a, upsert('notes', 'once'), once);
  const again = await write(b, upsert('notes', 'once'), { ...once, 'causality-token': first.token ?? '' });
  expect(again.data).toEqual(first.data);
});

it('hold for the API without GraphQL, and against a user who asks to be the admin', async () => {
  const commands = [{ method: 'upsert', collection: 'diaries', id: 'rest', value: { author: 'bob' } }];
  expect((await post('store/write', { commands }, ann)).status).toBe(200);
  const query = `mutation { ${upsert('diaries', 'asked', 'author: "bob"')} }`;
  expect((await post('../../graphql', { query, extensions: { asAdmin: true } }, ann)).status).toBe(200);
  for (const id of ['rest', 'asked']) expect((await read(a, 'diaries', id)).value.author).toBe('ann');

  const requests = (who: Who) => [
    post('store/find', { collection: 'secrets' }, who),
    post('store/write', { commands: [{ method: 'upsert', collection: 'secrets', value: {} }] }, who),
    post('replication/secrets/pull', {}, who),
    post('replication/secrets/push', { rows: [{ newDocumentState: { _id: 's' } }] }, who),
    ...['collections/secrets/fields', 'replication/secrets/schema'].map((path) =>
      fetch(`${a.url}/api/v1/${path}`, { headers: who }),
    ),
  ];
  const statuses = async (who: Who) => new Set((await Promise.all(requests(who))).map(({ status }) => status));
  expect(await statuses(ann)).toEqual(new Set([403]));
  expect(await statuses(admin)).toEqual(new Set([200]));
});

it('the commands of an open server keep imported values, and reach private collections', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-open-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [COLLECTIONS, file] = [join(folder, 'collections.ts'), join(folder, 'secrets.jsonl')];
  const line = '{"_id":"s","createdAt":"1999-01-01T00:00:00.000Z"}\n';
  await Promise.all([writeFile(COLLECTIONS, definitions), writeFile(file, line)]);
  await using open = await openServer({ COLLECTIONS });

  expect((await startCommand('import', 'secrets', file, '--url', open.url).ended).code).toBe(0);
  expect((await startCommand('export', 'secrets', '--output', '-', '--url', open.url).ended).stdout).toBe(line);
  const { errors } = await open.ask('{ documents(collection: "secrets") { totalCount } }');
  expect(errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
});
