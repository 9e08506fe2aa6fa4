/** Undos at two replicas, at a hub and its spoke, and by the command as the guide shows it. */

import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { command } from '../../../cli/commands/undo.ts';
import { runCommand } from '../../cli/start-script.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { person } from '../../uploads/people.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { edit, remove, upsert } from '../earlier/site.ts';
import { billing, guide, sale, tip, undoingSince } from './sales.ts';
import { openApp, openEmpty, undoOf, update, withPeople } from './site.ts';

beforeEach(openWorld);
beforeAll(() => void vi.stubEnv('ADMIN_SECRET', adminSecret));
afterAll(() => void vi.unstubAllEnvs());

async function openLinked() {
  const hub = await openEmpty();
  const spoke = await withPeople(await hub.openSpoke('store-7'));
  const shared = ({ admin }: typeof hub | typeof spoke) => admin.all('orders', 'lines');
  const inSync = async () => {
    await settled();
    expect(await shared(spoke)).toEqual(await shared(hub));
  };
  return { hub, spoke, inSync, everything: () => hub.admin.all('orders', 'lines', 'invoices', 'letters') };
}

it('counts once at two replicas, and keeps the writes that race with it or wait in a journal', async () => {
  const a = await openApp({ replicas: 2 });
  const b = await withPeople(a.site.at(1));
  const mistaken = async () => {
    const { token, extensions } = await a.ann.send(edit('set: { title: "x", text: "x" }, increment: { votes: 5 }'));
    await b.ann.read('tasks', 't', token);
    return extensions.causality.transaction;
  };
  await a.bob.did(edit('increment: { votes: 1 }'));
  for (const [round, { bob }] of [a, b, a, b].entries()) {
    const mistake = await mistaken();
    const [token, ...undos] = await Promise.all([
      bob.write(edit(`set: { title: "${round}" }`)),
      a.ann.send(undoOf(mistake)),
      b.ann.send(undoOf(mistake)),
    ]);
    for (const undo of undos) await a.ann.read('tasks', 't', undo.token);
    expect(await a.ann.read('tasks', 't', token)).toMatchObject({ title: `${round}`, text: 'first', votes: 1 });
  }
  await a.bob.did(edit('set: { title: "settled" }'));
  const mistake = await mistaken();
  b.cutFromRedis();
  const token = await b.bob.write(edit('set: { title: "journaled" }'));

  expect([await b.ann.undo(mistake), await a.ann.undo(mistake)]).toEqual(['STORE_UNAVAILABLE', [1]]);
  b.healRedis();
  expect(await a.ann.read('tasks', 't', token)).toMatchObject({ title: 'journaled', text: 'first', votes: 1 });
});

it.each(['at once', 'after its completion'])('H35: a removal that had not seen an undo is undone %s', async (when) => {
  const a = await openEmpty({ replicas: 2 });
  const b = await withPeople(a.site.at(1));
  await a.ann.did(`${sale('o')} ${tip('o', 1)}`);
  const mistake = await a.ann.did(tip('o', 5));
  await b.ann.read('orders', 'p', await a.ann.write(`${sale('p')} ${tip('p', 5)}`));
  b.cutFromRedis();
  const { token, extensions } = await b.admin.send(`${remove('orders', 'o')} p: ${remove('orders', 'p')}`);

  await a.ann.undo(mistake);
  await a.ann.did(tip('p', -5));
  b.healRedis();

  expect(await a.admin.read('orders', 'p', token)).toMatchObject({ tip: -5 });
  if (when !== 'at once') {
    await settled();
    expect(await a.admin.unsettled('orders')).toEqual(['p']);
  }
  await a.admin.undo(extensions.causality.transaction);
  expect(await a.admin.read('orders', 'o')).toMatchObject({ cents: 110, tip: 1 });
});

it.each([
  ['hub', 'spoke'],
  ['spoke', 'hub'],
] as const)('H24: after an undo at the %s, an offline removal at the %s takes what it had seen', async (one, other) => {
  const { inSync, ...sites } = await openLinked();
  const [{ ann }, { bob }] = [sites[one], sites[other]];
  const basedOn = await bob.write(upsert('orders', '_id: "o", store: "7", cents: 1, tip: 1'));
  await inSync();
  await ann.did(upsert('orders', '_id: "o", cents: 2'));
  await ann.undo(await ann.did(remove('orders', 'o')));
  // Without a later write, the sites look alike before the undo has travelled.
  await ann.did(sale('p'));
  await inSync();

  await bob.did(update('orders', 'o', '{ remove: { path: "cents" } }, { remove: { path: "tip" } }'), { basedOn });

  await inSync();
  expect(await ann.read('orders', 'o')).toEqual({ _id: 'o', store: '7', cents: 2, soldBy: 'bob', conflicts: {} });
});

