/**
 * The API without GraphQL, used as its OpenAPI document describes it: each request and each answer of these tests
 * fits the document.
 */
import { openapiV31 } from '@apidevtools/openapi-schemas';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { addRxPlugin, createRxDatabase } from 'rxdb';
import { disableWarnings, RxDBDevModePlugin } from 'rxdb/plugins/dev-mode';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { wrappedValidateAjvStorage } from 'rxdb/plugins/validate-ajv';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { eventReader } from '../servers/event-reader.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';

let server: EmbeddedServer;
let documents: Ajv2020;
beforeAll(async () => {
  server = await openServer({ JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, INTROSPECTION: 'admin' });
  documents = new Ajv2020({ strict: false, validateFormats: false });
  const response = await fetch(`${server.url}/api/v1/openapi.json`);
  documents.addSchema(JSON.parse(await response.text()), 'api');
});
afterAll(() => server?.[Symbol.asyncDispose]());

const fits = (name: string, json: unknown) => {
  documents.validate(`api#/components/schemas/${name}`, json);
  return documents.errors ?? [];
};

type Headers = Readonly<Record<string, string>>;

const names = {
  'store/write': 'Write',
  'store/find': 'Find',
  'replication/people/pull': 'Pull',
  'replication/people/push': 'Push',
  'replication/boats/push': 'Push',
};

