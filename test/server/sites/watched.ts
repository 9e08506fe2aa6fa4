/** What the tests of a link's status share: closed sites, the operations of the guide, and a hub that loses a write. */

import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { freePort } from '../../servers/free-port.ts';
import { caughtUp, openHub, type Site } from '../../servers/sites.ts';
import type { EmbeddedServer, TestServer } from '../../servers/tideline.ts';
import { adminSecret, jwtSecret } from '../identity/tokens.ts';
import { admin, user } from '../sinks/site.ts';

export const closed = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

/** @returns the data of the answer @throws {Error} it has errors */
export async function run<Data>(at: TestServer, query: string, variables?: object, who = admin): Promise<Data> {
  const { data, errors } = await at.ask(query, variables, who);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  // The caller knows its operation.
  return data as Data;
}

export const replicaAt = async <Data>(at: TestServer, selection: string, who = admin) =>
  (await run<{ replica: Data }>(at, `{ replica { ${selection} } }`, {}, who)).replica;

export const soon = <Value>(read: () => Promise<Value>): ReturnType<typeof expect.poll<Value>> =>
  expect.poll(read, { timeout: 20_000, interval: 100 });

export const metricsOf = async ({ url }: TestServer): Promise<string> =>
  await (await fetch(`${url}/metrics`, { headers: admin })).text();

export const ordering = (id: string, store: string, item = 'tea') =>
  `mutation { upsertOrder(order: { _id: "${id}", store: "${store}", item: "${item}" }) { __typename } }`;

/** Makes the hub refuse a write of a shop: the order is that of another one, which the shop cannot know. */
export async function writeInVain(
  hub: Pick<Site, 'replicas'> & EmbeddedServer,
  shop: TestServer,
  id: string,
  store: string,
  item?: string,
) {
  await run(hub, ordering(id, 'another'));
  // The replica with the shop's link judges by what it has.
  await caughtUp(hub);
  await run(shop, ordering(id, store, item), {}, await user('ada'));
}

/** An embedded hub that is back at a copy of its folder, and its spoke, which has seen the dish `rum` since. */
export async function restoredHub() {
  allowLoggedError('the hub lacks writes that this spoke has received from it');
  const folder = await mkdtemp(join(tmpdir(), 'tideline-restored-'));
  const PORT = `${await freePort()}`;
  const startIn = (name: string) => openHub({ environment: { ...closed, PORT, DATA_DIR: join(folder, name) } });
  let hub = await startIn('data');
  const spoke = await hub.openSpoke('store-7');
  onTestFinished(async () => {
    for (const site of [spoke, hub]) await site[Symbol.asyncDispose]();
    await rm(folder, { recursive: true });
  });
  await hub[Symbol.asyncDispose]();
  await cp(join(folder, 'data'), join(folder, 'copy'), { recursive: true });
  hub = await startIn('data');
  await run(hub, 'mutation { upsertDish(dish: { _id: "rum" }) { __typename } }');
  await soon(() => run(spoke, '{ menu { totalCount } }')).toEqual({ menu: { totalCount: 1 } });
  await hub[Symbol.asyncDispose]();
  hub = await startIn('copy');
  return { hub, spoke };
}
