/** The tool `aggregate` of an app's resolvers. */
import { describe, expect, expectTypeOf, it } from 'vitest';
import { World } from '../world/world.ts';
import { openAt, openBookings } from './bookings.ts';

const none = { sum: null, avg: null, min: null, max: null };

describe.each(['server', 'device'] as const)('at the %s', (place) => {
  it('aggregate gives the values of the generated field, without those that the caller may not read', async () => {
    await using world = await World.open();
    const { read, send } = await openAt(world, place);
    const numbers = '{ sum avg min max }';
    const generated = await send(`{ bookingsAggregate(groupBy: [room]) {
      groups { key { room } count price ${numbers} guests ${numbers} serial ${numbers} } } }`);

    const result = await read(({ aggregate }) => aggregate('bookings', { groupBy: ['room'] }));

    expect(result).toEqual(Object(generated.data).bookingsAggregate);
    expect(Object(result).groups).toMatchObject([
      { key: { room: 'blue' }, count: 1, guests: none },
      { key: { room: 'red' }, count: 2, price: { sum: '0.3' }, guests: { sum: 5, avg: 2.5, min: 1, max: 4 } },
    ]);
    expect(await read(({ aggregate }) => aggregate('bookings').groups[0]?.margin.sum ?? 0)).toMatch(/not read margin/);
  });

  it('aggregate takes the options of the generated field, and refuses others', async () => {
    await using world = await World.open();
    const { read } = await openAt(world, place);
    const keys = (options: object) =>
      read(({ aggregate }) => aggregate('bookings', options).groups.map(({ key, count }) => [key, count]));

    expect(await keys({ groupBy: ['startsAt'], period: 'MONTH', timeZone: 'Europe/Berlin' })).toEqual([
      [{ startsAt: '2029-12-31T23:00:00.000Z' }, 1],
      [{ startsAt: '2030-01-31T23:00:00.000Z' }, 2],
    ]);
    expect(await keys({ groupBy: ['roomId'], first: 1 })).toEqual([[{ roomId: 'blue' }, 1]]);
    expect(await keys({ groupBy: ['serial'], where: { guests: { eq: 1 } } })).toEqual([
      [{ serial: '9007199254740993' }, 1],
    ]);
    expect(await keys({ where: { guests: { gt: 9 } } })).toEqual([]);
    expect(await keys({ groupBy: ['rom'] })).toMatch(/^groupBy.0: bookings has no field rom/);
    expect(await keys({ groupBy: ['extra'] })).toMatch(/^groupBy.0: extra is of the kind json/);
    expect(await keys({ groupBy: 'room' })).toMatch(/^groupBy: must be a list/);
    expect(await keys({ groupBy: ['margin'] })).toMatch(/you may not read margin/);
    expect(await keys({ groupBy: ['day'], period: 'HOUR' })).toMatch(/^period: must be DAY/);
  });

  it('an aggregate in a mutation has the writes before it, and none of those after it', async () => {
    await using world = await World.open();
    const { write } = await openAt(world, place);

    const sums = await write(({ aggregate, upsert }) => {
      const where = { roomId: { eq: 'red' } };
      const before = aggregate('bookings', { where });
      upsert('bookings', { room: 'red', price: '1.05' });
      const after = aggregate('bookings', { where });
      expectTypeOf(after.groups[0]?.price.sum).toEqualTypeOf<string | null | undefined>();
      expectTypeOf(after.groups[0]?.guests.sum).toEqualTypeOf<number | null | undefined>();
      return [before, after].map(({ groups }) => groups[0]?.price.sum);
    });

    expect(sums).toEqual(['0.3', '1.35']);
  });
});

it('an offline device aggregates what it has synced, and no range of which it lacks rows', async () => {
  await using world = await World.open();
  const where = { roomId: { eq: 'red' } };
  const { device, phone } = await openBookings(world, { sync: [{ collection: 'bookings', where }] });
  phone.goOffline();

  expect(await device.read(({ aggregate }) => aggregate('bookings', { where }).groups[0]?.count)).toBe(2);
  expect(await device.read(({ aggregate }) => aggregate('bookings').groups[0]?.count)).toMatch(/may lack documents/);
});

it('autoSync loads the rows of an aggregate, so that it has the offline writes', async () => {
  await using world = await World.open();
  const { device, phone, client } = await openBookings(world, { sync: [], autoSync: true });
  const where = { room: { eq: 'red' }, startsAt: { gt: new Date('2030-02-01T00:00:00Z') }, guests: undefined };
  const sum = () => device.read(({ aggregate }) => aggregate('bookings', { where }).groups[0]?.price.sum);
  expect(await sum()).toBe('0.2');
  await client.preload('{ read }');
  phone.goOffline();

  await device.write(
    ({ upsert }) => upsert('bookings', { room: 'red', startsAt: '2030-03-01T00:00:00Z', price: '1' }).id,
  );

  expect(await sum()).toBe('1.2');
});
