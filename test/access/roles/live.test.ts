/** Whatever stays open follows a change of its user's roles. */
import { beforeEach, describe, expect, it } from 'vitest';
import { tokenOf } from '../../server/identity/tokens.ts';
import { eventReader } from '../../servers/event-reader.ts';
import type { ProxyBehaviour } from '../../world/network/proxy.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import {
  admin,
  book,
  bookingIds,
  employ,
  idsIn,
  openClinic,
  post,
  resolvers,
  socketOf,
  user,
  write,
} from './clinic.ts';

beforeEach(openWorld);

const live = `subscription ${bookingIds}`;
const demoteAndBook = `
  updateEmployee(id: "of ann", set: { roles: [] }) { __typename }
  createBooking(booking: { _id: "secret" }) { __typename }`;

it('a subscription misses even the transaction that demotes its user, and a colleague stays undisturbed', async () => {
  const { a, b } = await openClinic();
  await employ(a, 'ann', ['desk']);
  await employ(a, 'bob', ['desk']);
  await settled();
  const [ann, bob] = [socketOf(b, await user('ann')), socketOf(b, await user('bob'))];
  const ofAnn = ann.subscribe(live);
  const watched = ann.subscribe(bookingIds, { extensions: { live: true } });
  await settled();
  const ofBob = bob.subscribe(live);
  const viewed = socketOf(b, admin).subscribe(live, { extensions: { viewAs: { sub: 'ann' } } });
  await settled();

  await write(a, demoteAndBook);
  await settled();

  for (const results of [ofAnn, watched, viewed]) expect(results.map(idsIn)).toEqual([['anns', 'other'], ['anns']]);
  expect(ofBob.map(idsIn)).toEqual([
    ['anns', 'other'],
    ['anns', 'other', 'secret'],
  ]);
  expect(bob.connections).toBe(1);
});

it('a write that leaves the roles as they are closes nothing', async () => {
  const { a } = await openClinic();
  await employ(a, 'ann', ['desk']);
  const ann = socketOf(a, await user('ann', 'owner'));
  ann.subscribe(live);
  await settled();

  await employ(a, 'ann', ['desk', 'owner'], 'second');
  await write(a, 'removeEmployee(id: "of ann") { __typename }');
  await settled();

  expect(ann.connections).toBe(1);
});

it('an owner who resigns over a socket gets the answer', async () => {
  const { a } = await openClinic();
  await employ(a, 'ann', ['owner']);
  const ann = socketOf(a, await user('ann'));
  const events = ann.subscribe(live);
  await settled();

  const answers = ann.subscribe('mutation { removeEmployee(id: "of ann") { ids } }');
  await settled();

  expect(answers).toMatchObject([{ data: { removeEmployee: { ids: ['of ann'] } } }]);
  expect(idsIn(events.at(-1))).toEqual(['anns']);
});

it.each([
  ['a demotion', ['desk'], [], '', ['anns']],
  ['a promotion', [], ['owner'], 'where: { fee: { eq: "9" } },', ['anns', 'other']],
])(
  'a subscription that resumes after %s, at a replica that is behind, has the new roles',
  async (_, before, after, where, ids) => {
    const { a, b } = await openClinic();
    await employ(a, 'ann', before);
    await settled();
    b.cutFromRedis();
    const token = await employ(a, 'ann', after);

    const query = `subscription ($token: CausalToken) { bookings(${where} after: $token) { nodes { _id } } }`;
    const results = socketOf(b, await user('ann')).subscribe(query, { variables: { token } });
    await pass(200);
    b.healRedis();
    await settled();

    expect(results.map(idsIn)).toEqual([ids]);
  },
);

