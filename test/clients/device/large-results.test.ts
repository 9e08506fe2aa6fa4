/** A query whose nested lists stand for more objects than a device holds. */
import { beforeEach, expect, it } from 'vitest';
import { anyone, collection, defineCollections, reference, string } from '../../../definitions/language.ts';
import { openWorld, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';

beforeEach(openWorld);

const access = { read: anyone, create: anyone };
const collections = defineCollections({
  boxes: collection('Box', { name: string() }, { access }),
  rows: collection('Row', { box: reference('boxes', { reverse: 'rows' }) }, { access }),
});

const rowsOfBox = (levels: number): string =>
  `rows { nodes { ${levels === 1 ? '_id' : `box { ${rowsOfBox(levels - 1)} }`} } }`;

it('a device refuses nested lists over 90 rows, and answers smaller ones', async () => {
  const server = (await World.present.openSite({ collections })).at(0);
  const rows = Array.from({ length: 90 }, () => ({ box: 'b' }));
  const writes = 'upsertBox(box: { _id: "b" }) { __typename } upsertRows(documents: $rows) { __typename }';
  expect((await server.ask(`mutation ($rows: [RowInput!]!) { ${writes} }`, { rows })).errors).toEqual([]);
  const device = await World.present.openDevice({ name: 'ann', server });
  const { client } = device.openTab({ sync: [{ collection: 'boxes' }, { collection: 'rows' }] });
  await client.synced();
  await settled();
  device.goOffline();

  const refused = await client.execute(`{ box(id: "b") { ${rowsOfBox(4)} } }`);
  const answered = await client.execute(`{ box(id: "b") { ${rowsOfBox(2)} } }`);

  expect(refused.errors).toMatchObject([{ extensions: { code: 'PAYLOAD_TOO_LARGE' } }]);
  expect(answered.data).toHaveProperty('box.rows.nodes.89.box.rows.nodes.length', 90);
});
