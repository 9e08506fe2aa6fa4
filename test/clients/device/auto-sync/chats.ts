/** Chats under a membership rule on two replicas, and the device of one member, which names no scope. */
import { expect } from 'vitest';
import type { Client, ClientOptions, Result } from '../../../../clients/client/api/types.ts';
import {
  claim,
  collection,
  dateTime,
  defineCollections,
  int,
  map,
  reference,
  setOf,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';

const member = { members: { some: { user: { eq: claim('sub') } } } };
const ofMyChat = signedIn({ chat: { is: member } });

const collections = defineCollections({
  people: collection('Person', { name: string() }, { access: { read: signedIn } }),
  chats: collection('Chat', { title: string(), rank: int() }, { access: { read: signedIn(member) } }),
  members: collection(
    'Member',
    { chat: reference('chats', { reverse: 'members' }), user: string({ index: true }) },
    { access: { read: ofMyChat } },
  ),
  messages: collection(
    'Message',
    {
      chat: reference('chats', { reverse: 'messages' }),
      sender: reference('people'),
      mentions: setOf(reference('people', { reverse: 'mentionedIn' })),
      place: map({ city: string() }),
      sentAt: dateTime(),
      number: int(),
      text: string(),
    },
    { indexes: [['chat', 'number']], access: { read: ofMyChat, create: ofMyChat, update: ofMyChat, remove: ofMyChat } },
  ),
});

export const range = (length: number) => Array.from({ length }, (_, place) => place);

export const messageOf = (chat: number, number: number) => ({
  _id: `m${chat}-${number}`,
  chat: `c${chat}`,
  sender: `p${number % 5}`,
  mentions: [`p${number % 3}`],
  place: { city: number % 2 ? 'Oslo' : 'Rome' },
  sentAt: new Date(Date.UTC(2026, 0, 1, chat, number)).toISOString(),
  number,
  text: `<${chat}.${number}> ${'~'.repeat(100)}`,
});

export const chatList = `{ chats(orderBy: { rank: ASC }) { nodes { title
  messages(orderBy: { number: DESC }, first: 1) { nodes { text sender { name } } } } } }`;

export const chatScreen = `query ($id: ID!, $after: String) { chat(id: $id) { title
  messages(orderBy: { number: DESC }, first: 10, after: $after) {
    nodes { text sender { name } } pageInfo { hasNextPage endCursor } } } }`;

export const edit = 'mutation ($id: ID!) { updateMessage(id: $id, set: { text: "edited" }) { __typename } }';

type Variables = Record<string, unknown>;

/** Ann is in all chats but the last, which is Bob's. */
export async function openChats(chatCount: number, length: number, more: Record<string, string> = {}) {
  const world = World.present;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, ...more };
  const site = await world.openSite({ collections, settings, replicas: 2 });
  const admin = (text: string, variables?: Variables) => asAdmin(site.at(0), text, variables);
  const upsert = (type: string, plural: string, all: object[]) =>
    admin(`mutation ($all: [${type}Input!]!) { upsert${plural}(documents: $all) { __typename } }`, { all });
  const chats = range(chatCount + 1);
  const people = range(20).map((at) => ({ _id: `p${at}`, name: `Person ${at}` }));
  const titled = chats.map((rank) => ({ _id: `c${rank}`, title: `Chat ${rank}`, rank }));
  const members = chats.map((at) => ({ _id: `in${at}`, chat: `c${at}`, user: at < chatCount ? 'ann' : 'bob' }));
  const send = (...messages: object[]) => upsert('Message', 'Messages', messages);
  await upsert('Person', 'People', people);
  await upsert('Chat', 'Chats', titled);
  await upsert('Member', 'Members', members);
  await send(...chats.flatMap((chat) => range(length).map((number) => messageOf(chat, number))));
  await world.settled();
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: site.at(1) });
  const openTab = (options: Partial<ClientOptions> = {}) => device.openTab({ autoSync: true, ...options });
  const atServer = async (text: string, variables: Variables = {}) => {
    const { data, errors } = await site.at(0).ask(text, variables, bearer(device.token ?? ''));
    expect(errors).toEqual([]);
    return data;
  };
  return {
    world,
    site,
    device,
    admin,
    send,
    openTab,
    atServer,
    stored: async () => JSON.stringify([...(await device.storage.read(''))]),
    /** Mounts a query for a second. */
    async visit(client: Client, text: string, variables: Variables = {}) {
      const results: Result[] = [];
      const stop = client.watch(text, variables, (result) => results.push(result));
      await world.pass(1_000);
      stop();
      return results;
    },
    restartOffline(tab: { kill(): void }, options?: Partial<ClientOptions>) {
      tab.kill();
      device.line.cut();
      return openTab(options);
    },
    async expectOnDevice(client: Client, text: string, variables: Variables = {}) {
      const data = await atServer(text, variables);
      expect(await client.execute(text, variables), text).toEqual({ data, extensions: { source: 'device' } });
      expect(world.errors).toEqual([]);
    },
  };
}
