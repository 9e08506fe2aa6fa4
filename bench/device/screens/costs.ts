/** What a device with `autoSync` costs the server, beside a member who has the same board as live queries. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient as createSocket } from 'graphql-ws';
import { WebSocket } from 'ws';
import { createClient } from '../../../clients/client/client.ts';
import { entryOf } from '../../../clients/device/keyed.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import { dataOf, idle } from '../../app/server.ts';
import type { Tideline } from '../../app/tideline.ts';
import { formatNumber } from '../../results.ts';
import { App, type Screen, statuses } from './app.ts';
import { card, columnOf, mountOn } from './queries.ts';
import { boardAt, screenAt, times, userAt } from './rows.ts';

export const members = 30;
const writes = 50;

/** @returns a function by which the member leaves */
type Join = (url: string, token: string, user: string) => Promise<() => unknown>;

function withLiveQueries({ id }: Screen): Join {
  return async (url, token) => {
    const connectionParams = { authorization: `Bearer ${token}` };
    const socket = createSocket({ url: url.replace('http', 'ws'), webSocketImpl: WebSocket, connectionParams });
    for (const status of statuses) {
      const query = `subscription ($id: String!) { ${columnOf(status)} { initial token
        inserted { index node ${card} } updated { index node ${card} } removed { index _id } moved { from to } } }`;
      dataOf((await socket.iterate({ query, variables: { id } }).next()).value);
    }
    return () => socket.dispose();
  };
}

/** A member who joins again has the rows of their last visit. */
function withDevice(screens: readonly Screen[]): Join {
  const storagesByUser = new Map<string, DeviceStorage>();
  return async (url, token, user) => {
    const storage = entryOf(storagesByUser, user, memoryStorage);
    const client = createClient({ url, accessToken: () => token, webSocketImpl: WebSocket, storage });
    const app = new App(() => mountOn(client));
    for (const screen of screens) await app.navigate(screen);
    await client.synced();
    return client.close;
  };
}

/** The server's processor time for some work, in milliseconds. */
export async function timeAt(server: Tideline, work: () => Promise<unknown>): Promise<number> {
  const before = await server.seconds();
  await work();
  return 1_000 * ((await server.seconds()) - before);
}

async function editTopCard(server: Tideline, board: Screen): Promise<void> {
  const [id] = board.ids.split(',');
  const mutation =
    'mutation ($id: ID!, $title: String) { updateIssue(id: $id, set: { title: $title }) { __typename } }';
  for (let number = 0; number < writes; number += 1) {
    await server.request('admin', mutation, { id, title: `Title ${number}` });
    await sleep(50);
  }
}

async function costsOf(server: Tideline, board: Screen, join: Join): Promise<string[]> {
  const joinAs = async (number: number) => {
    const user = userAt(100 + number);
    return await join(server.url, await server.tokenOf(user), user);
  };
  // The first member pays for what colleagues share.
  const leaves = [await joinAs(members)];
  await editTopCard(server, board);
  const joining = await timeAt(server, async () => {
    for (let number = 0; number < members; number += 1) leaves.push(await joinAs(number));
  });
  await idle(server);
  const writing = await timeAt(server, () => editTopCard(server, board));
  const heapBytes = await server.heapBytes();
  for (const leave of leaves.splice(1)) await leave();
  await idle(server);
  const freedBytes = heapBytes - (await server.heapBytes());
  await leaves[0]?.();
  return [joining / members, freedBytes / members / 1_000, writing / writes].map((value) => formatNumber(value));
}

export async function measureCosts(server: Tideline, issues: number): Promise<string[][]> {
  const board = boardAt(0, issues);
  const tenScreens = times(10, (number) => screenAt(number, issues)).reverse();
  // Otherwise the first row of each kind would pay for compiling the server's code.
  for (const join of [withLiveQueries(board), withDevice([board])]) await costsOf(server, board, join);
  const device = withDevice([board]);
  return [
    ["the server's cost", 'a member joins (ms)', "a member's heap (kB)", 'an edit of a card (ms)'],
    ['a board of live queries', ...(await costsOf(server, board, withLiveQueries(board)))],
    ['a new device with that board', ...(await costsOf(server, board, device))],
    ['the same device when it returns', ...(await costsOf(server, board, device))],
    ['a new device that keeps nine more screens', ...(await costsOf(server, board, withDevice(tenScreens)))],
  ];
}
