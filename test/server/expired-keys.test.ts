/** Retries that come after their idempotency keys have expired. Only the clock is made up. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { outliveKeys } from '../servers/expired-keys.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';

let server: EmbeddedServer;

beforeAll(async () => {
  server = await openServer({});
});
afterAll(async () => {
  vi.restoreAllMocks();
  await server[Symbol.asyncDispose]();
});

async function post(path: string, json: object, headers: Readonly<Record<string, string>> = {}) {
  const init = { method: 'POST', headers: { 'content-type': 'application/json', ...headers } };
  const response = await fetch(`${server.url}${path}`, { ...init, body: JSON.stringify(json) });
  return { status: response.status, ...JSON.parse(await response.text()) };
}

const stamp = async (): Promise<string> =>
  (await post('/graphql', { query: '{ viewer { idempotencyStamp } }' })).data.viewer.idempotencyStamp;

const visit = (id: string, key: string, since: string) => {
  const rows = [{ assumedMasterState: null, newDocumentState: { _id: id, visits: 1 } }];
  const headers = { 'idempotency-key': key, 'idempotency-since': since };
  return post('/api/v1/replication/places/push', { rows, counters: ['visits'] }, headers);
};

const visits = async (id: string): Promise<unknown> =>
  (await post('/api/v1/store/find', { collection: 'places', where: { path: '_id', eq: id } })).documents[0]?.visits;

const query = 'mutation { upsert(collection: "places", document: { _id: "rome" }) { document { _id } } }';

describe('a write with a stamp', () => {
  it('is replayed while its key is kept, and refused afterwards; one that only waited is applied', async () => {
    const early = await stamp();
    await visit('oslo', 'lost answer', early);
    expect((await visit('oslo', 'lost answer', early)).extensions).toEqual({ idempotency: { replayed: true } });

    await outliveKeys(server.url, {}, (ahead) => {
      const { now } = Date;
      vi.spyOn(Date, 'now').mockImplementation(() => now() + ahead);
    });

    const expired = { status: 422, errors: [{ extensions: { code: 'IDEMPOTENCY_EXPIRED', retry: 'never' } }] };
    expect(await visit('oslo', 'lost answer', early)).toMatchObject(expired);
    const extensions = { idempotencyKey: 'in the body', idempotencySince: early };
    expect(await post('/graphql', { query, extensions })).toMatchObject(expired);
    expect(await visit('bern', 'waited', await stamp())).toMatchObject({ status: 200 });
    expect([await visits('oslo'), await visits('bern')]).toEqual([1, 1]);
  });

  it('is refused if the stamp is none, or has no key', async () => {
    const argumentOf = async (extensions: object) =>
      (await post('/graphql', { query, extensions })).errors[0].extensions.argument;
    expect(await argumentOf({ idempotencyKey: 'k', idempotencySince: 'today' })).toBe('extensions.idempotencySince');
    expect(await argumentOf({ idempotencySince: await stamp() })).toBe('Idempotency-Key');
  });
});
