/** A device moves to a linked site that lacks writes of the site that it has left. */
import { describe, expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { creation, openSites, removal, sale, seatOf } from './sites.ts';

const ways = [
  ['hub', 'shop'],
  ['shop', 'hub'],
  ['shop', 'depot'],
] as const;

describe.each(ways)('a move from the %s to the %s', (from, to) => {
  it.each([
    ['cut', { sync: [{ collection: 'seats' }] }],
    ['freeze', { autoSync: true }],
    ['heal', { autoSync: true }],
  ] as const)('lets two devices see each other within 5 s (the link: %s)', async (fault, options) => {
    await using world = await World.open();
    const { shop, openUser, heal } = await openSites(world);
    const ann = await openUser('ann', from, options);
    const bob = await openUser('bob', from, options);
    shop.line[fault]();
    await ann.save(seatOf('b', 2));

    ann.moveTo(to);
    bob.moveTo(to);
    await ann.client.execute(seatOf('a', 7));

    await bob.shows('a:7+0 b:2+0');
    await world.within(5_000, Promise.all([ann.client.synced(), bob.client.synced()]));
    await heal();
    expect([...ann.codes, ...bob.codes]).toEqual([]);
    expect(ann.screens).toEqual(['a:1+0 b:2+0', 'a:7+0 b:2+0']);
  });

  it('V172: keeps confirmed mutations on screen in all tabs and across a reload, and shows each once', async () => {
    await using world = await World.open();
    const { shop, openUser, heal, storedAt } = await openSites(world);
    const ann = await openUser('ann', from);
    await ann.save(sale('b'));
    await world.pass(1_000);
    shop.line.cut();
    for (const mutation of [seatOf('a', 7), sale('b'), creation('c')]) await ann.save(mutation);
    const saved = 'a:7+0 b:2+2 c:0+0';
    const second = ann.openTab();
    await second.shows(saved);
    const screensBefore = ann.screens.length;

    ann.moveTo(to);
    await world.pass(200_000);
    await world.within(5_000, ann.client.synced());
    second.kill();
    const reloaded = ann.openTab();
    await world.pass(10_000);
    expect(await storedAt(to)).toBe('a:1+0 b:2+1');
    expect(reloaded.client.status.get().waiting).toBe(0);
    await heal();

    expect([ann.screens.slice(screensBefore), second.screens, reloaded.screens]).toEqual([[], [saved], [saved]]);
    expect([...ann.codes, ...second.codes, ...reloaded.codes]).toEqual([]);
    expect(await storedAt(to)).toBe(saved);
    expect(await ann.storedKeys('outbox write')).toEqual([]);
  });

  it('takes later writes to rows that only the former site has', async () => {
    await using world = await World.open();
    const { shop, openUser, storedAt } = await openSites(world);
    const ann = await openUser('ann', from);
    shop.line.cut();
    for (const mutation of [creation('c'), creation('d'), seatOf('a', 7), sale('b')]) await ann.save(mutation);
    const screensBefore = ann.screens.length;

    ann.moveTo(to);
    for (const mutation of [removal('c'), seatOf('d', 4), seatOf('a', 8)]) await ann.client.execute(mutation);
    await world.within(5_000, ann.client.synced());

    expect(ann.screens.slice(screensBefore)).toEqual(['a:7+0 b:2+1 d:0+0', 'a:7+0 b:2+1 d:4+0', 'a:8+0 b:2+1 d:4+0']);
    expect(await storedAt(to)).toBe('a:8+0 b:2+0 d:4+0');
    expect([...ann.codes]).toEqual([]);
  });

  it("keeps the removal of a colleague's row that has left the screen with the move", async () => {
    await using world = await World.open();
    const { shop, openUser, heal, storedAt } = await openSites(world);
    const ann = await openUser('ann', from);
    const bob = await openUser('bob', from);
    shop.line.cut();
    await bob.save(creation('c'));
    await ann.shows('a:1+0 b:2+0 c:0+0');
    ann.moveTo(to);
    await ann.shows('a:1+0 b:2+0');

    void ann.client.execute(removal('c'));
    await world.pass(1_000);
    await ann.client.execute(sale('a'));
    await world.until(async () => (await storedAt(to)) === 'a:1+1 b:2+0', 5_000);
    await heal();

    // The device no longer has the row's values, so a spoke cannot tell that Ann has seen all of it, and asks her.
    const { refused } = ann.client.status.get();
    expect(refused.map(({ error }) => error.code)).toEqual(to === 'hub' ? [] : ['PRECONDITION_FAILED']);
    for (const write of refused) await write.retry();
    await world.pass(5_000);
    expect(await storedAt('hub')).toBe('a:1+1 b:2+0');
    expect(ann.client.status.get()).toMatchObject({ waiting: 0, refused: [], lost: [], error: undefined });
  });

  it("lets other mutations pass an edit of a colleague's row that the site lacks", async () => {
    await using world = await World.open();
    const { shop, openUser, heal, storedAt } = await openSites(world);
    const ann = await openUser('ann', from);
    const bob = await openUser('bob', from);
    shop.line.cut();
    await bob.save(creation('c'));
    await ann.shows('a:1+0 b:2+0 c:0+0');

    ann.lines[from].cut();
    for (const mutation of [seatOf('c', 3), sale('a'), sale('c')]) await ann.client.execute(mutation);
    ann.moveTo(to);
    await world.until(async () => (await storedAt(to)) === 'a:1+1 b:2+0', 8_000);
    await world.pass(60_000);
    await ann.client.execute(sale('b'));
    await world.until(async () => (await storedAt(to)) === 'a:1+1 b:2+1', 2_000);
    await heal();

    expect(await storedAt('hub')).toBe('a:1+1 b:2+1 c:3+1');
    expect(ann.client.status.get()).toMatchObject({ waiting: 0, refused: [], lost: [], error: undefined });
  });
});
