/**
 * Roles change at random at two replicas, among requests, subscriptions, syncs and cuts. The oracle is a fresh query
 * with a token that carries the roles which the test has given, and whose subject has no documents.
 */
import { expect, it } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { ask, book, employ, idsIn, openClinic, resolvers, socketOf, user, write } from './clinic.ts';

const names = ['bob', 'cy', 'dee'];
const query = '{ bookings { nodes { _id fee } } staff { nodes { _id } } myRoles }';
const bookings = '{ bookings { nodes { _id fee } } }';
const steps = 30;

async function openUser(name: string, socketServer: WorldServer, deviceServer: WorldServer) {
  const who = await user(name);
  const events = socketOf(socketServer, who).subscribe(`subscription ${bookings}`);
  const device = await World.present.openDevice({ name, server: deviceServer, token: await tokenOf({ sub: name }) });
  const { client } = device.openTab({ resolvers, sync: [{ collection: 'bookings' }, { collection: 'staff' }] });
  const shown: { data?: unknown }[] = [];
  client.watch(query, {}, (result) => shown.push(result));
  /** The bookings that the user has been allowed to read at any time. */
  const allowed = new Set<unknown>();
  return { name, who, events, device, shown, allowed };
}

it.each(Array.from({ length: scaled(4) }, (_, run) => seed + run))('schedule %i', async (seed) => {
  await using world = await World.open({ seed });
  const random = world.randomOf('roles');
  const { a, b } = await openClinic();
  const users = [];
  for (const name of names) users.push(await openUser(name, random.pick([a, b]), random.pick([a, b])));
  const documents = new Map<string, { name: string; roles: readonly string[] }>();
  const rolesOf = (name: string) =>
    [...new Set([...documents.values()].flatMap((one) => (one.name === name ? one.roles : [])))].sort();
  const booked = ['anns', 'other'];
  let token = await book(a, 'first');
  booked.push('first');
  const atToken = (who: object) => ({ ...who, 'causality-token': token });
  const twinOf = async (name: string) => atToken(await user('twin', ...rolesOf(name)));

  for (let step = 0; step < steps; step += 1) {
    const [server, { name, who, device }] = [random.pick([a, b]), random.pick(users)];
    // Concurrent writes would make the roles depend on the merge.
    await server.tideline.replica.waitFor(token, 5_000);
    const id = random.pick(['one', 'two', 'three']);
    const kind = random.pick(['employ', 'employ', 'dismiss', 'book', 'book', 'offline', 'online']);
    if (kind === 'employ') {
      documents.set(id, { name, roles: ['owner', 'desk', 'cook'].filter(() => random.chance(0.35)) });
      token = await employ(server, name, documents.get(id)?.roles ?? [], id);
    } else if (kind === 'dismiss') {
      documents.delete(id);
      token = await write(server, `removeEmployee(id: "${id}") { __typename }`);
    } else if (kind === 'book') {
      booked.push(`booking ${step}`);
      token = await book(server, `booking ${step}`);
    } else if (kind === 'offline') device.goOffline();
    else device.goOnline();
    for (const one of users)
      if (rolesOf(one.name).some((role) => role !== 'cook')) for (const booking of booked) one.allowed.add(booking);

    const asked = random.pick([a, b]);
    expect((await ask(asked, atToken(who), query)).data).toEqual((await ask(asked, await twinOf(name), query)).data);
    if (step % 10 !== 9) {
      await world.pass(random.pick([0, 0, 20, 300]));
      continue;
    }
    for (const one of users) one.device.goOnline();
    await world.settled(8_000);
    for (const one of users) {
      const twin = await twinOf(one.name);
      expect(one.events.at(-1)?.data).toEqual((await ask(a, twin, bookings)).data);
      expect(one.shown.at(-1)?.data).toEqual((await ask(a, twin, query)).data);
    }
  }

  for (const { events, shown, allowed } of users)
    expect([...events, ...shown].flatMap((result) => idsIn(result) ?? []).filter((id) => !allowed.has(id))).toEqual([]);
  expect(world.errors).toEqual([]);
});
