/** C60. Checks whose filter the log cannot have exactly, among more documents than a commit hashes. */
import { beforeEach, expect, it } from 'vitest';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { openWorld, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { openHotel, race, read, write } from './hotel.ts';

beforeEach(openWorld);

const bookAs = (guest: string) => `bookAsGuest(room: "blue", from: 1, to: 2, guest: "${guest}") { __typename }`;
const bookWith = (guest: string) => `bookWithGuest(room: "blue", guest: "${guest}") { __typename }`;
const rename = (id: string, guest: string) => `updateStay(id: "${id}", set: { guest: "${guest}" }) { __typename }`;

async function openLargeHotel() {
  const site = await openHotel({ replicas: 3 });
  const stays = Array.from(
    { length: transactionLimits.hashedNearMatches + 1 },
    (_, n) => `{ _id: "${n}", guest: "g${n}" }`,
  );
  await write(site.at(0), `upsertStays(documents: [${stays}]) { __typename }`);
  await settled();
  return site;
}

it('one rival for a name wins, and rivals for other names all do', async () => {
  const site = await openLargeHotel();

  expect(await race(site.replicas, bookAs('Ann'), 3)).toEqual({ ok: 1, TAKEN: 8 });
  const others = site.replicas.flatMap((server, at) => [0, 1].map((n) => write(server, bookAs(`Bob ${at} ${n}`))));
  expect(await Promise.all(others)).toEqual(Array(6).fill('ok'));
  expect(World.present.errors).toEqual([]);
});

const leave = 'removeStay(id: "7") { __typename }';

it.each([
  ['a document has begun to match', rename('7', 'ANN'), bookAs('Ann'), 'TAKEN'],
  ['a match has stopped matching', rename('7', 'Ann'), bookWith('G7'), 'UNKNOWN'],
  ['a match is removed', leave, bookWith('G7'), 'UNKNOWN'],
  ['a match is removed, and another document is new', `${leave} ${bookAs('Cy')}`, bookWith('G7'), 'UNKNOWN'],
  ['another document has changed', rename('8', 'Cy'), bookWith('G7'), 'ok'],
])('if %s, all replicas agree, also one that lacks the recent changes', async (_, rival, checked, outcome) => {
  const site = await openLargeHotel();
  const position = () => site.redis.redis.head()?.position ?? 0;
  const before = position();
  Object.assign(site.at(1).link.conditions, { latency: [900, 900], messageDelay: [900, 900] });
  const late = write(site.at(1), checked);
  await write(site.at(0), rival);
  await site.at(2).restart();
  expect(position()).toBe(before + 1);

  expect(await late).toBe(outcome);
  expect(position()).toBe(before + (outcome === 'ok' ? 3 : 2));
  await settled();
  const stays = 'stays(first: 999) { nodes { _id guest } }';
  for (const server of site.replicas) expect(await read(server, stays)).toEqual(await read(site.at(0), stays));
});

it("a check waits for its replica's undecided write to a document that will match", async () => {
  const server = (await openLargeHotel()).at(0);

  const outcomes = await Promise.all([
    write(server, 'renameGuest(id: "7", guest: "ANN")'),
    write(server, bookAs('Ann')),
  ]);

  expect(outcomes).toEqual(['ok', 'TAKEN']);
});
