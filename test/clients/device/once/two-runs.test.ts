/** S60. A device sends its writes to sites that cannot reach each other. */
import { describe, expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { change, creation, openTills, removal, tea } from './tills.ts';

const ways = [
  ['hub', 'shop'],
  ['shop', 'hub'],
  ['shop', 'depot'],
  ['depot', 'shop'],
] as const;

describe.each(ways)('from the %s to the %s', (from, to) => {
  it('a removal takes both runs of a creation', async () => {
    await using world = await World.open();
    const { openUser, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    cut();

    await ann.saveTwice(creation('sale'), to);
    await ann.save(removal('sale'));
    await heal();

    await expectEverywhere([tea]);
    expect(ann.screens.at(-1)).toEqual([tea]);
    expect(ann.client.status.get()).toMatchObject({ refused: [], lost: [], waiting: 0 });
  });

  it('later writes replace both runs of an edit', async () => {
    await using world = await World.open();
    const { openUser, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    cut();

    await ann.saveTwice(change('tea', 'set: { price: 2 }, increment: { count: -1 }, add: { labels: ["new"] }'), to);
    await ann.save(change('tea', 'set: { price: 3 }, increment: { count: -2 }, discard: { labels: ["new"] }'));
    await ann.save(change('tea', 'remove: [count]'));
    await ann.save(change('tea', 'increment: { count: 5 }'));
    await heal();

    await expectEverywhere([{ ...tea, price: 3, count: 5 }]);
  });

  it('a sale with a generated id counts once, and keeps the edit of a colleague', async () => {
    await using world = await World.open();
    const { openUser, itemsAt, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    const bob = await openUser('bob', to);
    cut();

    await ann.saveTwice('sell', to);
    const [{ _id = '' } = {}] = (await itemsAt(to)).filter(({ note }) => note === 'sale');
    await bob.save(change(_id, 'set: { note: "by Bob" }'));
    await ann.save(change(_id, 'increment: { count: 2 }'));
    await heal();

    const sale = { _id, note: 'by Bob', price: null, count: 2, labels: [] };
    await expectEverywhere([sale, { ...tea, count: 9 }].sort((a, b) => (a._id < b._id ? -1 : 1)));
    expect(bob.screens.flat().filter((item) => item._id === 'tea' && Number(item.count) < 9)).toEqual([]);
  });

  it('an ordinary write of a colleague replaces both runs', async () => {
    await using world = await World.open();
    const { openUser, send, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    cut();

    await ann.saveTwice(`a: ${creation('a')} { __typename } b: ${creation('b')}`, to);
    await send(to, change('a', 'set: { note: "edited" }, increment: { count: 1 }'));
    await send(to, change('b', 'increment: { count: 1 }'));
    await send(to, removal('b'));
    await heal();

    await expectEverywhere([{ _id: 'a', note: 'edited', price: null, count: 1, labels: [] }, tea]);
  });

  it('later writes replace those that the other site has confirmed', async () => {
    await using world = await World.open();
    const { openUser, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    await ann.save(creation('sale'));
    cut();
    await ann.save(change('tea', 'set: { price: 2, note: "black" }, add: { labels: ["new"] }'));
    await ann.save(change('sale', 'set: { price: 2 }, increment: { count: 1 }'));

    ann.moveTo(to);
    await ann.save(change('tea', 'set: { price: 3 }, discard: { labels: ["new"] }'));
    await ann.save(removal('sale'));
    await world.pass(10_000);
    await heal();

    await expectEverywhere([{ ...tea, price: 3, note: 'black' }]);
    expect(ann.client.status.get()).toMatchObject({ refused: [], lost: [], waiting: 0 });
  });

  it('an earlier removal that arrives last leaves a later creation', async () => {
    await using world = await World.open();
    const { openUser, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    cut();
    await ann.saveTwice(removal('tea'), to);

    await ann.save(creation('tea'));
    await heal();

    await expectEverywhere([{ _id: 'tea', note: 'new', price: null, count: 0, labels: [] }]);
  });

  it('a removal of a row that only the other site has is not lost', async () => {
    await using world = await World.open();
    const { openUser, cut, heal, expectEverywhere } = await openTills(world);
    const ann = await openUser('ann', from);
    cut();
    await ann.save(creation('sale'));

    ann.moveTo(to);
    await ann.save(removal('sale'));
    await world.pass(10_000);
    await heal();
    await world.pass(60_000);

    await expectEverywhere([tea]);
    expect(ann.client.status.get()).toMatchObject({ refused: [], lost: [], waiting: 0 });
  });

  it('S60: a site that shows the first run answers the retry, and shows it once', async () => {
    await using world = await World.open();
    const { openUser, itemsAt, cut } = await openTills(world);
    const ann = await openUser('ann', from);

    await ann.saveTwice(change('tea', 'increment: { count: -1 }'), to, () => world.pass(500).then(cut));

    expect(await itemsAt(to)).toEqual([{ ...tea, count: 9 }]);
    expect(new Set(ann.screens.map(([item]) => item?.count))).toEqual(new Set([10, 9]));
    expect(ann.client.status.get()).toMatchObject({ refused: [], waiting: 0 });
  });
});
