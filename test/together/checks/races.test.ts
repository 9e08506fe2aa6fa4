/** C60. Checked mutations that race at two replicas. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { createRoom, openHotel, race, read, stayIn, write } from './hotel.ts';

beforeEach(openWorld);

it.each(['book', 'bookByFind', 'bookBySum', 'bookAsGuest', 'bookByName'])(
  'C60: of the rivals for a free room, %s lets one win, and refuses the others',
  async (mutation) => {
    const site = await openHotel();
    await write(site.at(0), createRoom('blue'));
    await settled();

    const outcomes = await race(site.replicas, stayIn('blue', 1, 2, mutation), 4);

    expect(outcomes).toEqual({ ok: 1, TAKEN: 7 });
    for (const server of site.replicas)
      expect(await read(server, 'stays { totalCount }')).toEqual({ stays: { totalCount: 1 } });
    expect(World.present.errors).toEqual([]);
  },
);

it('a field that `get` has read, and a counter that a write has returned, hold too', async () => {
  const site = await openHotel();
  await write(site.at(0), `${createRoom('blue')} updateRoom(id: "blue", increment: { beds: 3 }) { __typename }`);
  await settled();

  expect(await race(site.replicas, 'hold(id: "blue", name: "Ann") { __typename }', 4)).toEqual({ ok: 1, TAKEN: 7 });
  expect(await race(site.replicas, 'takeBed(id: "blue") { __typename }', 4)).toEqual({ ok: 3, TAKEN: 5 });
  expect(await read(site.at(1), 'room(id: "blue") { beds }')).toEqual({ room: { beds: 0 } });
});

it('rivals that each build on the newest document all get their turn', async () => {
  const site = await openHotel({ replicas: 3 });

  expect(await race(site.replicas, 'append(room: "blue") { __typename }', 8)).toEqual({ ok: 24 });

  const { stays } = await read(site.at(0), 'stays(first: 99, orderBy: [{ to: ASC }]) { nodes { to } }');
  expect(stays.nodes).toEqual(Array.from({ length: 24 }, (_, index) => ({ to: index + 1 })));
});

it('checks that do not concern each other need one transaction each, beside the likes of their room', async () => {
  const site = await openHotel();
  await write(site.at(0), createRoom('blue'));
  await settled();
  const position = () => site.redis.redis.head()?.position ?? 0;
  const before = position();

  const outcomes = await Promise.all(
    site.replicas.flatMap((server, at) => [
      ...[0, 2, 4].map((day) => write(server, stayIn('red', day + at, day + at + 1))),
      write(server, 'enter(id: "blue") { __typename }'),
      write(server, 'updateRoom(id: "blue", increment: { likes: 1 }) { __typename }'),
    ]),
  );

  expect(outcomes).toEqual(Array(10).fill('ok'));
  expect(position() - before).toBe(10);
});

it('a replica without Redis refuses a checked mutation, and takes one that merges or only writes', async () => {
  const site = await openHotel();
  await write(site.at(0), createRoom('blue'));
  await settled();
  site.at(1).cutFromRedis();
  await write(site.at(0), stayIn('blue'));
  await settled();

  expect(await write(site.at(1), stayIn('blue'))).toBe('STORE_UNAVAILABLE');
  expect(await write(site.at(1), stayIn('blue', 1, 2, 'bookAnyway'))).toBe('ok');
  // The stay that it knows may have been cancelled since.
  expect(await write(site.at(1), stayIn('blue'))).toBe('STORE_UNAVAILABLE');
  expect(await write(site.at(1), 'rename(id: "blue", name: "Blue")')).toBe('ok');
});

it('a replica that starts from its checkpoint gives the verdicts of the others, without their history', async () => {
  const site = await openHotel({ replicas: 3 });
  await write(site.at(0), `${createRoom('blue')} ${stayIn('blue', 7, 8)}`);
  await settled();
  Object.assign(site.at(1).link.conditions, { latency: [900, 900], messageDelay: [900, 900] });
  const late = write(site.at(1), stayIn('blue'));
  await write(site.at(0), stayIn('blue'));
  await site.at(2).restart();

  expect(await late).toBe('TAKEN');
  await settled();
  for (const server of site.replicas)
    expect(await read(server, 'stays { totalCount }')).toEqual({ stays: { totalCount: 2 } });
});
