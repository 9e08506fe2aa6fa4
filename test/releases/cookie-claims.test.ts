/** A53. Release 0.3.0 gave a device all claims of a cookie. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { collectionsWith, openClaimsApp, secretsOn, tabOptions } from '../together/cookies/claims-app.ts';
import { presentProgram } from '../world/program.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease('9fcc75e0');
}, 120_000);
afterAll(() => release[Symbol.asyncDispose]());

const query = '{ byIn inTry byKeys named myRoles }';

it('A53: the client of 0.3.0 gets no secret claim, and computes nothing from missing ones', async () => {
  await using world = await World.open();
  const { device, ask } = await openClaimsApp(world);
  const { client } = device.openTab(tabOptions, release.client);
  await client.synced();

  expect(await secretsOn(device)).toEqual([]);
  expect((await client.execute(query)).data).toEqual((await ask(query)).data);
  device.goOffline();
  expect((await client.execute('{ inTry }')).errors).toMatchObject([{ extensions: { code: 'NOT_SYNCED' } }]);
});

it.each(['0.3.0', 'today'])(
  'A53: the claims that 0.3.0 has sent leave a client of %s at its next sync',
  async (age) => {
    await using world = await World.open();
    const former = { program: release.program, collections: collectionsWith(undefined, release.language) };
    const { site, device, ask } = await openClaimsApp(world, former);
    const { client } = device.openTab(tabOptions, age === 'today' ? undefined : release.client);
    await client.synced();
    device.goOffline();
    expect((await client.execute(query)).data).toEqual((await ask(query)).data);
    expect(await secretsOn(device)).toContain('secret-key');

    await site.deploy({ program: presentProgram, collections: collectionsWith() });
    device.goOnline();
    await world.pass(30_000);

    expect(await secretsOn(device)).toEqual([]);
  },
);
