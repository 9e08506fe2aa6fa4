/** The completion of a late removal outlives its replicas, and goes with the removal's undo. */
import { describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { all, chartFields, collections, edit, member, openClinic, options, personAt } from '../undo/clinic.ts';

const old = { deprecated: 'It has moved.' };
const fields = { ...chartFields, note: t.string(old), remark: t.string(), calls: t.counter(old), memo: t.string(old) };
const access = all(member);
const plain = t.collection('Chart', fields, { access });
const moving = t.collection('Chart', fields, {
  access,
  migrate({ note, tags, calls, visits, memo, title }) {
    if (calls !== 0) return { visits: visits + calls, calls: null };
    if (memo !== null) return { title: `${title} ${memo}`, memo: null };
    return note === null ? { tags: tags.map((tag) => tag.trim()) } : { remark: note, note: null };
  },
});
const older = t.collection('Chart', fields, { access, migrate: ({ title }) => ({ title: title?.trim() ?? null }) });
const migration = 'migrateDocuments(collection: "charts", ids: ["c"]) { _id }';
const removal = edit('remove: [note], discard: { tags: ["x "] }');
const removed = { remark: undefined, tags: ['a', 'b'] };
const kept = { remark: 'second', tags: ['a', 'b', 'x'] };

async function openStory({ hasHistory = true, replicas = 1 } = {}) {
  const release = (charts: typeof moving) => ({
    collections: t.defineCollections({ ...collections, charts }, hasHistory ? options : { spokes: options.spokes }),
  });
  const clinic = await openClinic(release(plain).collections, replicas);
  const { world, site, bob, admin } = clinic;
  await bob.did(edit('set: { note: "first" }, add: { tags: ["x "] }'));
  const former = await bob.did(edit('set: { note: "second" }'));
  const spoke = await site.openSpoke('branch', { kind: 'branch' });
  await world.settled();
  return {
    ...clinic,
    release,
    former,
    spoke,
    annAtSpoke: await personAt(spoke.at(0), 'ann'),
    async migrate() {
      await site.deploy(release(moving));
      await admin.did(migration);
    },
    async heal() {
      spoke.line.heal();
      await world.settled(60_000);
    },
    async moved() {
      const { remark, tags } = await clinic.read();
      return {
        remark,
        tags: Object.keys(tags)
          .map((key) => key.slice(1))
          .sort(),
      };
    },
  };
}

/** Ann has removed values at a spoke that is cut off, and the hub has moved them. */
async function openLateRemoval(layout?: Parameters<typeof openStory>[0]) {
  const story = await openStory(layout);
  story.spoke.line.cut();
  const late = await story.annAtSpoke.did(removal);
  await story.migrate();
  return { ...story, late };
}

describe.each([true, false])('a late removal is completed (history: %s)', (hasHistory) => {
  it('after the only replica was killed while it applied the removal', async () => {
    const { world, site, spoke, moved } = await openLateRemoval({ hasHistory });
    const hub = site.at(0);
    const isRemoval = (transaction: object) => JSON.stringify(transaction).includes('note');
    hub.tideline.replica.transactions(undefined, { next: (one) => void (isRemoval(one) && hub.kill()), ended() {} });
    spoke.line.heal();
    await world.until(() => !hub.process?.isAlive);

    await hub.start();
    await world.settled(60_000);

    expect(await moved()).toEqual(removed);
  });

  it.each([
    ['checkpoint', 'no', plain],
    ['snapshot', 'no', plain],
    ['checkpoint', 'an older', older],
  ])('from the %s of a replica with %s function', async (source, _, charts) => {
    const { world, site, admin, release, heal, moved } = await openLateRemoval({ hasHistory });
    const hub = site.at(0);
    await hub.restart({ ...release(charts), system: { timing: { snapshotMinimumBytes: 1 } } });
    await heal();
    await admin.did(`upsertWard(ward: { name: "${'w'.repeat(100_000)}" }) { __typename }`);
    await world.pass(60_000);
    expect(await moved()).toEqual(kept);
    hub.kill();
    if (source === 'snapshot') hub.wipe();

    await hub.start(release(moving));
    await world.settled();

    expect(await moved()).toEqual(removed);
    expect(hub.log.filter(({ message }) => message.includes('migrate'))).toEqual([]);
  });
});

describe('a late removal from sums', () => {
  const whole = { visits: 6, title: 'first memo', lost: [] };
  const rest = { visits: 1, title: 'first', lost: [] };

  async function openSums(replicas = 1) {
    const story = await openStory({ replicas });
    await story.bob.did(edit('increment: { visits: 1, calls: 5 }, set: { memo: "memo" }'));
    await story.world.settled(60_000);
    story.spoke.line.cut();
    const late = await story.annAtSpoke.did(edit('remove: [calls, memo]'));
    await story.migrate();
    expect(await story.read()).toMatchObject(whole);
    return { ...story, late };
  }

  it.each([1, 2])('counts once, and can be undone and redone (%i replicas)', async (replicas) => {
    const { world, site, ann, late, heal, read } = await openSums(replicas);
    await heal();
    expect(await read()).toMatchObject(rest);

    const undo = await ann.did(`undo(transaction: "${late}", whole: true) { restored }`);

    expect(await read()).toMatchObject(whole);
    expect(await ann.undo(undo)).toEqual([1]);
    expect(await read()).toMatchObject(rest);
    expect(site.at(replicas - 1).log.filter(({ message }) => message.includes('has moved'))).toEqual([]);
    expect(world.errors).toEqual([]);
  });

  it('does not count again after a restart, although the sum has its former number', async () => {
    const { world, site, bob, release, heal, read } = await openSums(2);
    await heal();
    await bob.did(edit('increment: { visits: 5 }'));

    await site.deploy(release(moving));
    await world.settled(60_000);

    expect(await read()).toMatchObject({ visits: 6 });
  });

  it('its undo yields to a later count, and says so', async () => {
    const { ann, bob, late, heal, read } = await openSums();
    await heal();
    await bob.did(edit('increment: { visits: 10 }'));

    expect(await ann.undo(late)).toEqual([1, 'c visits WRITTEN_SINCE']);

    expect(await read()).toMatchObject({ ...whole, visits: 11 });
  });
});

it.each(['checkpoint', 'snapshot'])('a %s has the vacated fields and the replacements', async (source) => {
  const { world, site, ann, admin, offline, release, migrate, moved } = await openStory();
  const hub = site.at(0);
  async function reload() {
    await hub.restart({ system: { timing: { snapshotMinimumBytes: 1 } }, ...release(plain) });
    for (const letter of 'abc')
      await admin.did(`upsertWard(ward: { name: "${letter.repeat(100_000)}" }) { __typename }`);
    await world.pass(60_000);
    hub.kill();
    if (source === 'snapshot') hub.wipe();
    await hub.start(release(plain));
  }
  const device = await offline();
  await device.did(edit('set: { note: "third" }'));
  await migrate();
  await reload();
  await device.returns();
  await reload();

  const late = await ann.did(edit('remove: [note]'));
  await site.deploy(release(moving));
  await world.pass(60_000);

  expect(await moved()).toEqual({ ...kept, remark: undefined });
  expect(await ann.undo(late)).toEqual([1]);
  await admin.did(migration);
  expect(await moved()).toEqual({ ...kept, remark: 'third' });
});

describe('the undo of a late removal', () => {
  it.each([1, 2])('gives a member the moved values back, and a redo takes them (%i replicas)', async (replicas) => {
    const { world, ann, late, heal, moved } = await openLateRemoval({ replicas });
    await heal();
    expect(await moved()).toEqual(removed);

    const undo = await ann.did(`undo(transaction: "${late}", whole: true) { restored }`);

    expect(await moved()).toEqual(kept);
    expect(await ann.undo(late)).toEqual([0]);
    expect(await ann.undo(undo)).toEqual([1]);
    expect(await moved()).toEqual(removed);
    expect(world.errors).toEqual([]);
  });

  it('frees the undo of the write before it', async () => {
    const { ann, bob, late, former, heal, moved } = await openLateRemoval();
    await heal();
    expect(await bob.undo(former)).toContain('c note WRITTEN_SINCE');

    expect(await ann.undo(late)).toEqual([1]);

    expect(await bob.undo(former)).toEqual([1]);
    expect(await moved()).toEqual({ ...kept, remark: 'first' });
  });

  it.each([
    ['set: { remark: "newer" }', 'newer'],
    ['remove: [note]', undefined],
  ])('yields to a later %s, and says so', async (changes, remark) => {
    const { ann, bob, late, heal, moved } = await openLateRemoval();
    await heal();
    await bob.did(edit(changes));

    expect(await ann.undo(late)).toEqual([1, 'c remark WRITTEN_SINCE']);
    expect(await moved()).toEqual({ ...kept, remark });
  });

  it('is refused to a former member', async () => {
    const { ann, admin, late, heal } = await openLateRemoval();
    await heal();
    await admin.did(edit('set: { ward: "other" }'));

    expect(await ann.undo(late)).toBe('FORBIDDEN');
  });

  it('holds the completion back until a redo', async () => {
    const { world, site, ann, late, release, heal, moved } = await openLateRemoval();
    await site.deploy(release(plain));
    await heal();
    const undo = await ann.did(`undo(transaction: "${late}") { restored }`);

    await site.deploy(release(moving));
    await world.settled();

    expect(await moved()).toEqual(kept);
    const redo = await ann.did(`undo(transaction: "${undo}") { restored }`);
    expect(await moved()).toEqual(removed);
    expect(await ann.undo(redo)).toEqual([1]);
    expect(await moved()).toEqual(kept);
  });

  it('restores the old spelling at the spoke that had it', async () => {
    const { annAtSpoke, admin, late, heal, moved } = await openLateRemoval();
    await heal();

    expect(await annAtSpoke.undo(late)).toEqual([1]);

    await admin.did(migration);
    expect(await moved()).toEqual(kept);
  });

  it('lists a skip at a spoke that had the moved value, and works at the hub', async () => {
    const { world, spoke, ann, annAtSpoke, offline, migrate, moved } = await openStory();
    const device = await offline(spoke.at(0));
    await device.did(edit('remove: [note]'));
    await migrate();
    await world.settled(60_000);
    await device.returns();
    expect(await moved()).toEqual({ ...kept, remark: undefined });
    const [late] = spoke.at(0).tideline.replica.versions.withSight({ collection: 'charts', id: 'c' });

    expect(await annAtSpoke.undo(`${late?.transaction}`)).toContain('c note UNCERTAIN');

    expect(await ann.undo(`${late?.transaction}`)).toEqual([1]);
    expect(await moved()).toEqual(kept);
  });
});
