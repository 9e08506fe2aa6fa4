/** Sequences at one replica. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { valueAt } from '../../../replica/crdt/document.ts';
import { operator, person } from '../../access/rights.ts';
import type { Api } from '../../schema/api.ts';
import { openSite, outcome, remove, set, upsert } from './site.ts';

let api: Api;
beforeEach(async () => {
  api = await openSite();
  for (const team of ['red', 'blue']) await asAnn(upsert('teams', `_id: "${team}", owner: "ann"`));
});
afterEach(() => api[Symbol.asyncDispose]());

const asAnn = (fields: string) => outcome(api.as(person('ann')), fields);
const asAdmin = (fields: string) => outcome(api.as(operator), fields);
const ticket = (id: string, fields = 'team: "red"') => upsert('tickets', `_id: "${id}", ${fields}`);

function numbers(collection = 'tickets') {
  using view = api.replica.read();
  return Object.fromEntries([...view.all(collection)].map(({ id, state }) => [id, valueAt(state, ['number'])]));
}

it('numbers each value of per apart, and answers with the number', async () => {
  const teams = '[{ team: "red" }, { team: "blue" }, { team: "red" }]';
  const made = await api
    .as(person('ann'))
    .run(`mutation { upsertTickets(documents: ${teams}) { tickets { number } } }`);
  expect(made).toEqual({ upsertTickets: { tickets: [{ number: 1 }, { number: 1 }, { number: 2 }] } });
});

it('answers each of many writers at once with a number of its own, without a gap', async () => {
  const create = () => api.as(operator).run('mutation { upsertOrder(order: {}) { order { number } } }');
  const answers = await Promise.all(Array.from({ length: 30 }, create));
  const expected = Array.from({ length: 30 }, (_, place) => place + 1);
  expect(new Set(answers)).toEqual(new Set(expected.map((number) => ({ upsertOrder: { order: { number } } }))));
  expect(new Set(Object.values(numbers('orders')))).toEqual(new Set(expected));
});

it('uses no number for a refused write or a second upsert, and none again after a removal', async () => {
  const outcomes = [];
  for (const fields of [
    ticket('a'),
    ticket('a', 'team: "red", title: "again"'),
    ticket('x', 'team: "red", title: "refused"'),
    `one: ${ticket('y')} other: ${ticket('z', 'team: "foreign"')}`,
    ticket('b'),
    remove('tickets', 'b'),
    ticket('c'),
  ])
    outcomes.push(await asAnn(fields));
  expect(outcomes).toEqual(['ok', 'ok', 'REFUSED', 'FORBIDDEN', 'ok', 'ok', 'ok']);
  expect(numbers()).toEqual({ a: 1, c: 3 });
});

it('takes no number from a user', async () => {
  await asAnn(ticket('a', 'team: "red", number: 77'));
  await asAnn(set('tickets', 'a', 'number', 78));
  await asAnn(ticket('a', 'number: null'));
  expect(numbers()).toEqual({ a: 1 });
  expect(await asAnn('upsertTicket(ticket: { number: 5 }) { __typename }')).toBe('GRAPHQL_VALIDATION_FAILED');
});

it('keeps the numbers that the admin gives, unless they are taken, and continues after the highest', async () => {
  const given = (id: string, number: number) => ticket(id, `team: "red", number: ${number}`);
  expect(await asAdmin(`a: ${given('a', 40)} b: ${given('b', 7)} c: ${ticket('c')}`)).toBe('ok');
  expect(await asAdmin(given('d', 41))).toBe('NOT_UNIQUE');
  expect(await asAdmin(`d: ${ticket('d')} e: ${given('e', 42)}`)).toBe('NOT_UNIQUE');
  expect(await asAdmin(`a: ${given('a', 7)} b: ${given('b', 40)}`)).toBe('ok');
  await asAnn(ticket('f'));
  expect(numbers()).toEqual({ a: 7, b: 40, c: 41, f: 42 });
});

it('numbers a document when it moves to another per, or gets its first', async () => {
  await asAdmin(`a: ${ticket('a')} b: ${ticket('b', 'team: "blue"')} c: ${ticket('c', 'title: "none"')}`);
  expect(numbers()).toEqual({ a: 1, b: 1, c: undefined });
  await asAnn(set('tickets', 'a', 'team', 'blue'));
  await asAdmin(set('tickets', 'c', 'team', 'red'));
  expect(numbers()).toEqual({ a: 2, b: 1, c: 2 });
});

it('refuses a document once the numbers are used up', async () => {
  await asAdmin(upsert('orders', 'number: 2147483647'));
  expect(await asAdmin(upsert('orders', ''))).toBe('BAD_USER_INPUT');
});

it('filters and sorts by the number, in an index', async () => {
  await asAnn(['a', 'b', 'c'].map((id) => `${id}: ${ticket(id)}`).join(' '));
  const before = api.replica.counters.queriesByScan;
  const where = '{ teamId: { eq: "red" }, number: { gt: 1 } }';
  const found = await api
    .as(operator)
    .run(`{ tickets(where: ${where}, orderBy: [{ number: DESC }]) { nodes { _id } } }`);
  expect(found).toEqual({ tickets: { nodes: [{ _id: 'c' }, { _id: 'b' }] } });
  expect(api.replica.counters.queriesByScan).toBe(before);
});

it('names the fields of per if a required number cannot be given', async () => {
  const { errors } = await api.as(operator).answer('mutation { upsertInvoice(invoice: {}) { __typename } }');
  expect(errors?.[0]?.message).toContain('number is required: give year a value other than null');
});
