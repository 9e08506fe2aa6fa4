/** A hub that went back uses positions again (S19). */
import { describe, expect, it } from 'vitest';
import { operationLimits } from '../../../common/limits/operations.ts';
import { decodeToken } from '../../../replica/names/causality-token.ts';
import type { Message } from '../../../replica/sites/messages.ts';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { upserting } from '../site.ts';
import { lowered } from './limits.ts';
import type { Site } from './network.ts';
import { pauseOf } from './restores.ts';
import { at, type Shops, shops } from './shops.ts';

const outcomeAt = ({ network }: Shops, { nodes }: Site, token: string) =>
  network.settled(
    nodes[1].replica.waitFor(token, operationLimits.tokenWaitMilliseconds).then(
      () => 'reached',
      (error) => error.code,
    ),
  );

async function outcomesAt(all: Shops, site: Site, tokens: readonly string[]) {
  const outcomes: string[] = [];
  for (const token of tokens) outcomes.push(await outcomeAt(all, site, token));
  return outcomes;
}

/** Writes documents at the hub, each in a transaction of its own. Returns their tokens. */
async function written({ hub, write }: Shops, name: string, count: number, collection = 'stock') {
  const tokens: string[] = [];
  for (let index = 0; index < count; index += 1)
    tokens.push(await write(hub, upserting(collection, { _id: `${name}${index}` })));
  return tokens;
}

const lastPositionOf = (tokens: readonly string[]) =>
  Math.max(...tokens.map((token) => decodeToken(token, 'token').position));

const withoutMarks = (message: Message): Message =>
  message.kind === 'page' ? { ...message, marks: undefined } : message;

/** The hub loses ten writes that the east has got, while the link to the east is down. */
async function restoredBehindEast(all: Shops) {
  const { network, hub, east, settle } = all;
  const kept = await written(all, 'kept', 3);
  await settle();
  const saved = hub.server.save();
  const lost = await written(all, 'lost', 10);
  await settle();
  east.line.cut();
  hub.restore(saved);
  await network.until('the hub', () => hub.isReady);
  const later = await written(all, 'later', 3);
  expect(lastPositionOf(later)).toBeLessThan(lastPositionOf(lost));
  return { kept, lost, later };
}

const reached = (count: number) => Array(count).fill('reached');
const behind = (count: number) => Array(count).fill('REPLICA_BEHIND');

describe('S19: a spoke whose hub went back', () => {
  it('tells new tokens from old ones before it has reached the hub', async () => {
    const all = await shops(1);
    const { kept, lost, later } = await restoredBehindEast(all);

    expect(await outcomesAt(all, all.east, later)).toEqual(behind(3));
    expect(await outcomesAt(all, all.east, [...kept, ...lost])).toEqual(reached(13));
  });

  it('does the same while it is paused, and after a start from a snapshot', async () => {
    const all = await shops(2);
    const { network, east } = all;
    const { kept, later } = await restoredBehindEast(all);
    for (const node of east.nodes) node.restart({ losesDisk: true });
    await network.until('the spoke', () => east.isReady);
    expect(await outcomesAt(all, east, [...kept, ...later])).toEqual([...reached(3), ...behind(3)]);

    east.line.isUp = true;
    await pauseOf(all);

    expect(await outcomesAt(all, east, [...kept, ...later])).toEqual([...reached(3), ...behind(3)]);
  });

  it('waits for the token of a spoke that follows the restored hub', async () => {
    const all = await shops(3, { isLinked: false });
    const { network, east, west, write } = all;
    east.line.isUp = true;
    await all.settle();
    await restoredBehindEast(all);
    west.line.isUp = true;
    await network.until('the west', () => 'later2' in at(west, 'stock'));

    const ofWest = await write(west, upserting('notes', { _id: 'local' }));

    expect(await outcomeAt(all, east, ofWest)).toBe('REPLICA_BEHIND');
  });

  it('takes the marks of the new history with its next refresh', async () => {
    const all = await shops(4);
    const { network, east, west } = all;
    west.line.cut();
    const { kept, lost, later } = await restoredBehindEast(all);
    const past = await written(all, 'past', 10);
    east.line.isUp = true;
    await pauseOf(all);
    await network.settled(east.nodes[0].replica.hub.acceptLoss());
    await all.settle();
    expect(await outcomesAt(all, east, lost.slice(0, 1))).toEqual(['TOKEN_UNREACHABLE']);

    east.line.cut();

    expect(await outcomesAt(all, east, [...kept, ...later, ...past])).toEqual(reached(16));
    expect(await outcomesAt(all, east, lost.slice(1))).toEqual(behind(9));
  });

  it('forgets what the hub has said about the tokens of its lost history', async () => {
    const all = await shops(10);
    const { network, hub, east, west, write } = all;
    const saved = hub.server.save();
    // Only the hub can say that the east has the write of another spoke.
    const lost = await write(west, upserting('stock', { _id: 'tea' }));
    const ofHub = await write(hub, upserting('stock', { _id: 'milk' }));
    expect(await outcomesAt(all, east, [ofHub, lost])).toEqual(reached(2));
    west.line.cut();
    hub.restore(saved);
    await pauseOf(all);

    await network.settled(east.nodes[0].replica.hub.acceptLoss());
    await all.settle();

    expect(at(east, 'stock')).toEqual({});
    for (const site of [hub, east]) expect(await outcomesAt(all, site, [ofHub, lost])).toEqual(behind(2));
  });

  it('waits for new tokens of a hub that sends no marks, once it has reached that hub', async () => {
    const all = await shops(5);
    all.east.line.changes = withoutMarks;
    const { later } = await restoredBehindEast(all);

    all.east.line.isUp = true;
    await pauseOf(all);

    expect(await outcomesAt(all, all.east, later)).toEqual(behind(3));
  });

  it.for(Array.from({ length: scaled(6) }, (_, index) => firstSeed + index))(
    'reaches only tokens whose writes it shows: seed %i',
    async (seed) => {
      using _ = lowered({ keptMarks: 300, pageMarks: 40 });
      const all = await shops(seed);
      const { network, hub, east, west } = all;
      const { random } = network;
      const tokens = new Map<string, string>();
      let saved = hub.server.save();
      west.line.cut();

      for (let round = 0; round < 12; round += 1) {
        const made = await written(all, `r${round}-`, 1 + random.below(60));
        for (const [index, token] of made.entries()) tokens.set(token, `r${round}-${index}`);
        await network.pass(random.below(2_000));
        for (let looks = 0; looks < 6; looks += 1) {
          const [token, id] = random.pick(looks < 3 ? [...tokens].slice(-made.length) : [...tokens]);
          if ((await outcomeAt(all, east, token)) === 'reached') expect(at(east, 'stock')).toHaveProperty(id);
        }
        if (random.chance(0.5)) east.line.cut();
        else east.line.isUp = true;
        if (random.chance(0.3)) saved = hub.server.save();
        else if (random.chance(0.4)) hub.restore(saved);
        await network.until('the hub', () => hub.isReady);
        if (random.chance(0.5)) await network.settled(east.nodes[0].replica.hub.acceptLoss());
      }

      expect(network.bugs).toEqual([]);
    },
  );
});

