/** Writes that were made earlier, where replicas lag, restart, are cut off or lose their log. */
import { describe, expect, it } from 'vitest';
import { decodeToken, encodeToken, type Token } from '../../replica/names/causality-token.ts';
import { ann, merging, removing, setting, siteWith, unsetting } from './earlier-site.ts';
import { emptyServer } from './server.ts';
import { evicting, fresh, type SimulatedReplica, upserting } from './site.ts';
import type { World } from './world.ts';

const changed = (token: string, change: Partial<Token>) => encodeToken({ ...decodeToken(token, 'token'), ...change });

async function restart(world: World, one: SimulatedReplica): Promise<void> {
  await world.until(world.stop(one.machine));
  one.start();
  await world.run(() => one.machine.serving?.replica.status.connected === true, 20_000);
}

describe('the token of an earlier write', () => {
  it.each<[string, Partial<Token>]>([
    ['is of another site', { log: 'another' }],
    ['is of another history', { mark: '00000000' }],
    ['is ahead of the replica', { position: 1_000 }],
  ])("W4: covers only the client's own writes if it %s", async (_, change) => {
    const { a, arrive, outcome } = await siteWith({ title: 'new' });
    const made = { basedOn: changed(a.replica.token, change), client: ann };

    await arrive(a, made, setting('title', 'one'));
    await arrive(a, made, setting('title', 'two'));

    expect(await outcome()).toEqual([{ title: 'two' }, ['new']]);
  });

  it('W1: covers the journaled writes that it names, and not what entered the log before them', async () => {
    const { a, b, write, goOffline, arrive, settle, outcome } = await siteWith({ title: 'new' });
    await a.cutOff();
    await write(a, setting('title', 'journaled'));
    const offline = await goOffline();
    await write(b, setting('title', 'Bob'));
    a.mend();
    await settle();

    await arrive(b, offline, setting('title', 'Ann'));

    expect(await outcome()).toEqual([{ title: 'Bob' }, ['Ann']]);
  });

  it('M29: does not cover a value that only a void write had taken from its replica', async () => {
    const { a, b, world, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
    const key = { key: '0'.repeat(32), fingerprint: '0'.repeat(8) };
    const sendOnce = async ({ replica }: SimulatedReplica) => {
      const begun = await replica.beginOnce(key);
      if ('token' in begun) throw new Error('the replica knew the key');
      begun.request(setting('title', 'Bob'));
      await replica.commit(begun).finally(() => begun.close());
    };
    await arrive(a, await goOffline(), setting('n', 1));
    await a.cutOff();
    await write(a, setting('title', 'seen'));
    const offline = await goOffline();
    for (const replica of [a, b]) await world.until(sendOnce(replica));

    await arrive(a, offline, setting('title', 'Ann'));
    a.mend();

    expect(await outcome()).toEqual([{ title: 'Bob', n: 1 }, ['Ann', 'seen']]);
  });

  it('W1: keeps its meaning in the log that has replaced its own', async () => {
    const { a, b, world, pass, write, goOffline, arrive, settle, outcome } = await siteWith({ title: 'new', n: 1 });
    const offline = await goOffline();
    await arrive(a, offline, setting('text', 'one'));
    await write(a, setting('title', 'Bob'));
    await settle();
    world.rollBack(emptyServer);
    await pass(10_000);

    await arrive(b, offline, merging({ title: 'Ann', n: 2, text: 'two' }));

    expect(await outcome()).toEqual([{ title: 'Bob', n: 2, text: 'two' }, ['Ann']]);
  });

  it('W4: does not cover a document that was evicted from what it shows', async () => {
    const { a, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
    await write(a, evicting('issues', 'i'));

    await arrive(a, await goOffline(), merging({ title: 'Ann' }));

    expect(await outcome()).toEqual([{ title: 'Ann' }, ['new']]);
  });

  it('between two pages of changes covers what the client has, and not what it has yet to get', async () => {
    const { a, world, write, arrive } = await siteWith({ title: 'new' });
    const pageAfter = (after: string | undefined) =>
      world.until(
        a.replica.turns.inBackground(a.replica.changes({ collection: 'issues', filter: undefined, after, first: 1 })),
      );
    const copied = await pageAfter(undefined);
    await write(a, setting('title', 'Bob'));
    await write(a, upserting('issues', { _id: 'j', title: 'sent' }));
    await write(a, setting('text', 'Bob'));
    const page = await pageAfter(copied.token);

    await arrive(a, { basedOn: page.token }, setting('title', 'Ann'), upserting('issues', { _id: 'j', title: 'Ann' }));

    expect([page.hasMore, page.documents.map(({ id }) => id)]).toEqual([true, ['j']]);
    expect([a.conflicts('issues', 'i'), a.conflicts('issues', 'j')]).toEqual([['Bob'], []]);
  });

  it('between two pages of a first copy covers a row that was sent, and has changed since', async () => {
    const { a, world, write, arrive } = await siteWith({ title: 'new' });
    await write(a, upserting('issues', { _id: 'j' }));
    const first = a.replica.changes({ collection: 'issues', filter: undefined, after: undefined, first: 1 });
    const page = await world.until(a.replica.turns.inBackground(first));
    await write(a, setting('text', 'Bob'));

    await arrive(a, { basedOn: page.token }, removing);

    expect([page.hasMore, a.read('issues', 'i')]).toEqual([true, { text: 'Bob' }]);
  });
});

it("M30: a client's writes know each other after restarts, and at a replica that has only a snapshot", async () => {
  const snapshots = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, keepMilliseconds: 50 };
  const { a, world, pass, goOffline, arrive, outcome } = await siteWith({ title: 'new' }, { snapshots });
  const offline = await goOffline();
  await arrive(a, offline, setting('title', 'Monday'));
  await restart(world, a);
  await arrive(a, offline, setting('title', 'Tuesday'));
  const named = world.server.redis.snapshots.named;
  await pass(10_000);

  await arrive(await fresh(world), offline, setting('title', 'Friday'));

  expect(world.server.redis.snapshots.named).toBeGreaterThan(named);
  expect(await outcome()).toEqual([{ title: 'Friday' }, []]);
});

it('W1: a token that is older than the snapshot of its replica still removes what its client had seen', async () => {
  const snapshots = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, keepMilliseconds: 50 };
  const { a, world, pass, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' }, { snapshots });
  const offline = await goOffline();
  const position = world.oracle.position;
  await write(a, setting('text', 'Bob'));
  await pass(10_000);

  await arrive(await fresh(world), offline, unsetting('title'), unsetting('text'));

  expect(world.server.redis.snapshots.manifest()?.generation.begin.position).toBeGreaterThan(position);
  expect(await outcome()).toEqual([{ text: 'Bob' }, []]);
});

it('takes an earlier write at a replica that is cut off, and keeps it through a crash', async () => {
  const { a, b, world, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
  const offline = await goOffline();
  await a.cutOff();
  await write(b, setting('title', 'Bob'));

  await arrive(a, offline, setting('title', 'one'));
  await arrive(a, offline, setting('title', 'two'));
  expect(a.read('issues', 'i')).toEqual({ title: 'two' });
  a.crash();
  a.mend();
  a.start();
  await world.run(() => a.machine.serving?.replica.status.connected === true, 20_000);

  expect(await outcome()).toEqual([{ title: 'Bob' }, ['two']]);
});
