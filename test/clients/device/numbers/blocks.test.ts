/** What the server lets a client do with reserved numbers, whatever that client sends. */
import { expect, it } from 'vitest';
import { reserveLimits } from '../../../../common/limits/unique-values.ts';
import { reserveDocument } from '../../../../common/sync-documents.ts';
import { checkDefinitions } from '../../../../definitions/check.ts';
import { collection, defineCollections, role, sequence, signedIn, string } from '../../../../definitions/language.ts';
import { createTestSite, type TestUser } from '../../../../testing/testing.ts';
import { World } from '../../../world/world.ts';
import { forum, memberToken, numberedBody, numbersAt, settings } from './forum.ts';

const member = { roles: ['member'] };
const days = (milliseconds: number) => milliseconds / 86_400_000;

async function reserve(user: Pick<TestUser, 'execute'>, holder: string, sequence = 'topics number') {
  const { data, errors } = await user.execute(reserveDocument, { sequence, holder });
  return errors?.[0]?.extensions?.code ?? data?._reserveNumbers;
}

async function outcomeOf(response: Response) {
  const { data, errors } = JSON.parse(await response.text());
  return errors?.[0]?.extensions?.code ?? data.upsertTopic.topic.number;
}

const posting = (body: string, headers = {}) => ({
  method: 'POST',
  headers: { 'content-type': 'application/json', ...headers },
  body,
});

const use = async (user: Pick<TestUser, 'fetch'>, holder: string, id: string, number: number) =>
  await outcomeOf(await user.fetch('/graphql', posting(numberedBody(holder, id, number))));

it('gives each device other numbers, and the same ones however often it asks', async () => {
  await using site = await createTestSite({ collections: forum(2) });
  const ann = site.user('ann', member);

  expect(await reserve(ann, 'phone')).toEqual([1, 2]);
  expect(await reserve(ann, 'laptop')).toEqual([3, 4]);
  expect(await reserve(site.user('bob', member), 'phone')).toEqual([5, 6]);
  expect(await reserve(ann, 'phone')).toEqual([1, 2]);
  expect(await use(ann, 'phone', 'a', 2)).toBe(2);
  expect(await reserve(ann, 'phone')).toEqual([1, 7]);
});

it('accepts a number only from the block of its user and device, and only once', async () => {
  await using site = await createTestSite({ collections: forum(2) });
  const ann = site.user('ann', member);
  const bob = site.user('bob', member);
  await reserve(ann, 'phone');
  await reserve(bob, 'phone');
  expect(await use(ann, 'phone', 'a', 1)).toBe(1);
  await ann.execute('mutation { removeTopic(id: "a") { ids } }');

  const refusals = [
    await use(ann, 'phone', 'a', 1),
    await use(ann, 'phone', 'b', 1),
    await use(ann, 'phone', 'b', 3),
    await use(ann, 'phone', 'b', 2 ** 31 - 1),
    await use(ann, 'laptop', 'b', 2),
    await use(bob, 'phone', 'b', 2),
  ];

  expect(refusals).toEqual(Array(6).fill('NUMBER_NOT_RESERVED'));
  expect(await reserve(ann, 'phone')).toEqual([2, 5]);
});

it('a number that the admin has given to a document leaves its block', async () => {
  await using site = await createTestSite({ collections: forum(2) });
  const ann = site.user('ann', member);
  await reserve(ann, 'phone');

  await site.admin.execute('mutation { upsert(collection: "topics", document: { number: 1 }) { __typename } }');

  expect(await use(ann, 'phone', 'a', 1)).toBe('NUMBER_NOT_RESERVED');
  expect(await reserve(ann, 'phone')).toEqual([2, 3]);
});

it('a replica that lacks the block does not refuse its numbers', async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: forum(2), settings, replicas: 2 });
  const headers = { authorization: `Bearer ${await memberToken('ann')}` };
  const send = async () =>
    await outcomeOf(await fetch(`${site.at(1).url}/graphql`, posting(numberedBody('phone', 'a', 1), headers)));
  site.at(1).cutFromRedis();
  await site.at(0).ask(reserveDocument, { sequence: 'topics number', holder: 'phone' }, headers);

  expect(await send()).toBe('STORE_UNAVAILABLE');

  site.at(1).healRedis();
  await world.settled();
  expect(await send()).toBe(1);
  expect(await numbersAt(site.at(1))).toEqual({ a: 1 });
});