describe('S19: a spoke without its link', () => {
  it('reaches the tokens of writes outside its scope, from its absence, and from before its first link', async () => {
    const all = await shops(6, { isLinked: false });
    const { east, settle } = all;
    const tokens = [all.hub.nodes[0].replica.token];
    for (const name of ['first', 'second']) {
      tokens.push(...(await written(all, name, 150, 'notes')));
      east.line.isUp = true;
      await settle();
      tokens.push(...(await written(all, `${name}-linked`, 5, 'notes')), ...(await written(all, name, 1)));
      await settle();
      east.line.cut();
    }

    expect(await outcomesAt(all, east, tokens)).toEqual(reached(313));
  });

  it('reaches the old tokens of a hub that sends no marks, and gets their marks after its upgrade', async () => {
    const all = await shops(7);
    const { east, settle } = all;
    east.line.changes = withoutMarks;
    const tokens = await written(all, 'old', 3);
    await settle();
    east.line.cut();
    expect(await outcomesAt(all, east, tokens)).toEqual(reached(3));

    east.line.changes = undefined;
    east.line.isUp = true;
    const { later } = await restoredBehindEast(all);

    expect(await outcomesAt(all, east, [...tokens, ...later])).toEqual([...reached(3), ...behind(3)]);
  });

  it('keeps a bounded number of marks, and needs the link for older tokens', async () => {
    using _ = lowered({ keptMarks: 200 });
    const all = await shops(8);
    const { east, settle } = all;
    const tokens = await written(all, 'd', 700);
    await settle();
    east.line.cut();

    expect(Object.keys(at(east, '__hubMarks'))).toHaveLength(3);
    expect(await outcomesAt(all, east, tokens.slice(-202))).toEqual([...behind(2), ...reached(200)]);
    east.line.isUp = true;
    await settle();
    expect(await outcomesAt(all, east, tokens.slice(0, 1))).toEqual(reached(1));
  });

  it('gets only the newest marks after a long absence, and no mark twice', async () => {
    using _ = lowered({ pageMarks: 20 });
    const all = await shops(9);
    const { east, settle } = all;
    east.line.cut();
    const tokens = await written(all, 'd', 30);
    let marks = 0;
    east.line.received = (message) => {
      if (message.kind === 'page' && message.end && message.marks)
        marks += message.end.cursor.position - message.marks.after;
    };

    for (let connection = 0; connection < 2; connection += 1) {
      east.line.isUp = true;
      await settle();
      east.line.cut();
    }

    expect(marks).toBe(20);
    expect(await outcomesAt(all, east, tokens)).toEqual([...behind(10), ...reached(20)]);
  });
});
