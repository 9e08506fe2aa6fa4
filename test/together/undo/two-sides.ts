/** Two servers with a link that can be cut, and writes of orders. */
import { expect, onTestFinished } from 'vitest';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { remove, upsert } from '../earlier/site.ts';
import { openApp, openEmpty, system, update, withPeople } from './site.ts';

const urlOf = ({ port }: { readonly port: number }) => `redis://127.0.0.1:${port}`;

export type Write = (id: string) => string;
export type Side = Pick<Awaited<ReturnType<typeof openEmpty>>, 'ann' | 'bob' | 'admin'>;
export const change = (changes: string) => (id: string) => `updateOrder(id: "${id}", ${changes}) { __typename }`;
export const unset = (path: string) => (id: string) => update('orders', id, `{ remove: { path: "${path}" } }`);
export const tip = (by: number) => change(`increment: { tip: ${by} }`);
export const removal: Write = (id) => remove('orders', id);
export const sale: Write = (id) => upsert('orders', `_id: "${id}", store: "7", cents: 1, tip: 1, tags: ["a", "b"]`);

let signals = 0;
export async function reach(from: Side, to: Side): Promise<void> {
  const id = `signal${signals++}`;
  await from.ann.did(sale(id));
  await expect.poll(() => to.ann.read('orders', id)).toBeDefined();
}

export async function openReplicas() {
  const redis = await startRedisWithLog();
  onTestFinished(async () => await redis[Symbol.asyncDispose]());
  const link = await startProxy(redis);
  onTestFinished(async () => await link[Symbol.asyncDispose]());
  const near = await openApp({ redisUrl: urlOf(redis), system: {} });
  const environment = { ...near.environment, REPLICA_ID: 'b', REDIS_URL: urlOf(link) };
  return { near, far: await openEmpty({ environment, system: {} }), link };
}

export async function openLinked() {
  const near = await openEmpty();
  const far = await withPeople(await near.openSpoke('store-7', { system }));
  return { near, far, link: far.link };
}

export const layouts = {
  'a replica that is cut off': openReplicas,
  'a spoke': openLinked,
  'the hub': () => openLinked().then(({ near, far, link }) => ({ near: far, far: near, link })),
};

interface Sides {
  readonly near: Side;
  readonly far: Side;
  readonly link: { cut(): void; heal(): void };
}

/** Waits until both sides have all completions that are due: the job takes them in the order of the log. */
export async function completions({ near, far, link }: Sides) {
  const id = `signal${signals++}`;
  await near.ann.did(sale(id));
  await reach(near, far);
  link.cut();
  await near.ann.undo(await near.ann.did(change('set: { cents: 2 }')(id)));
  await far.bob.did(unset('cents')(id));
  link.heal();
  await reach(far, near);
  await reach(near, far);
  for (const { ann } of [near, far]) await expect.poll(() => ann.read('orders', id)).not.toHaveProperty('cents');
}
