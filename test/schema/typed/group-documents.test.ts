/** The key of a group shows the document to which it refers. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { operator, person } from '../../access/rights.ts';
import { openBookings } from '../../device/bookings.ts';
import { World } from '../../world/world.ts';
import { type Api, openApi } from '../api.ts';

const collections = {
  floors: t.collection('Floor', { name: t.string() }, { access: { read: t.signedIn } }),
  rooms: t.collection(
    'Room',
    { name: t.string(), floor: t.reference('floors'), keeper: t.string() },
    { access: { read: t.signedIn({ keeper: { eq: t.claim('sub') } }) } },
  ),
  bookings: t.collection(
    'Booking',
    { room: t.reference('rooms'), spares: t.setOf(t.reference('rooms')) },
    { access: { read: t.signedIn } },
  ),
};
const definitions = checkDefinitions(collections);
const firstRows = `
  upsertFloor(floor: { _id: "top", name: "Top" }) { __typename }
  upsertRooms(documents: [{ _id: "a", name: "A", floor: "top", keeper: "ann" }, { _id: "b", name: "B", keeper: "bob" }]) { __typename }
  upsertBookings(documents: [{ _id: "1", room: "a", spares: ["a"] }, { _id: "2", room: "b" }]) { __typename }`;
const rename = (id: string, name: string) => `updateRoom(id: "${id}", set: { name: "${name}" }) { __typename }`;
const names = (groups: readonly { key: { roomDocument: { name: string } | null } }[]) =>
  groups.map(({ key }) => key.roomDocument?.name ?? null);

describe('at the server', () => {
  let api: Api;
  const write = (fields: string) => api.as(operator).run(`mutation { ${fields} }`);
  beforeEach(async () => {
    api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
    await write(firstRows);
  });
  afterEach(() => api[Symbol.asyncDispose]());

  it('a key has the id under both names, and the document if the caller sees it', async () => {
    const report = await api.as(person('ann')).run(`{
      byRoom: bookingsAggregate(groupBy: [room]) { groups { key { room roomId roomDocument { name } } } }
      bySpare: bookingsAggregate(groupBy: [spares]) { groups { key { sparesDocument { name } roomDocument { name } } } } }`);

    expect(report).toEqual({
      byRoom: {
        groups: [
          { key: { room: 'a', roomId: 'a', roomDocument: { name: 'A' } } },
          { key: { room: 'b', roomId: 'b', roomDocument: null } },
        ],
      },
      bySpare: {
        groups: [
          { key: { sparesDocument: null, roomDocument: null } },
          { key: { sparesDocument: { name: 'A' }, roomDocument: null } },
        ],
      },
    });
  });

  it('L64: a subscription follows the documents in its keys, under the rules of each subscriber', async () => {
    const text = `subscription { report: bookingsAggregate(groupBy: [room]) {
      changed { key { roomDocument { name floor { name } } } } removed { key { room } } } }`;
    await using ofAnn = await api.as(person('ann')).subscribe(text);
    await using ofBob = await api.as(person('bob')).subscribe(text);
    const next = async (subscription = ofAnn) => Object(await subscription.next()).report;
    expect([names((await next()).changed), names((await next(ofBob)).changed)]).toEqual([
      ['A', null],
      [null, 'B'],
    ]);

    await write(rename('b', 'Hidden from Ann'));
    expect(names((await next(ofBob)).changed)).toEqual([null, 'Hidden from Ann']);
    await write(rename('a', 'Renamed'));
    expect(names((await next()).changed)).toEqual(['Renamed', null]);
    await write('updateFloor(id: "top", set: { name: "Roof" }) { __typename }');
    expect((await next()).changed[0].key.roomDocument.floor).toEqual({ name: 'Roof' });
    await write(`${rename('a', 'Both')} updateBooking(id: "2", set: { room: "c" }) { __typename }`);
    const both = await next();
    expect([names(both.changed), both.removed]).toEqual([['Both', null], [{ key: { room: 'b' } }]]);
    await write('upsertRoom(room: { _id: "c", name: "New", keeper: "ann" }) { __typename }');
    expect(names((await next()).changed)).toEqual(['Both', 'New']);
    await write('updateRoom(id: "a", set: { keeper: "bob" }) { __typename }');
    expect(names((await next()).changed)).toEqual([null, 'New']);
  });
});

it.each([
  ['a query', 'query', 'server', []],
  ['a query', 'query', 'offline device', undefined],
  ['a subscription', 'subscription', 'offline device', undefined],
] as const)('%s that a client watches follows a key: %s at the %s', async (_, operation, place, sync) => {
  await using world = await World.open();
  const { client, phone, ask } = await openBookings(world, sync && { sync });
  if (place !== 'server') phone.goOffline();
  let shown: unknown;
  const text = `${operation} { report: bookingsAggregate(groupBy: [room]) { groups { key { roomId roomDocument { name } } } } }`;
  client.watch(text, {}, ({ data }) => {
    shown = Object(data).report?.groups;
  });
  const groups = (red: string) => [
    { key: { roomId: 'blue', roomDocument: { name: 'Blue' } } },
    { key: { roomId: 'red', roomDocument: { name: red } } },
  ];
  await world.settled();
  expect(shown).toEqual(groups('Red'));

  const mutation = `mutation { ${rename('red', 'Ruby')} }`;
  await (place === 'server' ? ask(mutation) : client.execute(mutation));
  await world.settled();

  expect(shown).toEqual(groups('Ruby'));
});

it('autoSync loads the documents of the keys for a device that has the rows of a report', async () => {
  await using site = await createTestSite({ collections: t.defineCollections(collections) });
  await site.admin.execute(`mutation { ${firstRows} }`);
  const phone = await site.user('ann').device({ sync: [{ collection: 'bookings' }], autoSync: true });
  const report = '{ bookingsAggregate(groupBy: [room]) { groups { key { roomDocument { name } } } } }';
  await phone.client.preload(report);
  await phone.goOffline();

  const { data, extensions } = await phone.execute(report);

  expect(names(Object(data).bookingsAggregate.groups)).toEqual(['A', null]);
  expect(extensions?.stale).toBeFalsy();
});
