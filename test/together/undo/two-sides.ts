/** Two servers with a link that can be cut, and writes of orders. */

import { expect } from 'vitest';
import { settled } from '../../world/present.ts';
import { remove, upsert } from '../earlier/site.ts';
import { openApp, openEmpty, type People, update, withPeople } from './site.ts';

export type Write = (id: string) => string;
export const change = (changes: string) => (id: string) => `updateOrder(id: "${id}", ${changes}) { __typename }`;
export const unset = (path: string) => (id: string) => update('orders', id, `{ remove: { path: "${path}" } }`);
export const tip = (by: number) => change(`increment: { tip: ${by} }`);
export const removal: Write = (id) => remove('orders', id);
export const sale: Write = (id) => upsert('orders', `_id: "${id}", store: "7", cents: 1, tip: 1, tags: ["a", "b"]`);

let signals = 0;
export async function reach(from: People, to: People): Promise<void> {
  const id = `signal${signals++}`;
  const token = await from.ann.write(sale(id));
  expect(await to.ann.read('orders', id, token)).toBeDefined();
}

export async function openReplicas() {
  const near = await openApp({ replicas: 2 });
  const far = await withPeople(near.site.at(1));
  return { near, far, link: { cut: () => far.cutFromRedis(), heal: () => far.healRedis() } };
}

export async function openLinked() {
  const near = await openEmpty();
  const far = await withPeople(await near.openSpoke('store-7'));
  return { near, far, link: far.line };
}

export const layouts = {
  'a replica that is cut off': openReplicas,
  'a spoke': openLinked,
  'the hub': () => openLinked().then(({ near, far, link }) => ({ near: far, far: near, link })),
};

interface Sides {
  readonly near: People;
  readonly far: People;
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
  await settled();
  for (const { ann } of [near, far]) expect(await ann.read('orders', id)).not.toHaveProperty('cents');
}
