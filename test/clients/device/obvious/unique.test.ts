/** A row on the device answers for its unique values. */
import { beforeEach, describe, expect, it } from 'vitest';
import * as t from '../../../../definitions/language.ts';
import { openWorld, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { watch } from '../server-values/chat.ts';
import { addFirst, openForum, shown } from './forum.ts';

beforeEach(openWorld);

const list = '{ topics(orderBy: { rank: ASC }, first: 3) { nodes { title score } } }';
const topicAt = (n: number) => `{ topicAt(n: ${n}) { title } }`;
const bySlug = (slug: string) => `{ topics(where: { slug: { eq: "${slug}" } }) { totalCount nodes { title } } }`;

async function restartedWithList() {
  const forum = await openForum();
  const tab = forum.openTab();
  await tab.client.preload(list);
  return { ...forum, client: forum.restartOffline(tab) };
}

describe('after an offline restart with a list', () => {
  it('shared and generated queries find its rows by number and by slug', async () => {
    const { client } = await restartedWithList();

    expect(await shown(client, topicAt(2))).toBe('t2');
    expect(await shown(client, '{ isTaken(slug: "s3") }')).toBe('true');
    expect(await shown(client, bySlug('s1'))).toBe('1 t1');
  });

  it('a missing row proves nothing', async () => {
    const { client } = await restartedWithList();

    expect(await shown(client, topicAt(15))).toBe('NOT_SYNCED@topicAt');
    expect(await shown(client, '{ isTaken(slug: "free") }')).toBe('NOT_SYNCED@isTaken');
  });

  it('shared mutations show their effects, also after another restart, and arrive once', async () => {
    const { client, device, openTab, ask } = await restartedWithList();

    expect(await shown(client, 'mutation { upvote(n: 2) { score } }')).toBe('1');
    expect(await shown(client, 'mutation { drop(n: 1) }')).toBe('true');
    await client.close();
    const next = openTab().client;
    expect(await shown(next, list)).toBe('t2 1 t3 0 t4 0');

    device.goOnline();
    await settled();
    expect((await ask(list)).data).toEqual((await next.execute(list)).data);
    expect(await shown(next, list)).toBe('t2 1 t3 0 t4 0');
  });

  it('a watch follows a row that is renamed, removed or created offline', async () => {
    const { client } = await restartedWithList();
    const former = await watch(client, bySlug('s2'));
    const removed = await watch(client, topicAt(3));

    await client.execute('mutation { updateTopic(id: "t2", set: { slug: "other" }) { __typename } }');
    await client.execute('mutation { drop(n: 3) }');
    await client.execute(addFirst);

    expect(former.lines).toEqual(['1 t2', '0']);
    expect(removed.lines).toEqual(['t3', 'null']);
    expect(await shown(client, bySlug('other'))).toBe('1 t2');
    expect(await shown(client, bySlug('new'))).toBe('1 new');
  });
});

it('a screen that a list has answered stays live when its row leaves the list', async () => {
  const { openTab, admin, restartOffline } = await openForum();
  const tab = openTab();
  await tab.client.preload(list);
  const { lines } = await watch(tab.client, topicAt(2));

  await admin('mutation { updateTopic(id: "t2", set: { rank: 50, title: "moved" }) { __typename } }');
  await settled();

  expect(lines).toEqual(['t2', 'moved']);
  expect(await shown(restartOffline(tab), topicAt(2))).toBe('moved');
});

const collections = t.defineCollections({
  teams: t.collection('Team', { name: t.string({ unique: true }) }),
  people: t.collection(
    'Person',
    {
      isHeld: t.boolean(),
      team: t.reference('teams'),
      seat: t.int(),
      ticket: t.sequence({ per: 'team' }),
      code: t.string({ unique: true }),
      login: t.string({ unique: { ignoreCase: true } }),
      name: t.string({ unique: true, collation: 'de' }),
      born: t.dateTime({ unique: true }),
    },
    { unique: [['team', 'seat']] },
  ),
});

const people = [
  { _id: 'a', isHeld: true, team: 'x', seat: 1, code: 'a', login: 'Ann', name: 'Änn', born: '2000-01-01T00:00:00Z' },
  { _id: 'b', isHeld: true, team: 'x', seat: 2, code: 'b', login: 'Bob', name: null },
  { _id: 'c', isHeld: true, team: 'y', seat: 2, code: null },
  { _id: 'd', isHeld: false, team: 'y', seat: 1, code: 'A', name: 'änn' },
  { _id: 'e', isHeld: false, code: null },
];

it.each([
  ['code: { in: ["a", "b"] }', true],
  ['code: { eq: "a" }, seat: { eq: 9 }', true],
  ['or: [{ code: { eq: "a" } }, { login: { eq: "Bob" } }]', true],
  ['login: { eq: "ANN", mode: INSENSITIVE }', true],
  ['name: { eq: "Änn" }', true],
  ['born: { eq: "2000-01-01T01:00:00+01:00" }', true],
  ['teamId: { eq: "x" }, seat: { in: [1, 2] }', true],
  ['teamId: { eq: "x" }, ticket: { eq: 2 }', true],
  ['team: { is: { name: { eq: "X" } } }, seat: { eq: 1 }', true],
  ['code: { in: ["a", "A"] }', false],
  ['code: { eq: "a", mode: INSENSITIVE }', false],
  ['code: { eq: null }', false],
  ['code: { ne: "a" }', false],
  ['not: { code: { eq: "a" } }', false],
  ['or: [{ code: { eq: "a" } }, { seat: { eq: 1 } }]', false],
  ['seat: { eq: 1 }', false],
  ['ticket: { eq: 2 }', false],
  ['teamId: { in: ["x", "y"] }, seat: { in: [1, 2] }', false],
])('whether held rows answer { %s } is %s', async (where, isAnswered) => {
  const server = (await World.present.openSite({ collections })).at(0);
  const write = `mutation ($people: [PersonInput!]!) {
    upsertTeams(documents: [{ _id: "x", name: "X" }, { _id: "y", name: "Y" }]) { __typename }
    upsertPeople(documents: $people) { __typename }
  }`;
  expect((await server.ask(write, { people })).errors).toEqual([]);
  const sync = [
    { collection: 'people', where: { isHeld: { eq: true } } },
    { collection: 'teams', where: { _id: { eq: 'x' } } },
  ];
  const { client } = (await World.present.openDevice({ name: 'ann', server })).openTab({ sync });
  await client.synced();
  const query = `{ people(where: { ${where} }) { totalCount nodes { _id } } }`;

  const { data, extensions } = await client.execute(query);

  expect(data).toEqual((await server.ask(query)).data);
  expect(extensions.source).toBe(isAnswered ? 'device' : 'server');
});
