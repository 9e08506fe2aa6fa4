/** Users' writes to and around the stored values for which a defined collection has no definition. */
import { expect, it } from 'vitest';
import type { Sources } from '../../../definitions/document-types.ts';
import * as t from '../../../definitions/language.ts';
import { admin, type Site, user } from '../../server/sinks/site.ts';
import { clientOf } from '../../servers/tideline.ts';
import { declared, find, siteWithAda, staffWith, stored, write } from './staff.ts';

const set = (path: string, value: unknown) => [{ method: 'set', path, value }];

it.each([
  ['plan', 'upsert', { plan: 'pro' }],
  ['hash', 'upsert', { hash: 'secret 1' }],
  ['job.pay', 'upsert', { job: { pay: 'more' } }],
  ['phones.0.pin', 'upsert', { phones: [{ number: '1', pin: '0' }] }],
  ['offices.oslo.pin', 'update', set('offices.oslo', { pin: '0' })],
  ['plan', 'update', set('plan.level', 1)],
  // The stored value is a string, which a type mismatch would tell.
  ['hash', 'update', [{ method: 'increment', path: 'hash', value: 1 }]],
  ['hash', 'update', [{ method: 'remove', path: 'hash' }]],
  ['job.pay', 'update', [{ method: 'remove', path: 'job.pay' }]],
])('A40: a user cannot write %s by %s %j', async (field, method, value) => {
  const site = await siteWithAda();

  const { errors } = await write(site, method, value, await user('eve'));

  const message = expect.stringContaining(`${field} is not defined`);
  expect(errors).toMatchObject([{ message, extensions: { code: 'BAD_USER_INPUT' } }]);
  expect(await find(site, admin)).toEqual([stored]);
});

it('A40: a user cannot create a document with one, and a visitor learns no name from the refusal', async () => {
  const site = await siteWithAda();

  const ofUser = await write(site, 'upsert', { nane: 'Bo' }, await user('eve'), 'b');
  const ofVisitor = await write(site, 'upsert', { nane: 'Bo' }, {}, 'b');

  expect(ofUser.errors).toMatchObject([{ message: expect.stringContaining('did you mean name') }]);
  expect(ofVisitor.errors).toMatchObject([{ message: expect.not.stringContaining('name') }]);
  expect(await find(site, admin)).toEqual([stored]);
});

it("A40: a resolver's tools write one only as the admin", async () => {
  const save =
    (asAdmin: boolean) =>
    (_: unknown, { input }: { input: object }, context: t.ServerContext<Sources>) =>
      (asAdmin ? context.asAdmin() : context).transaction(({ upsert }) => upsert('staff', input)._id);
  const site = await siteWithAda(
    staffWith({
      typeDefs: 'extend type Mutation { save(input: JSON!): ID, force(input: JSON!): ID }',
      serverResolvers: { Mutation: { save: save(false), force: save(true) } },
    }),
  );
  const { ask } = clientOf(site.url);
  const eve = await user('eve');

  const refused = await ask('mutation { save(input: { _id: "a", plan: "pro" }) }', {}, eve);
  await site.run('mutation { force(input: { _id: "a", plan: "free" }) }', eve);

  expect(refused.errors).toMatchObject([{ message: expect.stringContaining('plan is not defined') }]);
  expect(await find(site, admin)).toEqual([{ ...stored, plan: 'free' }]);
});

const [first, second] = stored.phones;

it.each([
  ['a map', 'update', set('job', { title: 'Chef', shifts: 1 }), { job: { title: 'Chef', shifts: 1, pay: 'secret 2' } }],
  ['a map by an empty one', 'update', set('job', {}), { job: { pay: 'secret 2' } }],
  [
    'a map of maps',
    'update',
    set('offices', { rome: { number: '4' }, oslo: {} }),
    { offices: { rome: { number: '4', pin: 'secret 4' }, oslo: {} } },
  ],
  ['a list', 'update', set('phones', declared.phones.toReversed()), { phones: [second, first] }],
  ['a list', 'upsert', { phones: [{ number: '1' }, { number: '1' }] }, { phones: [first, { number: '1' }] }],
  ['the whole document as it was read', 'upsert', { ...declared, _id: undefined }, {}],
])('A40: a user who replaces %s by %s keeps what they do not see', async (_, method, value, changed) => {
  const site = await siteWithAda();

  expect(await write(site, method, value, await user('eve'))).toEqual({ ids: ['a'] });

  expect(await find(site, admin)).toEqual([{ ...stored, ...changed }]);
});

it('A40: so does one who replaces an object that is stored whole', async () => {
  const site = await siteWithAda();
  const operation = '{ set: { path: "offices.rome", value: { number: "3", pin: "secret" }, as: REGISTER } }';
  await site.run(`mutation { update(collection: "staff", id: "a", operations: [${operation}]) { __typename } }`);

  await write(site, 'upsert', { offices: { rome: { number: '4' } } }, await user('eve'));

  expect(await find(site, admin)).toEqual([{ ...stored, offices: { rome: { number: '4', pin: 'secret' } } }]);
});

async function undoLast(site: Site, headers: typeof admin): Promise<void> {
  const [last] = site.replica.versions.ofDocument({ collection: 'staff', id: 'a' });
  await site.run(`mutation { undo(transaction: "${last?.transaction}") { __typename } }`, headers);
}

it.each([
  'updateEmployee(id: "a", set: { job: { title: "Chef" }, phones: [{ number: "1" }] })',
  'updateEmployee(id: "a", remove: [job, phones, offices])',
  'removeEmployee(id: "a")',
])("A40: a user's undo of %s restores them, still hidden", async (mutation) => {
  const site = await siteWithAda();
  const eve = await user('eve');
  await site.run(`mutation { ${mutation} { __typename } }`, eve);

  await undoLast(site, eve);

  expect(await find(site, admin)).toEqual([stored]);
  expect(await find(site, eve)).toEqual([declared]);
});

it("a user's write under a former name arrives, and migrates what the user does not see", async () => {
  const migrate = ({ hash, hasHash }: Record<string, unknown>) => (hash && !hasHash ? { hasHash: true } : undefined);
  const fields = { desk: t.int({ was: 'table' }), hasHash: t.boolean() };
  const site = await siteWithAda(staffWith({}, { migrate }, fields));
  const eve = await user('eve');

  await write(site, 'upsert', { table: 1 }, eve);
  await write(site, 'update', set('desk', 2), eve);

  expect(await find(site, eve)).toEqual([{ ...declared, table: 2, hasHash: true }]);
});
