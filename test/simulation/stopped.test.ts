/** A replica that can neither heal nor load, or is blocked by an entry that does not decode, and how it goes on. */
import { describe, expect, it } from 'vitest';
import { firstFormat } from '../../replica/log/formats.ts';
import { emptyServer, type SavedServer } from './server.ts';
import { fresh, simulate } from './site.ts';

const garbage = new Uint8Array([0, 1, 2]);

/** Redis with damaged bytes in the entry at a position, and without the chunks of its snapshot. */
const damagedAt = (position: number, { contents, history }: SavedServer): SavedServer => ({
  contents: {
    ...contents,
    stream: contents.stream.map((entry) => (entry.last === position ? { ...entry, bytes: garbage } : entry)),
    snapshots: { ...contents.snapshots, chunks: new Map() },
  },
  history,
});

describe('a replica that has stopped taking part', () => {
  it('P44: takes part again once another replica has appended the writes that it no longer keeps', async () => {
    const { a, b, world, pass, settle } = await simulate({
      seed: 406_843,
      disks: false,
      snapshots: { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0 },
    });
    const c = await fresh(world);
    await b.waitFor(await a.upsert('cars', { _id: 'vw' }));
    const saved = world.server.save();
    world.split(({ name }) => name !== a.machine.name);
    await pass(2_000);
    for (const _id of ['bmw', 'fiat', 'seat']) {
      await c.waitFor(await b.upsert('cars', { _id }));
      await pass(5_000);
    }
    // Replica c has these writes as transactions. Replica b restarts, and has them from a snapshot.
    await c.cutOff();
    b.crash();
    b.start();
    await pass(5_000);
    await b.cutOff();
    await a.upsert('cars', { _id: 'audi' });
    world.rollBack(saved);
    await world.run(() => a.replica.status.version[0]?.log.endsWith('-grown') === true, 20_000);
    world.unite(world.server);

    b.mend();
    await pass(10_000);
    const stopped = b.replica.status;
    c.mend();
    await settle();

    expect([stopped.connected, stopped.problem]).toEqual([false, expect.stringContaining('has stopped taking part')]);
    for (const one of [a, b, c]) {
      expect(one.replica.status).toMatchObject({ connected: true, problem: undefined });
      expect(['vw', 'bmw', 'audi', 'seat'].map((id) => one.read('cars', id))).toEqual([{}, {}, {}, {}]);
    }
  });
});

describe('a replica before an entry that does not decode', () => {
  it('P44: recognises a log that replaced its own while it was trying to load a snapshot past the entry', async () => {
    const { a, b, world, pass, settle } = await simulate({ seed: 7, snapshots: { snapshotMinimumBytes: 1 } });
    await b.waitFor(await a.upsert('cars', { _id: 'vw' }));
    // The log now grew from another one: nobody can load it without a snapshot.
    world.rollBack(emptyServer);
    await settle();
    // The new head has the first format, in which this version writes no snapshots.
    await world.run(() => world.server.redis.format > firstFormat, 70_000);
    await b.cutOff();
    await a.upsert('cars', { _id: 'bmw' });
    const { position } = world.oracle;
    for (const _id of ['audi', 'skoda']) {
      await pass(5_000);
      await a.upsert('cars', { _id });
    }
    await pass(5_000);
    a.crash();
    world.rollBack(damagedAt(position, world.server.save()));
    b.mend();
    await pass(5_000);
    const { problem } = b.replica.status;

    world.rollBack(emptyServer);
    await settle();

    expect(problem).toMatch(/does not decode: loading the stored state/);
    expect(b.replica.status).toMatchObject({ connected: true, problem: undefined });
    expect(b.read('cars', 'vw')).toEqual({});
  });
});
