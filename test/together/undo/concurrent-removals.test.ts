/** Two orders get the same writes from a writer that is cut off. Only one of them suffers a mistake and its undo. */
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { limits } from '../../../common/limits.ts';
import { scaled, seed } from '../../seed.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { edit, remove, upsert } from '../earlier/site.ts';
import { openApp, openEmpty, system, undoOf, update, withPeople } from './site.ts';

let redis: Awaited<ReturnType<typeof startRedisWithLog>>;
beforeAll(async () => {
  redis = await startRedisWithLog();
});
afterAll(async () => await redis[Symbol.asyncDispose]());

const urlOf = ({ port }: { readonly port: number }) => `redis://127.0.0.1:${port}`;

type Write = (id: string) => string;
type Side = Pick<Awaited<ReturnType<typeof openEmpty>>, 'ann' | 'bob' | 'admin'>;
const change = (changes: string) => (id: string) => `updateOrder(id: "${id}", ${changes}) { __typename }`;
const unset = (path: string) => (id: string) => update('orders', id, `{ remove: { path: "${path}" } }`);
const tip = (by: number) => change(`increment: { tip: ${by} }`);
const removal: Write = (id) => remove('orders', id);
const sale: Write = (id) => upsert('orders', `_id: "${id}", store: "7", cents: 1, tip: 1, tags: ["a", "b"]`);

let signals = 0;
async function reach(from: Side, to: Side): Promise<void> {
  const id = `signal${signals++}`;
  await from.ann.did(sale(id));
  await expect.poll(() => to.ann.read('orders', id)).toBeDefined();
}

async function openReplicas() {
  const link = await startProxy(redis);
  onTestFinished(async () => await link[Symbol.asyncDispose]());
  const near = await openApp({ redisUrl: urlOf(redis), system: {} });
  const environment = { ...near.environment, REPLICA_ID: 'b', REDIS_URL: urlOf(link) };
  return { near, far: await openEmpty({ environment, system: {} }), link };
}

async function openLinked() {
  const near = await openEmpty();
  const far = await withPeople(await near.openSpoke('store-7', { system }));
  return { near, far, link: far.link };
}

const layouts = {
  'a replica that is cut off': openReplicas,
  'a spoke': openLinked,
  'the hub': () => openLinked().then(({ near, far, link }) => ({ near: far, far: near, link })),
};
const writes = {
  edit: change('set: { cents: 9, tags: ["x"] }, increment: { tip: 1000 }'),
  price: change('set: { cents: 8 }'),
  raise: tip(20),
  lower: tip(-7),
  fraction: tip(0.5),
  tag: change('add: { tags: ["c"] }'),
  retag: change('set: { tags: ["o"] }'),
  noCents: unset('cents'),
  noTip: unset('tip'),
  noTags: unset('tags'),
  removal,
};
type Name = keyof typeof writes;
const some = (...names: Name[]) => fc.shuffledSubarray(names, { maxLength: Math.min(names.length, 4) });
const edits = some('edit', 'price', 'raise', 'lower', 'fraction');
const work = some('price', 'raise', 'lower', 'tag');
const story = fc.record({
  seenMistakes: edits,
  isUndoSeen: fc.constantFrom(false, false, true),
  unseenWork: work,
  unseenMistakes: fc.tuple(edits, some('noCents', 'noTip', 'noTags')).map((lists) => lists.flat()),
  isRemoved: fc.boolean(),
  undos: fc.constantFrom(1, 1, 3),
  lastWork: work,
  offline: some('noCents', 'noTip', 'noTags', 'retag', 'raise', 'lower', 'price'),
});

describe.each(Object.entries(layouts))('H35: a removal at %s', (_, open) => {
  it('takes what it would have taken without the mistakes and their undos', { timeout: scaled(120_000) }, async () => {
    const { near, far, link } = await open();
    const stories = fc.sample(story, { seed, numRuns: scaled(25) }).map((one, index) => ({ ...one, id: `${index}` }));
    const made = new Map<string, string[]>();
    const both = async ({ bob }: Side, id: string, names: readonly Name[]) => {
      for (const name of names) await bob.did(`a: ${writes[name](id)} b: ${writes[name](`${id} twin`)}`);
    };
    const err = async (id: string, names: readonly Name[]) => {
      for (const name of names) made.set(id, [await near.ann.did(writes[name](id)), ...(made.get(id) ?? [])]);
    };
    const mend = async (id: string, undos: number) => {
      for (let last of made.get(id)?.splice(0) ?? [])
        for (let count = 0; count < undos; count++) last = await near.ann.did(undoOf(last));
    };
    for (const { id, seenMistakes, isUndoSeen, undos } of stories) {
      await near.bob.did(`a: ${sale(id)} b: ${sale(`${id} twin`)}`);
      await both(near, id, ['raise']);
      await err(id, seenMistakes);
      if (isUndoSeen) await mend(id, undos);
    }
    await reach(near, far);
    link.cut();

    for (const { id, unseenWork, unseenMistakes, isRemoved, undos, lastWork, offline } of stories) {
      await mend(id, undos);
      await both(near, id, unseenWork);
      await err(id, isRemoved ? [...unseenMistakes, 'removal'] : unseenMistakes);
      await mend(id, undos);
      await both(near, id, lastWork);
      await both(far, id, offline);
    }
    link.heal();
    await reach(far, near);
    await reach(near, far);

    for (const { admin } of [near, far]) {
      const shown = async (id: string) => {
        // An unseen increment and its opposite leave a counter of 0, like two other increments.
        const { store, cents, tags, tip = 0 } = await admin.read('orders', id);
        return { store, cents, tags, tip };
      };
      const differences = async () => {
        const found = [];
        for (const one of stories) {
          const [mistaken, twin] = [await shown(one.id), await shown(`${one.id} twin`)];
          if (!isDeepStrictEqual(mistaken, twin)) found.push(JSON.stringify({ ...one, mistaken, twin }));
        }
        return found;
      };
      await expect.poll(differences).toEqual([]);
    }
  });
});

