/** Ann's device behind a proxy to two replicas. She reads the three messages of one chat. */
import type { Client, Result, WatchOptions } from '../../../../clients/client/api/types.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { chatCollections } from './collections.ts';

export const sync = [{ collection: 'messages' }];
export const list = '{ messages(orderBy: { n: ASC }) { nodes { text loud } } }';
export const say =
  'mutation { upsertMessage(message: { _id: "m0", chat: "ours", n: 0, text: "typed" }) { __typename } }';
export const edit = (id: string, set: string) =>
  `mutation { updateMessage(id: "${id}", set: { ${set} }) { __typename } }`;
export const remove = (id: string) => `mutation { removeMessage(id: "${id}") { __typename } }`;

const leavesOf = (value: unknown): string[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(leavesOf) : [String(value)];

/** The values of a result, its errors and its marks, in one line. */
export const lineOf = ({ data, errors = [], extensions }: Result): string =>
  [
    ...leavesOf(data ?? {}),
    ...errors.map((error) => `${error.extensions?.code}@${error.path?.join('.') ?? ''}`),
    ...['stale', 'partial'].flatMap((mark) => (extensions[mark] ? `(${mark})` : [])),
  ].join(' ');

export async function watch(client: Client, document: string, options?: WatchOptions) {
  const lines: string[] = [];
  const results: Result[] = [];
  const take = (result: Result) => {
    results.push(result);
    lines.push(lineOf(result));
  };
  const stop = client.watch(document, {}, take, options);
  await World.present.settled();
  return { lines, results, stop };
}

export async function openChat(more: Record<string, string> = {}) {
  const world = World.present;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, ...more };
  const site = await world.openSite({ collections: chatCollections(), settings, replicas: 2 });
  const put = (collection: string, document: object) => upsert(site.at(0), collection, document);
  await put('chats', { _id: 'ours', name: 'Ours' });
  await put('chats', { _id: 'theirs', name: 'Theirs' });
  await put('memberships', { _id: 'ann', chat: 'ours', user: 'ann' });
  await put('memberships', { _id: 'bob', chat: 'theirs', user: 'bob' });
  for (const name of ['Ann', 'Bob', 'Cy']) await put('people', { _id: name, name });
  await put('messages', { _id: 'm1', chat: 'ours', n: 1, text: 'one', author: 'Ann', flag: 'spam' });
  await put('messages', { _id: 'm2', chat: 'ours', n: 2, text: 'two', author: 'Bob' });
  await put('messages', { _id: 'm3', chat: 'ours', n: 3, text: 'three', author: 'Ann' });
  await put('messages', { _id: 'm9', chat: 'theirs', n: 9, text: 'foreign' });
  await world.settled();
  const token = await tokenOf({ sub: 'ann' });
  const device = await world.openDevice({ name: 'ann', token, server: await world.openProxy(site.replicas, {}) });
  device.line.delay(20);
  return {
    world,
    device,
    put,
    admin: (mutation: string) => asAdmin(site.at(0), mutation),
    ask: (query: string) => site.at(0).ask(query, {}, bearer(token)),
    stored: async () => JSON.stringify([...(await device.storage.read(''))].filter(([key]) => !/manifest/.test(key))),
    /** Its mutations resolve before the server has the values that they change. */
    async openTab(...[options, load]: Parameters<typeof device.openTab>) {
      const tab = device.openTab({ waitFor: 'device', ...options }, load);
      await world.settled();
      return tab;
    },
  };
}
