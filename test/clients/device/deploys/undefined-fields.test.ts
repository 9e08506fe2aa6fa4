/** What a device keeps of the values for which a deploy takes the definition away, or brings it. */
import { inspect } from 'node:util';
import { expect, it } from 'vitest';
import type { Sources } from '../../../../definitions/document-types.ts';
import * as t from '../../../../definitions/language.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { settings } from './releases.ts';

const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn };
const resolvers = {
  Mutation: {
    save: (_: unknown, { input }: { readonly input: object }, tools: t.MutationTools<Sources>) =>
      tools.upsert('people', input)._id,
  },
};

const release = (fields: object, api: object = {}) =>
  t.defineCollections(
    { people: t.collection('Person', { name: t.string(), ...fields }, { access }) },
    { api, typeDefs: 'extend type Mutation { save(input: JSON!): ID }', resolvers },
  );

const withCode = release({ code: t.string() });

/** More than a few, so that the device compares digests instead of loading all again. */
const others = Array.from({ length: 20 }, (_, index) => ({ _id: `other ${index}`, name: 'Other' }));

async function open(world: World, collections: object) {
  const site = await world.openSite({ collections, settings });
  for (const person of [{ _id: 'bob', name: 'Bob', code: 'secret' }, ...others])
    await upsert(site.at(0), 'people', person);
  const device = await world.openDevice({ name: 'ann', server: site.at(0), token: await tokenOf({ sub: 'ann' }) });
  const { client } = device.openTab({ sync: [{ collection: 'people' }], resolvers });
  const stored = async () => {
    await client.synced();
    await world.settled();
    return inspect(await device.storage.read(''), { depth: null, maxStringLength: null, maxArrayLength: null });
  };
  return { site, device, client, stored };
}

it.each([
  ['removes their field', withCode],
  ['ends api.generic', release({}, { generic: true })],
])('A40: a device loses stored values at its next sync after a deploy that %s', async (_, before) => {
  await using world = await World.open();
  const { site, device, client, stored } = await open(world, before);
  expect(await stored()).toContain('secret');
  device.goOffline();
  await client.execute('mutation { updatePerson(id: "bob", set: { name: "Robert" }) { __typename } }');

  await site.deploy({ collections: release({}) });
  device.goOnline();

  expect(await stored()).not.toContain('secret');
  expect(await asAdmin(site.at(0), '{ document(collection: "people", id: "bob") { value } }')).toEqual({
    document: { value: { _id: 'bob', name: 'Robert', code: 'secret' } },
  });
});

it('a device gets the stored values of a field that a deploy defines', async () => {
  await using world = await World.open();
  const { site, stored } = await open(world, release({}));
  expect(await stored()).not.toContain('secret');

  await site.deploy({ collections: withCode });

  expect(await stored()).toContain('secret');
});

it("A40: an offline device refuses a resolver's undefined field at once, as the server would", async () => {
  await using world = await World.open();
  const { device, client } = await open(world, release({}));
  const save = 'mutation ($input: JSON!) { save(input: $input) }';
  await client.synced();
  await client.execute(save, { input: { _id: 'ann', name: 'Ann' } });
  await client.synced();
  device.goOffline();

  const { errors } = await client.execute(save, { input: { _id: 'ann', plan: 'pro' } });

  expect(errors).toMatchObject([{ message: expect.stringContaining('plan is not defined') }]);
  expect(client.status.get().waiting).toBe(0);
});
