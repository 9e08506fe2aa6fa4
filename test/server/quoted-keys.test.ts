/** An Idempotency-Key as a quoted string, as the IETF's draft writes it. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { anonymous } from '../../access/principal.ts';
import { idempotencyKeyOf } from '../../server/operation/idempotency.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer();
});
afterAll(() => server[Symbol.asyncDispose]());

const query = 'mutation { upsert(collection: "notes", document: {}) { document { _id } } }';

async function added(key: string): Promise<unknown> {
  const { data, errors } = await server.ask(query, {}, { 'idempotency-key': key });
  expect(errors).toEqual([]);
  return data;
}

it.each([
  ['k1', '"k1"'],
  ['"k2"', 'k2'],
  ['"a \\"b\\" \\\\"', 'a "b" \\'],
  ['x'.repeat(128), `"${'x'.repeat(128)}"`],
])('is the same key as its text without quotes %#', async (first, second) => {
  const [one, other] = await Promise.all([added(first), added(second)]);
  expect([other, await added(first), await added(second)]).toEqual([one, one, one]);
  expect(await added(`${first.slice(1)}!`)).not.toEqual(one);
});

it('is stored under the hash that released versions store and look for', () => {
  const idempotencyKey = { text: '"k1"', place: 0 };
  expect(
    idempotencyKeyOf({ query, principal: anonymous, client: undefined, mayWrite: true, idempotencyKey })?.key,
  ).toBe('7215d12e6c962c55a35bea75442c5779');
});
