/** Which claims of a cookie reach a device. */
import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { defineCollections } from '../../../definitions/language.ts';
import { siteOptions } from '../../../definitions/site-options.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import type { ClientBundle } from '../../world/device.ts';
import { bundle } from '../../world/platform/bundles.ts';
import { World } from '../../world/world.ts';
import { claims, collectionsWith, openClaimsApp, secretsOn, tabOptions, withheldReads } from './claims-app.ts';

const define = { 'process.env.NODE_ENV': '"development"' };
let developmentClient: Promise<ClientBundle> | undefined;

async function openSynced(world: World, opening = {}) {
  const app = await openClaimsApp(world, opening);
  const load = await world.outside(
    () => (developmentClient ??= bundle('./clients/client/client.ts', undefined, { define })),
  );
  const warnings: string[] = [];
  const warn = (text: string) => warnings.push(text);
  const { client } = app.device.openTab(tabOptions, (globals) => load({ ...globals, console: { ...console, warn } }));
  await client.synced();
  return { ...app, client, warnings };
}

describe("a cookie's claims", () => {
  it.each([[undefined], [['plan']]])('stay off the device unless deviceClaims (%s) names them', async (named) => {
    await using world = await World.open();
    const { device } = await openSynced(world, { collections: collectionsWith(named) });

    expect(await secretsOn(device)).toEqual([]);
    expect(JSON.stringify([...(await device.storage.read(''))]).includes('gold')).toBe(named !== undefined);
  });

  it('serve shared resolvers offline if they are named, as do the roles', async () => {
    await using world = await World.open();
    const { device, client, ask } = await openSynced(world);
    device.goOffline();

    const { data } = await client.execute('{ named myRoles }');
    expect(data).toEqual({ named: '[["ann","gold",true,null,false,null]]', myRoles: 'editor' });
    expect(data).toEqual((await ask('{ named myRoles }')).data);
    expect((await client.execute('mutation { notePlan { text } }')).data).toEqual({ notePlan: { text: 'gold' } });
  });

  it('fill the fields of a new document offline, if its user may read these', async () => {
    await using world = await World.open();
    const { device, client } = await openSynced(world);
    device.goOffline();

    const { data } = await client.execute('mutation { upsertNote(note: { text: "a" }) { note { team country } } }');

    expect(data).toEqual({ upsertNote: { note: { team: 'red', country: 'NO' } } });
  });

  it('reach the device if the read rule holds for whatever its user creates', async () => {
    await using world = await World.open();
    const { device } = await openSynced(world);

    expect(JSON.stringify([...(await device.storage.read(''))]).match(/acme|north/g)).toEqual(['acme', 'north']);
  });

  it.each([...Object.keys(withheldReads), 'held { hasKey }'])('leave %s to the server', async (field) => {
    await using world = await World.open();
    const { device, client, ask } = await openSynced(world);
    const query = `{ ${field} }`;

    const expected = await ask(query);
    expect(expected.errors).toEqual([]);
    expect((await client.execute(query)).data).toEqual(expected.data);
    device.goOffline();
    expect((await client.execute(query)).errors).toMatchObject([
      { message: expect.stringContaining('deviceClaims'), extensions: { code: 'NOT_SYNCED' } },
    ]);
  });

  it('leave the effect of a mutation to the server, which gets it from the outbox', async () => {
    await using world = await World.open();
    const { device, client, ask, warnings } = await openSynced(world);
    const notes = '{ notes { nodes { text } } }';
    device.goOffline();

    await client.execute('mutation Key { noteKey { text } }');
    expect((await client.execute(notes)).data).toEqual({ notes: { nodes: [] } });
    device.goOnline();
    await world.pass(30_000);

    expect((await ask(notes)).data).toEqual({ notes: { nodes: [{ text: 'true' }] } });
    expect(warnings).toEqual([expect.stringMatching(/mutation Key.*"upstreamKey".*deviceClaims/s)]);
  });

  it('are not quoted by the error of a field that they do not fit', async () => {
    await using world = await World.open();
    const { ask } = await openClaimsApp(world);

    const { errors } = await ask('mutation { upsertRating(rating: {}) { __typename } }');

    expect(errors).toMatchObject([{ message: expect.stringContaining('takes the claim score') }]);
    expect(JSON.stringify(errors)).not.toContain(String(claims.score));
  });

  it('are named with the option by inspect and by a warning', async () => {
    await using world = await World.open();
    const { client, warnings } = await openSynced(world);

    client.watch('{ byName }', {}, () => {});
    await world.pass(3_000);

    const reason = expect.stringMatching(/"upstreamKey".*deviceClaims/);
    expect((await client.inspect()).watches).toMatchObject([{ source: 'server', reasons: [reason] }]);
    expect(warnings).toEqual([reason]);
  });
});

it("all of a token's claims serve shared resolvers offline", async () => {
  await using world = await World.open();
  const { device } = await openClaimsApp(world);
  device.cookie = undefined;
  const token = await tokenOf({ sub: 'ann', ...claims });
  const { client } = device.openTab({ ...tabOptions, accessToken: () => token });
  await client.synced();
  device.goOffline();

  expect((await client.execute('{ byIn inTry }')).data).toEqual({ byIn: '[true]', inTry: '[true]' });
});

it.each([['plan'], [['']], [[1]]])('refuses %j as deviceClaims', (deviceClaims) => {
  const source = { ...defineCollections({}), [siteOptions]: { deviceClaims } };

  expect(() => checkDefinitions(source)).toThrow("deviceClaims must be a list of names, such as ['plan']");
});