it('only a signed-in user who may create reserves, and only in a sequence with reserve', async () => {
  await using site = await createTestSite({ collections: forum(2) });
  const guest = site.user('guest');

  expect(await reserve(site.anonymous, 'phone')).toBe('FORBIDDEN');
  expect(await reserve(guest, 'phone')).toBe('FORBIDDEN');
  expect(await reserve(site.user('ann', member), 'phone', 'topics score')).toBe('FORBIDDEN');
  await guest.device({ sync: [{ collection: 'topics' }] });
  expect(await reserve(site.user('ann', member), 'phone')).toEqual([1, 2]);
});

it('a user who may not read the number reserves none', async () => {
  const number = sequence({ reserve: 2, read: role('member') });
  const topics = collection('Topic', { number }, { access: { read: signedIn, create: signedIn } });
  await using site = await createTestSite({ collections: defineCollections({ topics }) });

  expect(await reserve(site.user('guest'), 'phone')).toBe('FORBIDDEN');
  expect(await reserve(site.user('ann', member), 'phone')).toEqual([1, 2]);
});

it('a user has a bounded number of blocks, and a new device inherits one that has been idle for long', async () => {
  await using site = await createTestSite({ collections: forum(1) });
  const ann = site.user('ann', member);
  for (let count = 1; count <= reserveLimits.blocksPerUser; count += 1)
    expect(await reserve(ann, `device ${count}`)).toEqual([count]);

  await site.clock.advance({ days: days(reserveLimits.keptMilliseconds) });
  expect(await reserve(ann, 'device 1')).toEqual([1]);
  expect(await reserve(ann, 'new')).toEqual([]);
  await site.clock.advance({ days: days(reserveLimits.renewalMilliseconds) + 1 });

  expect(await reserve(ann, 'new')).toEqual([2]);
  expect(await use(ann, 'device 2', 'a', 2)).toBe('NUMBER_NOT_RESERVED');
  expect(await use(ann, 'device 1', 'a', 1)).toBe(1);
});

it('fills and spends the largest block', async () => {
  await using site = await createTestSite({ collections: forum(reserveLimits.blockNumbers) });
  const device = await site.user('ann', member).device({ sync: [{ collection: 'topics' }] });
  await site.admin.execute('mutation { createTopic(topic: { title: "online" }) { __typename } }');
  const documents = Array.from({ length: reserveLimits.operationNumbers + 1 }, () => ({ title: 'many' }));

  await device.execute('mutation ($documents: [TopicInput!]!) { upsertTopics(documents: $documents) { __typename } }', {
    documents,
  });

  await device.synced();
  const { data } = await site.admin.execute(
    '{ topics(where: { number: { gt: 999 } }, orderBy: { number: ASC }) { nodes { title number } } }',
  );
  expect(Object(data).topics.nodes).toEqual([
    { title: 'many', number: 1_000 },
    { title: 'online', number: 1_001 },
    { title: 'many', number: 1_002 },
  ]);
});

const row = { sequence: 'topics number', id: 'a', number: 1 };

it.each([
  { holder: 'phone', rows: [row, { ...row, id: 'b' }] },
  { holder: 'phone', rows: [{ ...row, number: 1.5 }] },
  { holder: 'phone', rows: [{ ...row, number: 2 ** 31 }] },
  { holder: 'phone', rows: 'all' },
  { holder: '', rows: [row] },
  null,
])('names the faulty part of extensions.device.numbers: %j', async (numbers) => {
  await using site = await createTestSite({ collections: forum(2) });
  const body = JSON.stringify({ query: 'mutation { __typename }', extensions: { device: { seed: 's', numbers } } });

  const response = await site.user('ann', member).fetch('/graphql', posting(body));

  expect(JSON.parse(await response.text()).errors).toMatchObject([
    { message: expect.stringContaining('extensions.device.numbers.'), extensions: { code: 'BAD_USER_INPUT' } },
  ]);
});

it.each([
  [{ reserve: 0 }, 'its reserve must be a whole number from 1 to 1000'],
  [{ reserve: 1.5 }, 'its reserve must be a whole number from 1 to 1000'],
  [{ reserve: reserveLimits.blockNumbers + 1 }, 'its reserve must be a whole number from 1 to 1000'],
  [{ reserve: 5, per: 'team' }, 'it cannot have both per and reserve'],
])('refuses the definition sequence(%j)', (options, problem) => {
  const tickets = collection('Ticket', { team: string(), number: sequence(options) });

  expect(() => checkDefinitions(defineCollections({ tickets }))).toThrow(problem);
});
