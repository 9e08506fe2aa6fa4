/** Scopes with `$each`, from the server to the stored copy. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import type { KeyedScope } from '../../../../clients/client/rows/scopes.ts';
import type { LoadedScope } from '../../../../clients/device/engine-types.ts';
import {
  claim,
  collection,
  defineCollections,
  int,
  reference,
  role,
  setOf,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import * as observers from '../../../../replica/query/indexes/read-observer.ts';
import { conditionOf, splitEach } from '../../../../resolvers/sync/each.ts';
import type { SyncRow } from '../../../../resolvers/sync/rows.ts';
import { seed as firstSeed, scaled } from '../../../seed.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { sizesOf } from '../../../simulation/sizes.ts';
import type { Deployment } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { ranks } from './workspaces.ts';

const member = { members: { some: { user: { eq: claim('sub') } } } };

const definitions = ({ leastRank = 0, isIndexed = false } = {}) =>
  defineCollections({
    chats: collection('Chat', { name: string() }, { access: { read: signedIn(member) } }),
    members: collection('Member', { chat: reference('chats', { reverse: 'members' }), user: string({ index: true }) }),
    messages: collection(
      'Message',
      {
        chat: reference('chats'),
        links: setOf(reference('chats')),
        rank: int(),
        score: int({ read: signedIn({ chat: { is: { name: { eq: 'open' } } } }) }),
        cost: int({ read: role('manager') }),
      },
      {
        access: { read: signedIn({ chat: { is: member }, rank: { gte: leastRank } }) },
        indexes: isIndexed ? [['chat', 'rank']] : [],
      },
    ),
  });

const ids = (prefix: string, count: number) => ranks(0, count).map((rank) => `${prefix}${rank}`);
const ofChats = (count: number) => ({ $each: { path: ['chatId', 'eq'], values: ids('c', count) } });
const all = (where: LoadedScope['where']): LoadedScope => ({ collection: 'messages', where });
const latest = (where: LoadedScope['where'], first = 2) => ({ ...all(where), orderBy: [{ rank: 'DESC' }], first });

const rowType = z.object({ _id: z.string(), rank: z.number(), score: z.number().nullable().default(null) });
const pageType = z.object({ messages: z.object({ edges: z.array(z.object({ cursor: z.string(), node: rowType })) }) });
const page = `query ($where: MessageFilter, $orderBy: [MessageOrder!]) {
  messages(where: $where, orderBy: $orderBy, first: 1000) { edges { cursor node { _id rank score } } } }`;

async function openChats(world: World, chats: number, messages: number, deployment: Deployment = {}) {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections: definitions(), settings, replicas: 2, ...deployment });
  const many =
    'mutation ($name: String!, $all: [JSON!]!) { upsertMany(collection: $name, documents: $all) { __typename } }';
  const upsert = (name: string, ...all: object[]) => asAdmin(site.at(0), many, { name, all });
  await upsert('chats', ...ids('c', chats).map((_id) => ({ _id, name: 'open' })));
  await upsert('members', ...ids('c', chats).map((_id) => ({ _id, chat: _id, user: 'ann' })));
  await upsert('messages', ...ids('m', messages).map((_id, rank) => ({ _id, rank, chat: `c${rank % chats}` })));
  const token = await tokenOf({ sub: 'ann' });
  const device = await world.openDevice({ name: 'ann', token, server: world.openProxy(site.replicas) });

  async function atServer({ where, orderBy, first = 1_000 }: LoadedScope) {
    const { each, rest } = splitEach(where);
    const rows = new Map<string, object>();
    const edges: Record<number, string> = {};
    for (const [place, value] of each?.values.entries() ?? []) {
      const variables = { where: { ...rest, ...conditionOf(each?.path ?? [], value) }, orderBy };
      const found = pageType.parse((await site.at(0).ask(page, variables, bearer(token))).data).messages.edges;
      for (const { node } of found.slice(0, first)) rows.set(node._id, node);
      if (found[first]) edges[place] = found[first].cursor;
    }
    return { rows, edges };
  }

  async function expectStored(count: number) {
    const entries = [...(await device.storage.read(''))];
    const state = entries.find(([key]) => key.endsWith('copy state'))?.[1] as { scopes: KeyedScope[] };
    expect(state.scopes).toHaveLength(count);
    for (const scope of state.scopes) {
      const chunks = entries.filter(([key]) => key.includes(`copy rows ${scope.key} `));
      const stored = chunks.flatMap(([, text]): SyncRow[] => JSON.parse(String(text)));
      const rows = new Map(stored.map(({ value }) => [value._id, rowType.parse(value)]));
      expect({ rows, edges: scope.edges ?? {} }, JSON.stringify(scope.where)).toEqual(await atServer(scope));
    }
    expect(world.errors).toEqual([]);
  }

  const openTab = (...sync: object[]) => device.openTab({ sync } as Partial<ClientOptions>);
  return { site, device, upsert, openTab, expectStored };
}

const linked = { $each: { path: ['links', 'contains'], values: ids('c', 3) } };
const scopes = [
  latest(ofChats(4)),
  latest(linked),
  latest({ ...ofChats(3), chat: { is: { name: { eq: 'open' } } } }),
  { ...latest({ ...ofChats(2), rank: { lt: 30 } }, 1), orderBy: [{ score: 'DESC' }] },
  all(linked),
  all({ $each: { path: ['_id', 'eq'], values: ['m1', 'm2', 'absent'] } }),
];

it.each(ranks(firstSeed, firstSeed + scaled(3)))(
  'has the rows and edges of each value, with seed %i',
  async (seed) => {
    await using world = await World.open({ seed });
    const { site, device, upsert, openTab, expectStored } = await openChats(world, 3, 40, { sizes: sizesOf(seed) });
    const random = world.randomOf('steps');
    const chat = () => `c${random.below(3)}`;
    const message = (_id: string) => ({
      _id,
      chat: chat(),
      links: [...new Set([chat(), chat()])],
      rank: random.below(40),
      score: random.below(5),
    });
    const edit = (share: number) =>
      upsert(
        'messages',
        message('new'),
        ...ids('m', 40)
          .filter(() => random.chance(share))
          .map(message),
      );
    const removal = 'mutation ($rank: Int) { removeMessages(where: { rank: { gt: $rank } }) { ids } }';
    let tab = openTab(...scopes.slice(1));
    const steps = [
      () => edit(0),
      () => edit(0.05),
      () => edit(0.1),
      () => edit(0.7),
      () => asAdmin(site.at(0), removal, { rank: 10 + random.below(30) }),
      () => upsert('members', { _id: chat(), user: random.pick(['ann', 'ann', 'bob']) }),
      () => upsert('chats', { _id: chat(), name: random.pick(['open', 'closed']) }),
      () => device.goOffline(),
      () => device.goOnline(),
      () => random.chance(0.3) && site.deploy({ collections: definitions({ leastRank: random.below(20) }) }),
      () => {
        tab.kill();
        tab = openTab(...scopes);
      },
    ];
    await tab.client.synced();
    tab.client.sync(latest(ofChats(4)));

    for (let round = 0; round < 10; round += 1) {
      for (let step = 0; step < 5; step += 1) await random.pick(steps)();
      device.goOnline();
      await world.settled(20_000);
      await expectStored(scopes.length);
    }
  },
  60_000,
);

/** Counts the messages that the servers fetch or test. */
function countReads() {
  const reads = { count: 0 };
  const read = (collection: string) => {
    if (collection === 'messages') reads.count += 1;
  };
  const { observed } = observers;
  const spy = vi
    .spyOn(observers, 'observed')
    .mockImplementation((_, work) => observed({ isExplained: false, read, query() {} }, work));
  onTestFinished(() => spy.mockRestore());
  return reads;
}