describe('a mistake at a spoke', () => {
  it.each(['spoke', 'hub'] as const)("is redone at the %s with the hub's cascades, and undone", async (site) => {
    const { inSync, everything, ...sites } = await openLinked();
    const [{ hub, spoke }, { bob }] = [sites, sites[site]];
    await hub.ann.did(sale('o'));
    await hub.admin.did(billing('o'));
    await inSync();
    const before = await everything();
    let last = await spoke.bob.did(remove('orders', 'o'));
    await settled();
    expect(await hub.admin.read('letters', 'l')).toBeUndefined();

    for (const wanted of [before, await everything(), before]) {
      last = await bob.did(undoOf(last));
      await settled();
      expect(await everything()).toEqual(wanted);
      await inSync();
    }
  });

  it('is mended there by its author, and the hub follows with its cascades', async () => {
    const { hub, spoke, inSync, everything } = await openLinked();
    await hub.ann.did(sale('o', `receipt: "${await (await person(hub, 'ann')).uploaded('paid')}"`));
    await hub.admin.did(billing('o'));
    await inSync();
    const before = await everything();
    const transaction = await spoke.bob.did(remove('orders', 'o'));
    await settled();
    expect(await hub.admin.read('letters', 'l')).toBeUndefined();

    const { data } = await spoke.bob.post('graphql', { query: guide('graphql')[0], variables: { transaction } });

    expect(data.undo).toEqual({ restored: 2, skipped: [] });
    await settled();
    expect(await everything()).toEqual(before);
    const { history } = (
      await spoke.admin.post('graphql', {
        query: '{ history(collection: "orders", id: "o") { nodes { transaction } } }',
      })
    ).data;
    expect((await spoke.admin.send(undoOf(history.nodes.at(-1).transaction))).errors[0].message).toContain(
      'came from the hub',
    );
  });

  it("counts once if both sites undo it, and takes none of the hub's later work", async () => {
    const { hub, spoke, inSync } = await openLinked();
    await spoke.ann.did(`${sale('o')} ${tip('o', 1)}`);
    const [tipped, edited, billed] = [
      await spoke.ann.did(tip('o', 50)),
      await spoke.ann.did(sale('p')),
      await spoke.ann.did(sale('q')),
    ];
    await inSync();
    spoke.line.cut();

    await hub.admin.did(`${tip('p', 2)} ${billing('q')}`);
    expect([await hub.ann.undo(tipped), await spoke.ann.undo(tipped)]).toEqual([[1], [1]]);
    expect([await spoke.ann.undo(edited), await spoke.ann.undo(billed)]).toEqual([[2], [2]]);
    await spoke.ann.did(tip('o', 3));
    spoke.line.heal();

    await inSync();
    expect([await hub.ann.read('orders', 'o'), await hub.ann.read('orders', 'p')]).toMatchObject([
      { tip: 4 },
      { cents: 110, tip: 2 },
    ]);
    using view = hub.tideline.replica.read();
    expect([view.count('__cascades'), view.count('invoices')]).toEqual([0, 1]);
  });

  it("counts once if the replica that takes the spoke's undo has not yet heard of the hub's", async () => {
    const a = await openEmpty({ replicas: 2 });
    const b = await withPeople(a.site.at(1));
    const spoke = await withPeople(await a.openSpoke('store-7', { at: 1 }));
    await spoke.ann.did(`${sale('o')} ${tip('o', 1)}`);
    const mistake = await spoke.ann.did(tip('o', 50));
    await settled();
    expect(await a.ann.read('orders', 'o')).toMatchObject({ tip: 51 });

    b.link.conditions.latency = [400, 400];
    b.link.conditions.messageDelay = [400, 400];
    await Promise.all([a.ann.undo(mistake), spoke.ann.undo(mistake)]);
    await spoke.ann.did(tip('o', 3));

    await settled();
    for (const { ann } of [a, spoke]) expect(await ann.read('orders', 'o')).toMatchObject({ tip: 4 });
  });
});

describe('tideline undo', () => {
  it('takes back what somebody did since a time: one collection, then the rest, then nothing', async () => {
    const { url, ann, bob, admin } = await openApp();
    await ann.did(`${sale('o')} ${edit('increment: { votes: 1 }')}`);
    const before = await admin.all('orders', 'lines');
    for (const title of ['x', 'y'])
      await bob.did(`${edit(`set: { title: "${title}" }, increment: { votes: 5 }`)} ${tip('o', 5)}`);
    await bob.undo(await bob.did(edit('set: { title: "z" }')));
    await bob.did(remove('orders', 'o'));
    await ann.did(edit('set: { text: "later" }'));
    const run = (...more: string[]) => runCommand(command, ...undoingSince, '--url', url, ...more);

    await run('--collection', 'orders');
    expect([await admin.all('orders', 'lines'), await ann.read()]).toMatchObject([before, { title: 'y' }]);
    await run();

    expect(await run()).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('Documents restored: 0. Skipped: 1.'),
    });
    expect(await admin.all('orders', 'lines')).toEqual(before);
    expect(await ann.read()).toMatchObject({ title: 'first', text: 'later', votes: 1 });
  });

  it('stops at --until, which includes its time', async () => {
    const { url, bob, admin } = await openEmpty();
    await bob.did(sale('o'));
    const query = '{ history(collection: "orders", id: "o") { nodes { time } } }';
    const [{ time }] = (await admin.post('graphql', { query })).data.history.nodes;
    await pass(2);
    await bob.did(sale('p'));

    const { code } = await runCommand(command, ...undoingSince, '--until', time, '--url', url);

    expect([code, (await admin.all('orders')).orders.nodes]).toMatchObject([0, [{ value: { _id: 'p' } }]]);
  });

  it('brings back in parts what is too large for one transaction', async () => {
    const { url, admin, tideline } = await openEmpty();
    const query = 'mutation ($document: JSON!) { upsert(collection: "things", document: $document) { __typename } }';
    for (let made = 0; made < 42; made++)
      await admin.post('graphql', { query, variables: { document: { text: `${made}`.padEnd(850_000) } } });
    const mistake = await admin.did('removeMany(collection: "things", where: {}, all: true) { __typename }');

    expect(await runCommand(command, mistake, '--yes', '--url', url)).toMatchObject({ code: 0, stderr: '' });
    using view = tideline.replica.read();
    expect(view.count('things')).toBe(42);
  });
});
