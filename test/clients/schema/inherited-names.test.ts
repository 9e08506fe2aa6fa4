import { expect, it } from 'vitest';
import { type CollectionSources, collection, int, map, signedIn, string } from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const access = { read: signedIn, create: signedIn, update: signedIn };
const fields = { driver: string(), constructor: string(), lap: map({ valueOf: int(), pit: int() }) };
const collections: CollectionSources = { races: collection('Race', fields, { access }) };

it('takes variables that leave out a field whose name all objects inherit, also on a device', async () => {
  await using site = await createTestSite({ collections });
  const ann = site.user('ann');
  const device = await ann.device({ sync: [{ collection: 'races', where: { driver: { exists: true } } }] });
  const create = 'mutation ($race: RaceCreateInput!) { createRace(race: $race) { __typename } }';
  const update = 'mutation ($set: RaceInput!) { updateRace(id: "b", set: $set) { __typename } }';
  const list = 'query ($where: RaceFilter) { races(where: $where) { nodes { constructor lap { valueOf pit } } } }';
  const variables = { where: { driver: { in: ['Ada', 'Bea'] } } };
  const nodes = [
    { constructor: null, lap: { valueOf: null, pit: 1 } },
    { constructor: 'Lotus', lap: null },
  ];

  expect((await ann.execute(create, { race: { _id: 'a', driver: 'Ada', lap: { pit: 1 } } })).errors).toBeUndefined();
  await device.synced();
  await device.goOffline();
  await device.execute(create, { race: { _id: 'b', driver: 'Bo', constructor: 'Lotus' } });
  await device.execute(update, { set: { driver: 'Bea' } });

  expect(JSON.stringify((await device.execute(list, variables)).data)).toBe(JSON.stringify({ races: { nodes } }));
  await device.goOnline();
  expect(JSON.stringify((await ann.execute(list, variables)).data)).toBe(JSON.stringify({ races: { nodes } }));
});