it.each([false, true])(
  'reads only what a load finds or an edit touches, with an index of the order: %s',
  async (isIndexed) => {
    await using world = await World.open();
    const { device, upsert, openTab, expectStored } = await openChats(world, 50, 2_500, {
      collections: definitions({ isIndexed }),
      // In development, the server also samples documents for its warnings.
      settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, PUBLIC_URL: 'https://api.example.org' },
    });
    await world.settled();
    const reads = countReads();
    const readsOf = async (work: () => unknown) => {
      reads.count = 0;
      await work();
      await world.settled();
      return reads.count;
    };
    const { client } = openTab();

    expect(
      await readsOf(() => client.sync(all({ $each: { path: ['_id', 'eq'], values: ids('m', 20) } }))),
    ).toBeLessThan(500);
    expect(await readsOf(() => client.sync(all(ofChats(1))))).toBeLessThan(1_000);
    // These chats have 1,000 messages, and a scan for each window would read 50,000.
    expect(await readsOf(() => client.sync(latest(ofChats(20))))).toBeLessThan(isIndexed ? 500 : 4_000);
    device.goOffline();
    await upsert('messages', { chat: 'c7', rank: 9_000 });
    expect(await readsOf(() => device.goOnline())).toBeLessThan(120);
    expect(await readsOf(() => upsert('messages', { chat: 'c7', rank: 9_001 }))).toBeLessThan(10);
    await expectStored(3);
  },
  60_000,
);

it('refuses a bad `$each`, a hidden field and too many windows, and keeps the other scopes', async () => {
  await using world = await World.open();
  const { client } = (await openChats(world, 1, 3)).openTab(latest(ofChats(1_000), 1), latest(ofChats(999), 1));
  const by = (path: string, ...values: unknown[]) => all({ $each: { path: path.split('.'), values } });
  const refused = [
    all({ $each: null }),
    all(ofChats(1_001)),
    by('chatId.eq'),
    by('chatId.eq', 'a', 'a'),
    by('chatId.eq', null),
    by('chatId.ne', 'a'),
    by('not.chatId.eq', 'a'),
    by('chat.is.name.eq', 'a'),
    by('rank.eq', 'a'),
    by('cost.eq', 1),
    { ...latest(ofChats(1)), orderBy: [{ cost: 'ASC' }] },
    latest(ofChats(21), 5_000),
    latest(ofChats(2)),
  ];
  await client.synced();

  for (const scope of refused) {
    const added = client.sync(scope);
    await expect(client.synced(), JSON.stringify(scope)).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
    await added.evict();
  }
  await client.synced();
}, 60_000);
