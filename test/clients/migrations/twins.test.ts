/**
 * A history with a migration ends like the same history without it. Two replicas, a spoke and two devices make each
 * write to a job and to its twin, while their lines come and go. Only the jobs are migrated.
 */
import { expect, it } from 'vitest';
import { scaled, seed } from '../../seed.ts';
import { adminSecret, bearer, tokenOf } from '../../server/identity/tokens.ts';
import type { Random } from '../../simulation/random.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, release, settings } from './releases.ts';

const ids = Array.from({ length: 12 }, (_, index) => `d${index}`);
const types = ['Job', 'Twin'];

interface Writer {
  readonly name: string;
  send(mutation: string): Promise<{ readonly errors?: readonly unknown[] | undefined }>;
  connect(isConnected: boolean): void;
}

/** @param text no other write has it @returns the mutation for a type */
function randomWrite(random: Random, id: string, text: string): (type: string) => string {
  if (random.chance(0.07)) return (type) => `mutation { remove${type}(id: "${id}") { ids } }`;
  const value = JSON.stringify(random.chance(0.8) ? `${text} ` : text);
  const edit = random.pick([
    ...['title', 'title', 'title', 'contact', 'state'].map((field) => `set: { ${field}: ${value} }`),
    ...['room', 'shelf'].map((member) => `set: { place: { ${member}: ${value} } }`),
    `add: { tags: [${value}] }`,
    `set: { tags: [${value}] }`,
    `remove: [${random.pick(['title', 'place', 'tags'])}]`,
    'increment: { hours: 1 }',
  ]);
  return (type) => `mutation { update${type}(id: "${id}", ${edit}) { __typename } }`;
}

/** Without the spelling, the constant and the field that only jobs get. */
async function outcomeAt(server: WorldServer, type: string, id: string): Promise<unknown> {
  const query = `{ found: ${type.toLowerCase()}(id: "${id}") {
    team title contact state hours tags place { room shelf } conflicts { path retained { value } } } }`;
  return JSON.parse(JSON.stringify(await asAdmin(server, query)), (key, value) => {
    if (typeof value === 'string') return value === 'open' ? null : value.trim();
    if (key !== 'conflicts') return value;
    const conflicts: readonly { path: string }[] = value;
    return Object.fromEntries(conflicts.filter(({ path }) => path !== 'name').map((found) => [found.path, found]));
  });
}

const seeds = Array.from({ length: scaled(1) }, (_, index) => seed + index);

it.each(seeds)('M39: migrated documents end like their twins, with seed %i', async (seed) => {
  await using world = await World.open({ seed });
  const random = world.randomOf('history');
  const hub = await world.openSite({ collections: release(false), settings, replicas: 2 });
  const near = hub.at(0);
  const far = hub.at(1);
  const spoke = await hub.openSpoke('shop', { kind: 'shop' });
  spoke.line.leadTo(near);
  for (const id of ids)
    for (const type of types)
      await asAdmin(
        near,
        `mutation { upsert${type}(${type.toLowerCase()}: { _id: "${id}", team: "a" }) { __typename } }`,
      );
  const sendingTo = (server: WorldServer) => (mutation: string) => server.ask(mutation, {}, bearer(adminSecret));
  const writers: Writer[] = [
    { name: 'near', send: sendingTo(near), connect: () => {} },
    { name: 'far', send: sendingTo(far), connect: (is) => (is ? far.healRedis() : far.cutFromRedis()) },
    { name: 'spoke', send: sendingTo(spoke.at(0)), connect: (is) => (is ? spoke.line.heal() : spoke.line.cut()) },
  ];
  const clients = [];
  for (const name of ['ann', 'bob']) {
    const device = await world.openDevice({ name, server: near, token: await tokenOf({ sub: name }) });
    const { client } = device.openTab({ sync: [{ collection: 'jobs' }, { collection: 'twins' }] });
    await client.synced();
    clients.push(client);
    writers.push({
      name,
      send: (mutation) => client.execute(mutation),
      connect: (is) => (is ? device.goOnline() : device.goOffline()),
    });
  }
  const story: string[] = [];
  const storyOf = (id: string) => story.filter((line) => !line.includes('id:') || line.includes(`"${id}"`)).join('\n');
  const away = new Set<Writer>();
  // A writer returns while all others rest, so that jobs and twins see the same order.
  async function toggle(writer: Writer): Promise<void> {
    const returns = away.delete(writer);
    if (!returns) away.add(writer);
    story.push(`${writer.name} ${returns ? 'returns' : 'leaves'}`);
    writer.connect(returns);
    await world.settled(returns ? 35_000 : undefined);
  }

  for (let round = 0; round < 6; round++) {
    if (round === 2) await near.restart({ collections: release(true) });
    if (round === 3) await spoke.deploy({ collections: release(true) });
    await world.settled(round === 2 || round === 3 ? 35_000 : undefined);
    const migrated = round < 2 ? [] : ids.filter(() => random.chance(0.5));
    if (migrated.length > 0) await asAdmin(near, migrating, { ids: migrated });
    story.push(`round ${round} migrates ${migrated}`);
    for (const writer of writers.slice(1)) if (random.chance(away.has(writer) ? 0.3 : 0.6)) await toggle(writer);
    for (let left = 20; left > 0; left--) {
      const writer = random.pick(writers);
      const id = random.pick(ids);
      const write = randomWrite(random, id, `v${story.length}.`);
      story.push(`${writer.name}: ${write('Job')}`);
      const ofJob = await writer.send(write('Job'));
      const ofTwin = await writer.send(write('Twin'));
      expect(ofJob.errors?.length, storyOf(id)).toBe(ofTwin.errors?.length);
      await world.pass(2_000);
    }
  }
  for (const writer of [...away]) await toggle(writer);
  await asAdmin(near, migrating, { ids });
  await world.settled();

  for (const id of ids) {
    const twin = await outcomeAt(near, 'Twin', id);
    for (const server of [near, far, spoke.at(0)])
      expect(await outcomeAt(server, 'Job', id), storyOf(id)).toEqual(twin);
  }
  for (const client of clients) {
    const refused = client.status.get().refused.map(({ document }) => document);
    const refusedOf = (type: string) =>
      refused.filter((text) => text.includes(type)).map((text) => text.replace(type, ''));
    expect(refusedOf('Job')).toEqual(refusedOf('Twin'));
  }
  expect(world.errors).toEqual([]);
});
