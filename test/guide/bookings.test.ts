/** The calendar of docs/guide/bookings.md, on two devices at two replicas. */
import { beforeEach, expect, it } from 'vitest';
import type { ClientOptions } from '../../clients/client/api/types.ts';
import type { Resolvers } from '../../clients/client/client.ts';
import { tokenOf } from '../server/identity/tokens.ts';
import { openHotel, read, write } from '../together/checks/hotel.ts';
import { openWorld, settled } from '../world/present.ts';
import type { WorldServer } from '../world/server.ts';
import { World } from '../world/world.ts';
import { page, roomsAndStaff } from './bookings-page.ts';
import { definitionsOf, operationOf } from './page-code.ts';
import { blockOf } from './pages.ts';

const { default: collections, resolvers } = await definitionsOf<{ resolvers: Resolvers }>(page);
const [weekQuery = '', bookMutation = ''] = blockOf(page, 'jsx').text.match(/(?<=gql`)[^`]+/g) ?? [];

/** Runs the page's client.js. @returns the options that do not depend on a browser */
function clientOptions(): Partial<ClientOptions> {
  const body = blockOf(page, 'js').text.replaceAll(/^import .*|export const client =/gm, (text) =>
    text.startsWith('import') ? '' : 'return',
  );
  const portable = ({ url: _, accessToken: __, storage: ___, ...others }: ClientOptions) => others;
  return new Function('createClient', 'indexedDbStorage', 'resolvers', body)(portable, () => {}, resolvers);
}

/** @param date a day of this year, such as `03-02`, or a whole date */
const at = (date: string, hour = 0): string =>
  `${date.length === 5 ? `${new Date().getFullYear()}-` : ''}${date}T${String(hour).padStart(2, '0')}:00:00.000Z`;

async function openUser(name: string, server: WorldServer) {
  const device = await World.present.openDevice({ name, token: await tokenOf({ sub: name }), server });
  const { client } = device.openTab(clientOptions());
  await settled();
  return {
    device,
    client,
    /** @returns `booked`, `requested`, or the code of the error */
    async book(date: string, from: number, to: number, room = 'blue') {
      const slot = { room, startsAt: at(date, from), endsAt: at(date, to) };
      const { errors, extensions } = await client.execute(bookMutation, slot);
      return errors?.[0]?.extensions?.code ?? (extensions.pending ? 'requested' : 'booked');
    },
    /** @returns the bookings, or the code of the error */
    async week(from = '03-01', to = '03-08') {
      const { data, errors } = await client.execute(weekQuery, { room: 'blue', from: at(from), to: at(to) });
      return errors?.[0]?.extensions?.code ?? Object(data).bookings.nodes;
    },
  };
}

async function openCalendar() {
  const site = await openHotel({ collections });
  expect(await write(site.at(0), roomsAndStaff)).toBe('ok');
  await settled();
  return { server: site.at(0), ann: await openUser('ann', site.at(0)), bob: await openUser('bob', site.at(1)) };
}

beforeEach(openWorld);

it('of two users who book one slot offline, one gets it, and the other sees the refusal', async () => {
  const { ann, bob } = await openCalendar();
  for (const { device } of [ann, bob]) device.goOffline();

  expect([await ann.book('03-02', 9, 11), await bob.book('03-02', 10, 12)]).toEqual(['requested', 'requested']);
  expect(await bob.week()).toMatchObject([{ startsAt: at('03-02', 10), _pending: true }]);

  for (const { device } of [ann, bob]) device.goOnline();
  await settled();

  const refused = [ann, bob].flatMap(({ client }) => client.status.get().refused);
  expect(refused).toMatchObject([{ error: { code: 'TAKEN', message: 'The room is taken' } }]);
  const winner = refused[0]?.variables?.startsAt === at('03-02', 9) ? 10 : 9;
  for (const user of [ann, bob])
    expect(await user.week()).toMatchObject([{ startsAt: at('03-02', winner), _pending: false }]);
});

it('an offline device refuses a visibly taken slot, and takes the slots beside it', async () => {
  const { ann, bob } = await openCalendar();
  await ann.book('03-02', 9, 11);
  await settled();
  bob.device.goOffline();

  expect(await bob.book('03-02', 10, 12)).toBe('TAKEN');
  expect(await bob.book('03-02', 11, 12)).toBe('requested');
  expect(await bob.book('03-02', 11, 13)).toBe('TAKEN');
  expect(await bob.book('03-02', 10, 12, 'red')).toBe('requested');

  bob.device.goOnline();
  await settled();
  expect(bob.client.status.get()).toMatchObject({ refused: [], waiting: 0 });
  expect(await ann.week()).toHaveLength(2);
});

it('offline, a week that was never shown does not look free', async () => {
  const { ann, bob } = await openCalendar();
  const lastYear = new Date().getFullYear() - 1;
  const [before, after] = [`${lastYear - 1}-12-29`, `${lastYear}-01-05`];
  expect([await ann.book('06-02', 9, 11), await ann.book(before, 9, 11)]).toEqual(['booked', 'booked']);
  await bob.week();
  await bob.week('1990-01-01', '1990-01-08');
  await settled();
  bob.device.goOffline();

  expect(await bob.week('06-01', '06-08')).toMatchObject([{ startsAt: at('06-02', 9) }]);
  expect(await bob.week(`${lastYear - 1}-12-23`, `${lastYear - 1}-12-30`)).toBe('NOT_SYNCED');
  expect(await bob.week(before, after)).toBe('NOT_SYNCED');
});

it('the server refuses a reversed slot, an unknown room, a third decimal, and a former member', async () => {
  const { server, ann } = await openCalendar();

  expect(await ann.book('03-02', 11, 9)).toBe('TOO_SHORT');
  expect(await ann.book('03-02', 9, 11, 'attic')).toBe('DOCUMENT_NOT_FOUND');
  expect(await write(server, 'updateRoom(id: "red", set: { price: "10.005" }) { __typename }')).toBe('BAD_USER_INPUT');

  ann.device.goOffline();
  expect(await ann.book('03-02', 9, 11)).toBe('requested');
  await write(server, 'removeEmployee(id: "ann") { __typename }');
  ann.device.goOnline();
  await settled();
  expect(await read(server, 'bookings { totalCount }')).toEqual({ bookings: { totalCount: 0 } });
  expect(ann.client.status.get().refused.at(-1)?.error.code).toBe('FORBIDDEN');
});

it('the report sums each room and month exactly, and doctor has nothing to say about the checks', async () => {
  const { server, ann } = await openCalendar();
  for (const day of ['02-02', '02-03', '02-04', '03-02']) await ann.book(day, 9, 11);
  await ann.book('02-02', 9, 11, 'red');

  const { data, errors } = await ann.client.execute(operationOf(page, 'Revenue').text);
  expect(errors).toBeUndefined();
  expect(Object(data).bookingsAggregate.groups).toEqual([
    { key: { roomDocument: { name: 'Blue' }, startsAt: at('01-31', 23) }, count: 3, price: { sum: '30.3' } },
    {
      key: { roomDocument: { name: 'Blue' }, startsAt: expect.stringMatching(/-02-2\dT23/) },
      count: 1,
      price: { sum: '10.1' },
    },
    { key: { roomDocument: { name: 'Red' }, startsAt: at('01-31', 23) }, count: 1, price: { sum: '7.25' } },
  ]);
  const { replica } = await read(server, 'replica { inspection { findings { text } } }');
  expect(JSON.stringify(replica.inspection.findings)).not.toContain('checks of');
});
