/** A device writes at one of the linked sites what its user had seen at another. */
import { beforeEach, describe, expect, it } from 'vitest';
import { digestsOf } from '../../../../replica/values/value-digests.ts';
import { bearer, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld } from '../../../world/present.ts';
import { openCabin } from './cabin.ts';

beforeEach(openWorld);

const setRow = (row: number) => `updateSeat(id: "a", set: { row: ${row} })`;
const otherSeat = 'upsertSeat(seat: { _id: "b", row: 2 })';

const moves = [
  { from: 'hub', to: 'spoke' },
  { from: 'spoke', to: 'hub' },
] as const;

describe.each(moves)('from the $from to the $to, while the link is up', ({ from, to }) => {
  it.each([{ autoSync: true }, { sync: [{ collection: 'seats' }] }])(
    'an edit replaces the value that its user had seen, with %j',
    async (options) => {
      const cabin = await openCabin(from, options);
      cabin.device.goOffline();
      await cabin.annWrites(setRow(6));
      expect(await cabin.reach(to)).toEqual([]);
      for (const place of [from, to]) expect(await cabin.seatAt(place)).toEqual({ row: [6], meal: ['fish'] });
    },
  );

  it('so it does at a site that has gone on since, and is then cut off', async () => {
    const cabin = await openCabin(from);
    cabin.device.goOffline();
    await cabin.annWrites(setRow(6));
    await cabin.bobWrites('hub', otherSeat);
    await cabin.bobWrites('hub', 'updateSeat(id: "a", set: { meal: "soup" })');
    cabin.spoke.line.cut();
    expect(await cabin.reach(to)).toEqual([]);
    expect(await cabin.seatAt(to)).toEqual({ row: [6], meal: ['soup'] });
  });

  it.each(['hub', 'spoke'] as const)('an unseen edit at the %s stays as a conflict', async (place) => {
    const cabin = await openCabin(from);
    cabin.device.goOffline();
    await cabin.bobWrites(place, setRow(3));
    await cabin.annWrites(setRow(6));
    expect(await cabin.reach(to)).toEqual([]);
    for (const one of [from, to]) expect(await cabin.seatAt(one)).toEqual({ row: [6, 3], meal: ['fish'] });
  });

  it('an edit settles the conflict that its user had seen', async () => {
    const cabin = await openCabin(from);
    cabin.spoke.line.cut();
    await cabin.bobWrites('hub', setRow(3));
    await cabin.bobWrites('spoke', setRow(4));
    cabin.spoke.line.reopen();
    await cabin.world.pass(10_000);
    expect(await cabin.seatAt(from)).toEqual({ row: [4, 3], meal: ['fish'] });
    cabin.device.goOffline();
    await cabin.annWrites(setRow(6));
    await cabin.bobWrites('hub', otherSeat);
    cabin.spoke.line.cut();
    expect(await cabin.reach(to)).toEqual([]);
    expect(await cabin.seatAt(to)).toEqual({ row: [6], meal: ['fish'] });
  });

  it('a removal takes the row that its user had seen, with its counter and its hidden field', async () => {
    const cabin = await openCabin(from);
    await cabin.bobWrites('spoke', 'updateSeat(id: "a", increment: { drinks: 1 })');
    cabin.device.goOffline();
    await cabin.annWrites('updateSeat(id: "a", increment: { drinks: 1 })');
    await cabin.annWrites('removeSeat(id: "a")');
    await cabin.bobWrites('hub', otherSeat);
    expect(await cabin.reach(to)).toEqual([]);
    for (const place of [from, to]) expect(await cabin.seatAt(place)).toBeNull();
  });

  it.each(['set: { meal: "soup" }', 'increment: { drinks: 1 }', 'set: { remark: "loud" }'])(
    'a removal is refused for the unseen edit %s',
    async (edit) => {
      const cabin = await openCabin(from);
      cabin.device.goOffline();
      await cabin.annWrites('removeSeat(id: "a")');
      await cabin.bobWrites('hub', `updateSeat(id: "a", ${edit})`);
      expect(await cabin.reach(to)).toEqual(['PRECONDITION_FAILED']);
      expect(await cabin.seatAt(to)).toMatchObject({ row: [1] });
    },
  );

  it('a write that repeats the seen value keeps its other values, which only the server replaces', async () => {
    const cabin = await openCabin(from);
    cabin.device.goOffline();
    await cabin.bobWrites('hub', 'updateSeat(id: "a", set: { row: 1, meal: "soup" })');
    await cabin.annWrites('reseat(id: "a")');
    expect(await cabin.reach(to)).toEqual([]);
    expect((await cabin.seatAt(to))?.meal).toEqual(['none', 'soup']);
  });
});