async function post(path: keyof typeof names, body: object, headers: Headers = bearer(adminSecret)) {
  const response = await fetch(`${server.url}/api/v1/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });
  const answer = JSON.parse(await response.text());
  const name = names[path];
  expect(fits(response.ok ? `${name}Answer` : 'Errors', answer)).toEqual([]);
  if (response.ok) expect(fits(`${name}Request`, body)).toEqual([]);
  return { status: response.status, answer, token: response.headers.get('causality-token') ?? '' };
}

const faultOf = ({ status, answer }: Awaited<ReturnType<typeof post>>) => {
  const [{ message, extensions }] = answer.errors;
  return [status, extensions.code, extensions.argument, message];
};

describe('the API without GraphQL', () => {
  it('has a valid OpenAPI document', async () => {
    const response = await fetch(`${server.url}/api/v1/openapi.json`);
    // Ajv takes a dynamic reference for one to the schema that contains it.
    const openapi = JSON.parse(
      JSON.stringify(openapiV31).replaceAll('"$dynamicRef":"#meta"', '"$ref":"#/$defs/schema"'),
    );
    documents.validate(openapi, JSON.parse(await response.text()));
    expect(documents.errors).toBeNull();
  });

  it('writes all commands in one transaction, or none', async () => {
    const written = await post('store/write', {
      commands: [
        { method: 'upsert', collection: 'boats', id: 'a', value: { name: 'Anna', crew: { max: 4 } } },
        { method: 'upsert', collection: 'boats', value: { _id: 'b', name: 'Berta' } },
        {
          method: 'update',
          collection: 'boats',
          id: 'a',
          value: [
            { method: 'increment', path: 'trips', value: 2 },
            { method: 'set', path: 'crew.now', value: 1 },
            { method: 'remove', path: 'crew.max' },
          ],
        },
        { method: 'remove', collection: 'boats', id: 'none' },
      ],
    });
    expect(written.answer).toEqual({ ids: ['a', 'b', 'a', null] });
    const refused = await post('store/write', {
      commands: [
        { method: 'remove', collection: 'boats', id: 'b' },
        { method: 'update', collection: 'boats', id: 'c', value: [{ method: 'set', path: 'name', value: 'Carla' }] },
      ],
    });
    const missing = 'commands.1: no document "c" in collection "boats": upsert it first';
    expect(faultOf(refused)).toEqual([400, 'DOCUMENT_NOT_FOUND', undefined, missing]);
    const found = await post('store/find', { collection: 'boats' });
    expect(found.answer).toEqual({
      documents: [
        { _id: 'a', name: 'Anna', crew: { now: 1 }, trips: 2 },
        { _id: 'b', name: 'Berta' },
      ],
      next: null,
    });
  });

  it('finds documents by filter and order, page by page, as of a token', async () => {
    const commands = [1, 2, 3].map((size) => ({
      method: 'upsert',
      collection: 'sails',
      id: `${size}`,
      value: { size },
    }));
    const { token } = await post('store/write', { commands });
    const page = {
      collection: 'sails',
      where: { path: 'size', gte: 2 },
      orderBy: [{ path: 'size', direction: 'DESC' }],
    };
    const headers = { ...bearer(adminSecret), 'causality-token': token };
    const first = await post('store/find', { ...page, first: 1 }, headers);
    expect(first.answer.documents).toEqual([{ _id: '3', size: 3 }]);
    const second = await post('store/find', { ...page, first: 1, after: first.answer.next }, headers);
    expect(second.answer).toEqual({ documents: [{ _id: '2', size: 2 }], next: null });
    expect((await post('store/find', { ...page, offset: 1 }, headers)).answer).toEqual(second.answer);
  });

  it('counts a write once for each Idempotency-Key', async () => {
    const value = [{ method: 'increment', path: 'visits', value: 1 }];
    await post('store/write', { commands: [{ method: 'upsert', collection: 'ports', id: 'a', value: {} }] });
    const commands = [{ method: 'update', collection: 'ports', id: 'a', value }];
    const headers = { ...bearer(adminSecret), 'idempotency-key': 'once' };
    const answers = [
      await post('store/write', { commands }, headers),
      await post('store/write', { commands }, headers),
    ];
    expect(answers.map(({ answer }) => answer)).toEqual([
      { ids: ['a'] },
      { ids: ['a'], extensions: { idempotency: { replayed: true } } },
    ]);
    expect((await post('store/find', { collection: 'ports' })).answer.documents).toEqual([{ _id: 'a', visits: 1 }]);
    const other = await post('store/write', { commands: [...commands, ...commands] }, headers);
    expect(faultOf(other).slice(0, 2)).toEqual([422, 'IDEMPOTENCY_MISMATCH']);
  });

  it('follows the rules of the collections', async () => {
    const headers = bearer(await tokenOf({ sub: 'ada' }));
    const mine = { method: 'upsert', collection: 'cars', id: 'mine', value: { owner: 'ada' } };
    const yours = { method: 'upsert', collection: 'cars', id: 'yours', value: { owner: 'bob' } };
    expect((await post('store/write', { commands: [mine] }, headers)).status).toBe(200);
    expect((await post('store/write', { commands: [yours] })).status).toBe(200);
    const refused = await post('store/write', { commands: [mine, yours] }, headers);
    expect(faultOf(refused).slice(0, 2)).toEqual([403, 'FORBIDDEN']);
    const found = await post('store/find', { collection: 'cars' }, headers);
    expect(found.answer.documents).toEqual([{ _id: 'mine', owner: 'ada' }]);
    expect((await post('store/find', { collection: 'cars' }, bearer('wrong'))).status).toBe(401);
  });

  it.each([
    [{ commands: [] }, 'commands'],
    [{ commands: [{ method: 'burn', collection: 'boats', id: 'a' }] }, 'commands.0.method'],
    [{ commands: [{ method: 'remove', collection: 'boats' }] }, 'commands.0.id'],
    [{ commands: [{ method: 'upsert', collection: 'boats', value: ['a'] }] }, 'commands.0.value'],
    [{ commands: [{ method: 'upsert', collection: 'boats', id: 'a', value: { _id: 'b' } }] }, 'commands.0.value._id'],
    [{ commands: [{ method: 'upsert', collection: 'people', id: 'a', value: { age: 'x' } }] }, 'commands.0.value.age'],
    [{ commands: [{ method: 'upsert', collection: '__x', value: {} }] }, 'commands.0.collection'],
    [
      { commands: [{ method: 'update', collection: 'boats', id: 'a', value: [{ method: 'set', path: 'a' }] }] },
      'commands.0.value.0.value',
    ],
    [
      { commands: [{ method: 'update', collection: 'boats', id: 'a', value: [{ method: 'remove', path: 'a..b' }] }] },
      'commands.0.value.0.path',
    ],
  ])('refuses %j, and names what is wrong', async (body, argument) => {
    const [status, code, named, message] = faultOf(await post('store/write', body));
    expect([status, code, named]).toEqual([400, 'BAD_USER_INPUT', argument]);
    expect(message).toContain(`${argument}: `);
  });

  it('refuses other methods, paths and media types', async () => {
    const statusOf = async (path: string, init: RequestInit) => {
      const response = await fetch(`${server.url}${path}`, {
        ...init,
        headers: { ...bearer(adminSecret), ...init.headers },
      });
      return [response.status, fits('Errors', JSON.parse(await response.text())).length];
    };
    expect(await statusOf('/api/v1/store/find', {})).toEqual([405, 0]);
    expect(await statusOf('/api/v1/store/burn', { method: 'POST' })).toEqual([404, 0]);
    expect(await statusOf('/api/v1/store/find', { method: 'POST', body: '{}' })).toEqual([415, 0]);
    const headers = { 'content-type': 'application/json' };
    expect(await statusOf('/api/v1/store/find', { method: 'POST', headers, body: '{' })).toEqual([400, 0]);
  });
});

describe('the replication endpoint', () => {
  const pull = async (body: object) => (await post('replication/people/pull', body)).answer;
  const push = (rows: readonly object[], headers?: Headers) => post('replication/people/push', { rows }, headers);
  const states = async () => (await pull({})).documents;

  it('gives pages from a checkpoint on, filtered, with what is removed', async () => {
    const rows = ['a', 'b', 'c'].map((_id) => ({ newDocumentState: { _id, name: _id, age: 7 } }));
    expect((await push(rows)).answer).toEqual({ conflicts: [] });
    const where = { path: 'age', eq: 7 };
    const first = await pull({ where, limit: 2 });
    expect([first.documents.length, first.initial, first.hasMore]).toEqual([2, true, true]);
    const second = await pull({ where, checkpoint: first.checkpoint });
    expect(second).toMatchObject({ documents: [{ _id: 'c', name: 'c', age: 7, _deleted: false }], hasMore: false });
    await push([
      { assumedMasterState: { _id: 'a', age: 7 }, newDocumentState: { _id: 'a', _deleted: true } },
      { assumedMasterState: { _id: 'b', age: 7 }, newDocumentState: { _id: 'b', age: 8 } },
    ]);
    const { documents, initial } = await pull({ where, checkpoint: second.checkpoint });
    const gone = [
      { _id: 'a', _deleted: true },
      { _id: 'b', _deleted: true },
    ];
    expect([initial, documents]).toEqual([false, gone]);
  });

  it('writes only what differs between two states, and a counter by the difference', async () => {
    const state = { _id: 'd', name: 'Dora', age: 1, ownedCars: 1, friends: { a: 1 }, address: { city: 'Rome' } };
    await push([{ newDocumentState: state }]);
    const others = { name: 'Dorothea', ownedCars: 4, friends: { a: 1, b: 2 } };
    await push([{ assumedMasterState: state, newDocumentState: { ...state, ...others } }]);
    const { age: _, ...mine } = { ...state, ownedCars: 3, friends: { c: 3 }, address: { city: 'Rome', street: 'Via' } };
    await push([{ assumedMasterState: state, newDocumentState: mine }]);
    expect(await states()).toContainEqual({
      _id: 'd',
      _deleted: false,
      name: 'Dorothea',
      ownedCars: 6,
      friends: { b: 2, c: 3 },
      address: { city: 'Rome', street: 'Via' },
    });
  });

  it('keeps the keys that an edit leaves alone in an object that is stored whole', async () => {
    const rig = { mast: 'oak', sails: { main: 1, jib: 1 } };
    const state = { _id: 'whole', parts: { rig } };
    await post('replication/boats/push', { rows: [{ newDocumentState: state }] });
    const storeWhole = `mutation ($rig: JSON) { update(collection: "boats", id: "whole",
      operations: [{ set: { path: "parts.rig", value: $rig, as: REGISTER } }]) { __typename } }`;
    expect((await server.ask(storeWhole, { rig }, bearer(adminSecret))).errors).toEqual([]);
    const edited = { _id: 'whole', parts: { rig: { ...rig, sails: { main: 2, jib: 1 } } } };

    await post('replication/boats/push', { rows: [{ assumedMasterState: state, newDocumentState: edited }] });

    const found = await post('store/find', { collection: 'boats', where: { path: '_id', eq: 'whole' } });
    expect(found.answer.documents).toEqual([edited]);
  });

  it('counts a push once for each key, and says so even if its documents are gone', async () => {
    const headers = { ...bearer(adminSecret), 'idempotency-key': 'a push' };
    // More than the server keeps the results of.
    const rows = Array.from('efghijklmnopqrstuvw', (_id) => ({ newDocumentState: { _id, ownedCars: 1 } }));
    await push(rows, headers);
    await push(rows, headers);
    expect(await states()).toContainEqual({ _id: 'e', _deleted: false, ownedCars: 1 });
    await push([{ assumedMasterState: { _id: 'e' }, newDocumentState: { _id: 'e', _deleted: true } }]);
    const replayed = { conflicts: [], extensions: { idempotency: { replayed: true } } };
    expect((await push(rows, headers)).answer).toEqual(replayed);
  });

  it('does not bring back removed documents, and names the row that it refuses', async () => {
    const rows = [
      { newDocumentState: { _id: 'new' } },
      { assumedMasterState: { _id: 'none', age: 1 }, newDocumentState: { _id: 'none', age: 2 } },
    ];
    expect(faultOf(await push(rows)).slice(0, 3)).toEqual([400, 'DOCUMENT_NOT_FOUND', 'rows.1']);
    expect(await states()).not.toContainEqual(expect.objectContaining({ _id: 'new' }));
  });

  it('takes the names of counters that no definition has', async () => {
    const rows = [{ newDocumentState: { _id: 'g', trips: { made: 2 } } }];
    await post('replication/boats/push', { rows, counters: ['trips.made'] });
    await post('replication/boats/push', { rows, counters: ['trips.made'] });
    const { answer } = await post('store/find', { collection: 'boats', where: { path: '_id', eq: 'g' } });
    expect(answer.documents).toEqual([{ _id: 'g', trips: { made: 4 } }]);
  });

  it('streams an event for each change of the filtered documents', async () => {
    const where = encodeURIComponent(JSON.stringify({ path: 'age', eq: 70 }));
    const url = `${server.url}/api/v1/replication/people/stream?where=${where}`;
    const response = await fetch(url, { headers: bearer(adminSecret) });
    await using events = eventReader(response.body);
    const next = () => events.next('data: {"data":{"documents"');
    expect(await next()).toContain('token');
    await push([{ newDocumentState: { _id: 'old', age: 70 } }]);
    expect(await next()).toContain('token');
  });

  it('has schemas that RxDB accepts in its strictest mode, for the admin', async () => {
    const url = `${server.url}/api/v1/replication`;
    expect((await fetch(`${url}/people/schema`)).status).toBe(403);
    disableWarnings();
    addRxPlugin(RxDBDevModePlugin);
    const storage = wrappedValidateAjvStorage({ storage: getRxStorageMemory() });
    const database = await createRxDatabase({ name: 'schemas', storage });
    for (const name of ['people', 'cars', 'countries', 'boats']) {
      const response = await fetch(`${url}/${name}/schema`, { headers: bearer(adminSecret) });
      await database.addCollections({ [name]: { schema: JSON.parse(await response.text()) } });
    }
    const { people } = database.collections;
    await people?.insert({ _id: 'a', name: null, ownedCars: 1, address: { city: 'Rome' }, friends: { b: 1 } });
    await expect(people?.insert({ _id: 'b', ownedCars: 'one' })).rejects.toThrow('VD2');
    await database.close();
  });
});
