/** `ifUnchangedSince` at one replica. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { operator, person } from '../../access/rights.ts';
import type { Api } from '../../schema/api.ts';
import { openSite, outcome, remove, set, upsert } from './site.ts';

let api: Api;
beforeEach(async () => {
  api = await openSite();
  await asAdmin(upsert('users', '_id: "ann", owner: "ann", name: "Ann", profile: { bio: "b" }'));
});
afterEach(() => api[Symbol.asyncDispose]());

const asAdmin = (fields: string) => outcome(api.as(operator), fields);
const since = (token: string, fields: string, who = 'ann') =>
  outcome(api.as(person(who)), fields.replaceAll('$token', JSON.stringify(token)));

const typedUpdate = 'updateUser(id: "ann", set: { name: "A" }, ifUnchangedSince: $token) { __typename }';

describe.each([
  typedUpdate,
  'removeUser(id: "ann", ifUnchangedSince: $token) { ids }',
  'update(collection: "users", id: "ann", operations: [{ remove: { path: "name" } }], ifUnchangedSince: $token) { __typename }',
  'remove(collection: "users", id: "ann", ifUnchangedSince: $token) { ids }',
  'rename(to: "A", since: $token)',
  'leave(since: $token)',
])('%s', (fields) => {
  it('fails after a write to the document, and passes after writes to others', async () => {
    const old = api.replica.token;
    await asAdmin('updateUser(id: "ann", remove: [profile]) { __typename }');
    const token = api.replica.token;
    await asAdmin(upsert('users', '_id: "bob"'));
    expect([await since(old, fields), await since(token, fields)]).toEqual(['PRECONDITION_FAILED', 'ok']);
  });
});

it('lets exactly one of many writers with one token pass', async () => {
  const { token } = api.replica;
  const outcomes = await Promise.all(Array.from({ length: 8 }, () => since(token, typedUpdate)));
  expect(outcomes.sort()).toEqual([...Array(7).fill('PRECONDITION_FAILED'), 'ok']);
});

it('does not count the writes of its own transaction', async () => {
  expect(await since(api.replica.token, `one: ${typedUpdate} other: ${typedUpdate}`)).toBe('ok');
});

it('fails for a document that was removed and created again', async () => {
  const { token } = api.replica;
  await asAdmin(remove('users', 'ann'));
  expect(await since(token, typedUpdate)).toBe('DOCUMENT_NOT_FOUND');
  await asAdmin(upsert('users', '_id: "ann", owner: "ann"'));
  expect(await since(token, typedUpdate)).toBe('PRECONDITION_FAILED');
});

it('answers for a hidden document as for one that does not exist', async () => {
  const { token } = api.replica;
  await asAdmin(set('users', 'ann', 'name', 'Anna'));
  expect(await since(token, typedUpdate, 'eve')).toBe('DOCUMENT_NOT_FOUND');
  expect(await since(token, 'removeUser(id: "ann", ifUnchangedSince: $token) { ids }', 'eve')).toBe('ok');
});

it('refuses what is no token, and the token of another site', async () => {
  await using other = await openSite();
  expect(await since('yesterday', typedUpdate)).toBe('BAD_USER_INPUT');
  expect(await since(other.replica.token, typedUpdate)).toBe('TOKEN_UNREACHABLE');
});