it('H35: if two sites have removed a document, the undo of the second brings it back', async () => {
  const { near, far, link } = await openLinked();
  await near.bob.did(sale('o'));
  await reach(near, far);
  const before = await near.bob.read('orders', 'o');
  link.cut();
  await near.bob.did(removal('o'));
  await far.ann.undo(await far.ann.did(removal('o')));

  link.heal();

  await reach(far, near);
  expect(await near.bob.read('orders', 'o')).toEqual(before);
});

it("H35: a spoke's removal of a restored document takes the hub's dependents, and its undo brings all back", async () => {
  const { near, far, link } = await openLinked();
  const everything = () => near.admin.all('orders', 'lines', 'invoices');
  await near.admin.did(
    `${sale('o')} l: ${upsert('lines', 'order: "o"')} i: ${upsert('invoices', '_id: "i", order: "o"')}`,
  );
  await reach(near, far);
  const before = await everything();
  link.cut();
  await near.ann.undo(await near.ann.did(removal('o')));
  const transaction = await far.bob.did(removal('o'));

  link.heal();

  await expect.poll(everything).toMatchObject({ lines: { totalCount: 0 }, invoices: { totalCount: 0 } });
  expect(await near.admin.read('orders', 'o')).toBeUndefined();
  await near.bob.did(undoOf(transaction));
  await expect.poll(everything).toEqual(before);
});

it("H35: a member's offline reset that had seen the mistake takes its opposite, and keeps unseen increments", async () => {
  const { near, far } = await openReplicas();
  const { token: basedOn, extensions } = await near.ann.send(edit('increment: { votes: 1000 }'));
  await near.ann.did(edit('increment: { votes: 2 }'));
  await far.bob.read('tasks', 't', await near.ann.write(undoOf(extensions.causality.transaction)));

  const token = await far.bob.write(update('tasks', 't', '{ remove: { path: "votes" } }'), { basedOn });

  for (const { bob } of [near, far]) await expect.poll(() => bob.read('tasks', 't', token)).toMatchObject({ votes: 2 });
});

it('H24: an offline removal is refused if the original of a restored value is too many versions back', async () => {
  const { near, far } = await openLinked();
  await near.bob.did(sale('o'));
  const basedOn = await near.bob.write(writes.price('o'));
  await reach(near, far);
  await far.ann.undo(await far.ann.did(change('set: { cents: 9 }')('o')));
  await reach(far, near);
  for (let tips = 0; tips < limits.undo.versionsWithOriginals; tips++) await near.ann.did(tip(1)('o'));

  const outcomeOf = async (write: Write) => (await near.bob.send(write('o'), { basedOn })).outcome;

  expect([await outcomeOf(unset('cents')), await outcomeOf(unset('tags'))]).toEqual(['TRANSACTION_CONFLICT', 'ok']);
});

it('H35: the next holder of the lease repeats no completion, and leaves a value that was set again', async () => {
  const { near, far, link } = await openReplicas();
  const cross = async (id: string) => {
    await near.bob.did(sale(id));
    const mistake = await near.ann.did(writes.edit(id));
    await reach(near, far);
    link.cut();
    await near.ann.undo(mistake);
    await far.bob.did(`a: ${writes.noCents(id)} b: ${writes.noTip(id)}`);
  };
  const completed = (id: string) => expect.poll(() => far.bob.read('orders', id)).not.toHaveProperty('tip');
  const versions = async () =>
    (await far.admin.post('graphql', { query: '{ history(collection: "orders", id: "o") { nodes { transaction } } }' }))
      .data.history.nodes;
  await cross('o');
  link.heal();
  await reach(near, far);
  await completed('o');
  await far.bob.did(change('set: { cents: 1 }, increment: { tip: -3 }')('o'));
  const before = await versions();
  await cross('p');
  const last = await near.ann.write(sale('last'));

  await near[Symbol.asyncDispose]();
  link.heal();

  await far.bob.read('orders', 'last', last);
  await completed('p');
  expect([await versions(), await far.bob.read('orders', 'o')]).toMatchObject([before, { cents: 1, tip: -3 }]);
});

it("H35: a member's two removals in one transaction keep an unseen increment, and their undo restores the rest", async () => {
  const { near, far, link } = await openReplicas();
  await near.bob.did(edit('increment: { votes: 1 }'));
  await reach(near, far);
  link.cut();
  await near.ann.did(edit('increment: { votes: 20 }'));
  await near.ann.undo(await near.ann.did(remove('tasks', 't')));
  const both = await far.bob.did(`${update('tasks', 't', '{ remove: { path: "votes" } }')} ${remove('tasks', 't')}`);

  link.heal();

  await expect.poll(async () => (await near.admin.read('tasks', 't'))?.title).toBeUndefined();
  expect(await near.admin.read('tasks', 't')).toMatchObject({ votes: 20 });
  await near.admin.undo(both);
  expect(await near.bob.read()).toMatchObject({ title: 'first', votes: 21 });
});
