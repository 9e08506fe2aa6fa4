/** Old tokens at a replica that has only a snapshot: those of a lost history, and those of the one that stayed. */
import { describe, expect, it } from 'vitest';
import { bob, setting, siteWith, unsetting } from './earlier-site.ts';
import { emptyServer } from './server.ts';
import { fresh } from './site.ts';

const snapshots = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, keepMilliseconds: 50 };

/** Ann and Bob read at the same position of two masters. Ann's is lost, with the only replica that knew it. */
async function afterTwoMasters(healings: number) {
  const site = await siteWith({ title: 'new' }, { snapshots });
  const { a, b, world, pass, write, goOffline } = site;
  world.split((machine) => machine === a.machine);
  await pass(3_000);
  await write(a, setting('text', 'lost'));
  await write(b, setting('title', 'Bob'));
  const [lost, stayed] = [await goOffline(), await goOffline(bob, b)];
  a.crash();
  world.unite(world.server);
  for (let n = 0; n < 20; n += 1) await write(b, setting('n', n));
  await pass(40_000);
  for (let times = 0; times < healings; times += 1) {
    world.rollBack(emptyServer);
    await pass(70_000);
  }
  return { ...site, lost, stayed, loaded: await fresh(world) };
}

describe.each([0, 2])('P100: a token that is older than the snapshot, after %i healings', (healings) => {
  it('covers no edit if it is of a lost history', async () => {
    const { lost, loaded, arrive } = await afterTwoMasters(healings);

    await arrive(loaded, lost, setting('title', 'Ann'));

    expect([loaded.read('issues', 'i'), loaded.conflicts('issues', 'i')]).toEqual([{ title: 'Ann', n: 19 }, ['Bob']]);
    await expect(loaded.waitFor(lost.basedOn ?? '')).rejects.toMatchObject({ code: 'TOKEN_UNREACHABLE' });
  });

  it('covers what its client saw if it is of the history that stayed', async () => {
    const { stayed, loaded, arrive } = await afterTwoMasters(healings);

    await arrive(loaded, stayed, unsetting('title'), unsetting('n'));

    expect(loaded.read('issues', 'i')).toEqual({ n: 19 });
  });
});