describe('the digests of a request', () => {
  async function removeClaiming(replaced: unknown) {
    const cabin = await openCabin('hub');
    const basedOn = cabin.client.basedOn();
    await cabin.bobWrites('hub', 'updateSeat(id: "a", set: { remark: "loud" })');
    const causality = { basedOn, collections: ['seats'], lastContact: 'basedOn', client: 'tablet' };
    const response = await fetch(`${cabin.servers.spoke.url}/graphql`, {
      method: 'POST',
      headers: { ...bearer(await tokenOf({ sub: 'ann' })), 'content-type': 'application/json' },
      body: JSON.stringify({
        query: 'mutation { removeSeat(id: "a") { __typename } }',
        extensions: { causality, device: { seed: 'seed', replaced } },
      }),
    });
    const { errors } = await response.json();
    return errors?.[0];
  }

  it.each(['loud', 'wrong'])('tell nothing about a hidden field, with the guess "%s"', async (remark) => {
    const digests = [...digestsOf([], { row: 1, meal: 'fish', drinks: 2, remark })];
    const error = await removeClaiming([{ row: 'seats a', path: [], digests }]);
    expect(error.extensions.code).toBe('PRECONDITION_FAILED');
  });

  it.each([{}, [{ row: 'seats a' }], [{ row: 'seats a', path: [], digests: Array(1_001).fill('x') }]])(
    'are checked',
    async (replaced) => {
      expect((await removeClaiming(replaced)).message).toContain('extensions.device.replaced');
    },
  );
});

describe.each(moves)('from the $from to the $to, which lacks an edit that the user had seen', ({ from, to }) => {
  async function openApart(edit: string) {
    const cabin = await openCabin(from);
    cabin.spoke.line.cut();
    await cabin.bobWrites(from, `updateSeat(id: "a", ${edit})`);
    cabin.device.goOffline();
    const heal = async () => {
      cabin.spoke.line.reopen();
      await cabin.world.pass(15_000);
      expect(await cabin.seatAt(to)).toEqual(await cabin.seatAt(from));
      return cabin.seatAt(to);
    };
    return { ...cabin, heal };
  }

  it('her edit replaces that value, and leaves the other values of that edit', async () => {
    const cabin = await openApart('set: { row: 5, meal: "soup" }');
    await cabin.annWrites(setRow(6));
    expect(await cabin.reach(to)).toEqual([]);
    expect(await cabin.seatAt(to)).toEqual({ row: [6], meal: ['fish'] });
    expect(await cabin.heal()).toEqual({ row: [6], meal: ['soup'] });
  });

  it('a further edit, which she had not seen, stays as a conflict', async () => {
    const cabin = await openApart('set: { row: 5 }');
    await cabin.bobWrites(from, setRow(3));
    await cabin.annWrites(setRow(6));
    expect(await cabin.reach(to)).toEqual([]);
    expect(await cabin.heal()).toEqual({ row: [6, 3], meal: ['fish'] });
  });

  it.each(['set: { meal: "soup" }', 'increment: { drinks: 1 }'])('her removal takes %s', async (edit) => {
    const cabin = await openApart(edit);
    await cabin.annWrites('removeSeat(id: "a")');
    expect(await cabin.reach(to)).toEqual([]);
    expect(await cabin.heal()).toBeNull();
    await cabin.bobWrites('hub', 'upsertSeat(seat: { _id: "a", row: 9 })');
    await cabin.bobWrites('hub', 'updateSeat(id: "a", increment: { drinks: 1 })');
    expect((await cabin.servers.hub.ask('{ seat(id: "a") { drinks } }', {}, cabin.purser)).data).toEqual({
      seat: { drinks: 1 },
    });
  });
});
