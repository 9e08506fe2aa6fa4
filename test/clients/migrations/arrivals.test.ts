/** A queue removes a value that `migrate` has moved within an earlier write of the same queue. */
import { describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { creation, edit, mapClearings, moving, newDirt, plain, reading } from './moved-jobs.ts';
import { asAdmin, settings } from './releases.ts';

const late = 'remove: [phone]';

/** Only the first of two replicas has the function. */
async function openReleases(world: World, hasHistory: boolean) {
  const release = (jobs: typeof moving) => t.defineCollections({ jobs }, hasHistory ? { history: { days: 1 } } : {});
  const site = await world.openSite({ collections: release(plain), settings, replicas: 2 });
  const near = site.at(0);
  await asAdmin(near, creation, { job: { _id: 'j', sum: 1 } });
  await near.restart({ collections: release(moving) });
  await world.settled(10_000);
  const headers = { ...bearer(await tokenOf({ sub: 'ann' })), 'content-type': 'application/json' };
  const read = async () => (await near.ask(reading, { id: 'j' }, headers)).token;
  async function send(server: typeof near, queue: readonly string[], basedOn: unknown) {
    for (const changes of queue) {
      const causality = { basedOn, writtenAt: Date.now(), client: 'phone' };
      const body = JSON.stringify({ query: edit(changes), variables: { id: 'j' }, extensions: { causality } });
      const response = await fetch(`${server.url}/graphql`, { method: 'POST', headers, body });
      expect(await response.json()).not.toHaveProperty('errors');
      await world.settled(10_000);
    }
  }
  return { site, near, read, send };
}

describe.each([true, false])('a queue meets two releases (history: %s)', (hasHistory) => {
  /** The function moves the values of `first` at their arrival. The server of `second` lacks it. */
  const stories = [
    { first: ['set: { phone: "2" }'], second: [late], job: { number: null } },
    { first: ['set: { phone: "2" }'], second: ['set: { phone: "3" }', late], job: { number: null } },
    { first: ['set: { phone: "2" }'], second: ['set: { phone: null }'], job: { number: '2' }, warns: true },
    { first: ['set: { phone: "2" }', 'set: { number: "3" }'], second: [late], job: { number: '3' }, warns: true },
    { first: ['add: { codes: ["a", "b"] }'], second: ['discard: { codes: ["a"] }'], job: { keys: ['b'] } },
    { first: [newDirt], second: ['remove: [plot]'], job: { soil: null } },
    { first: [newDirt, 'set: { plot: { side: "S" } }'], second: [], job: { soil: null } },
    { first: [newDirt], second: ['set: { plot: { dirt: null } }'], job: { soil: null } },
    { first: [newDirt, newDirt], second: [newDirt], job: { soil: 'sand' } },
    { first: [newDirt, 'set: { soil: "loam" }'], second: ['remove: [plot]'], job: { soil: 'loam' } },
    { first: [newDirt], second: [newDirt, 'remove: [plot]'], job: { soil: null } },
    { first: [newDirt, 'set: { plot: { side: "S" }, soil: "loam" }'], second: [], job: { soil: 'loam' } },
    { first: [newDirt, newDirt], isInformed: true, second: ['remove: [plot]'], job: { soil: 'sand' } },
    { first: ['increment: { extra: 2 }'], second: ['remove: [extra]'], job: { sum: 3 }, warns: true },
    { first: ['set: { phone: "2" }'], isInformed: true, second: [late], job: { number: '2' } },
    { first: ['set: { phone: "2" }'], isInformed: true, second: ['set: { phone: null }'], job: { number: '2' } },
    {
      first: ['set: { phone: "2" }', late, 'set: { phone: null }'],
      second: ['set: { phone: null }'],
      job: { number: null },
    },
  ];

  it.each(stories)('$first, then $second (informed: $isInformed)', async (story) => {
    await using world = await World.open();
    const { site, near, read, send } = await openReleases(world, hasHistory);
    const token = await read();

    await send(near, story.first, token);
    await send(site.at(1), story.second, story.isInformed ? await read() : token);

    expect(await asAdmin(near, reading, { id: 'j' })).toEqual({ job: expect.objectContaining(story.job) });
    expect(near.log.some(({ message }) => message.includes('migrate has moved'))).toBe(story.warns ?? false);
  });

  const reloads = ['checkpoint', 'snapshot'].flatMap((source) =>
    mapClearings.flatMap((clearing) => [0, 1].map((replica) => ({ source, clearing, replica }))),
  );

  it.each(reloads)('$clearing at replica $replica takes a member that arrived before a $source', async (story) => {
    await using world = await World.open();
    const { site, near, read, send } = await openReleases(world, hasHistory);
    const servers = [near, site.at(1)];
    const token = await read();
    await send(near, [newDirt], token);
    for (const server of servers) await server.restart({ system: { timing: { snapshotMinimumBytes: 1 } } });
    for (const _id of 'abc') await asAdmin(near, creation, { job: { _id, note: _id.repeat(100_000) } });
    await world.pass(60_000);
    for (const server of servers) {
      server.kill();
      if (story.source === 'snapshot') server.wipe();
      await server.start();
    }
    expect(await asAdmin(near, reading, { id: 'j' })).toMatchObject({ job: { soil: 'sand' } });

    await send(site.at(story.replica), [story.clearing], token);

    expect(await asAdmin(near, reading, { id: 'j' })).toMatchObject({ job: { soil: null } });
    expect(world.errors).toEqual([]);
  });
});

it.each(mapClearings)('%s takes a member that the write just before it has brought', async (clearing) => {
  await using world = await World.open();
  const site = await world.openSite({ collections: t.defineCollections({ jobs: moving }), settings });
  const server = site.at(0);
  await asAdmin(server, creation, { job: { _id: 'j' } });
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const { client } = device.openTab({ sync: [{ collection: 'jobs' }] });
  await client.synced();
  device.line.cut();
  for (const changes of [newDirt, clearing]) await client.execute(edit(changes), { id: 'j' });
  server.cutFromRedis();

  device.line.heal();
  await world.pass(30_000);
  server.healRedis();
  await world.settled(10_000);

  expect(await asAdmin(server, reading, { id: 'j' })).toMatchObject({ job: { soil: null } });
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
});
