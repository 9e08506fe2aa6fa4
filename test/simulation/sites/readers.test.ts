/** What the readers of a spoke learn of refreshes. */
import { expect, it } from 'vitest';
import type { LiveEvent, Replica } from '../../../replica/replica.ts';
import { upserting } from '../site.ts';
import { removing, shops, shown } from './shops.ts';

/** Takes the changes of `transactions`, and the code with which it ends. */
function told(replica: Replica, after?: string): unknown[] {
  const all: unknown[] = [];
  replica.transactions(after, {
    next: ({ changes }) => all.push(...changes.map(({ id, kind, paths }) => `${kind} ${id} ${paths}`)),
    ended: (error) => all.push(Reflect.get(error, 'code')),
  });
  return all;
}

it('a reader gets the same changes live and afterwards', async () => {
  const { network, hub, east, write } = await shops(1);
  const node = east.nodes[1];
  const live = told(node.replica);
  const steps = [
    [hub, upserting('stock', { _id: 'tea', a: 1, box: { x: 1, y: 1 } })],
    [east, upserting('stock', { _id: 'tea', a: 2 })],
    [hub, upserting('stock', { _id: 'tea', a: 2, box: { y: 2 } })],
    [hub, upserting('stock', { _id: 'tea', box: 'none' })],
    [hub, removing('stock', 'tea')],
  ] as const;

  const afterwards: unknown[] = [];
  for (const [site, request] of steps) {
    const { token } = node.replica;
    const written = await write(site, request);
    await network.settled(hub.nodes[0].replica.waitFor(written, 5_000));
    await network.settled(node.replica.waitFor(hub.nodes[0].replica.token, 5_000));
    const resumed = told(node.replica, token);
    await network.pass(200);
    afterwards.push(...resumed);
  }

  const upserts = ['a,box.x,box.y', 'a', 'a,box.y', 'box'].map((paths) => `UPSERTED tea ${paths}`);
  expect(live).toEqual([...upserts, 'REMOVED tea ']);
  expect(afterwards).toEqual(live);
});

it('a document that leaves is evicted, also for a reader who is told later, until it is removed', async () => {
  const { hub, east, write, settle } = await shops(2);
  const move = async (store: string) => {
    await write(hub, upserting('orders', { _id: 'o', store }));
    await settle();
  };
  await move('east');
  const { replica } = east.nodes[1];
  const reasons: string[] = [];
  let missed: LiveEvent | undefined;
  using live = replica.live({ collection: 'orders', filter: undefined, order: [], first: 10 }, (event) => {
    reasons.push(...event.change.removed.map(({ reason }) => reason));
    missed ??= event;
  });
  const merged = () => missed && live.since(missed)?.change.removed.map(({ reason }) => reason);

  await move('west');
  expect(merged()).toEqual(['EVICTED']);
  await move('east');
  await write(hub, removing('orders', 'o'));
  await settle();

  expect([reasons, merged()]).toEqual([['EVICTED', 'REMOVED'], ['REMOVED']]);
});

it('the write of a spoke without sinks brings its subject to the hub', async () => {
  const { network, hub, east, write, settle } = await shops(3);
  await write(hub, upserting('orders', { _id: 'o', store: 'west' }));
  const { replica } = east.nodes[0];
  const transaction = replica.begin();
  transaction.request(upserting('orders', { _id: 'o', store: 'east' }));

  await network.settled(replica.commit(transaction, undefined, undefined, 'ann'));
  await settle();

  expect(Object.values(shown(hub.nodes[0], '__refusedWrites'))).toMatchObject([{ subject: 'ann' }]);
});