it('a demotion ends a stream of server-sent events, and a feed', async () => {
  const { a } = await openClinic();
  await employ(a, 'ann', ['desk']);
  const headers = { ...(await user('ann')), accept: 'text/event-stream' };
  const events = eventReader((await post(a, headers, { query: live })).body);
  const feed = eventReader((await fetch(`${a.url}/events/changes`, { headers })).body);
  expect(await events.next()).toContain('other');
  await feed.next('other');

  await write(a, demoteAndBook);

  await expect(events.next()).rejects.toThrow(TypeError);
  await expect(feed.next()).rejects.toThrow(TypeError);
  expect((await fetch(`${a.url}/events/changes`, { headers })).status).toBe(404);
});

it('a demoted user leaves the rooms that they may no longer read', async () => {
  const { a } = await openClinic();
  await employ(a, 'ann', ['desk']);
  const room = 'collection: "bookings", id: "other"';
  const members = socketOf(a, admin).subscribe(`subscription { presence(${room}) { members { subject } } }`);
  const ann = socketOf(a, await user('ann'));
  ann.subscribe(`mutation { setPresence(${room}, value: 1) }`);
  await settled();
  expect(members.at(-1)?.data).toEqual({ presence: { members: [{ subject: 'ann' }] } });

  await employ(a, 'ann', []);
  await pass(1_000);

  expect(members.at(-1)?.data).toEqual({ presence: { members: [] } });
});

it("a device's queued mutation lacks the role that the one before it gave up", async () => {
  const { world, a } = await openClinic();
  await employ(a, 'ann', ['owner']);
  const device = await world.openDevice({ name: 'desk', server: a, token: await tokenOf({ sub: 'ann' }) });
  const { client } = device.openTab({ sync: [{ collection: 'bookings' }, { collection: 'staff' }] });
  await client.synced();
  device.goOffline();
  await client.execute('mutation { updateEmployee(id: "of ann", set: { roles: [] }) { __typename } }');
  await client.execute('mutation { updateBooking(id: "anns", set: { note: "late" }) { __typename } }');

  // The second mutation then runs before the first is in the log.
  a.link.conditions.latency = [50, 50];
  device.goOnline();
  await settled();

  expect(client.status.get().refused).toMatchObject([
    { document: expect.stringContaining('updateBooking'), error: { code: 'FORBIDDEN' } },
  ]);
});

describe.each<[string, ProxyBehaviour, object]>([
  ['with its own scopes', {}, { sync: [{ collection: 'bookings' }] }],
  ['with autoSync, in a tunnel', { upgrades: 'refuse' }, {}],
])('a device %s', (_, behaviour, options) => {
  it('gains and loses rows, knows its roles offline, and has its queue judged by the present ones', async () => {
    const { world, a, b } = await openClinic();
    const token = await tokenOf({ sub: 'ann' });
    const device = await world.openDevice({ name: 'desk', server: world.openProxy([b], behaviour), token });
    const { client } = device.openTab({ resolvers, ...options });
    const shown: unknown[] = [];
    client.watch(bookingIds, {}, (result) => shown.push(idsIn(result)));
    const roles = async () => (await client.execute('{ viewer { roles } myRoles }')).data;
    await settled();
    expect(shown.at(-1)).toEqual(['anns']);

    await employ(a, 'ann', ['desk']);
    await settled();
    expect(shown.at(-1)).toEqual(['anns', 'other']);
    device.goOffline();
    expect(await roles()).toEqual({ viewer: { roles: ['desk'] }, myRoles: ['desk'] });
    await client.execute('mutation { updateBooking(id: "anns", set: { note: "late" }) { __typename } }');

    await employ(a, 'ann', []);
    await book(a, 'secret');
    device.goOnline();
    await settled();
    device.goOffline();

    expect(shown.at(-1)).toEqual(['anns']);
    expect(shown.flat()).not.toContain('secret');
    expect(await roles()).toEqual({ viewer: { roles: [] }, myRoles: [] });
    expect(client.status.get().refused).toMatchObject([{ error: { code: 'FORBIDDEN' } }]);
    expect(world.errors).toEqual([]);
  });
});
