/** What a page receives when it is opened again. `REOPENED_DOCUMENTS=100000` measures it for more documents. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { Page, received } from './page.ts';
import { closeWorld, openWorld } from './world.ts';

const documents = Number(process.env.REOPENED_DOCUMENTS ?? 5_000);

let world: World;
let server: EmbeddedServer;
let device: Device;
const write = async (from: number, count: number, text: string) => {
  const rows = Array.from({ length: count }, (_, index) => ({ _id: `document ${from + index}`, n: index, text }));
  await server.run('mutation ($d: [JSON!]!) { upsertMany(collection: "many", documents: $d) { documents { _id } } }', {
    d: rows,
  });
};
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer();
  for (let from = 0; from < documents; from += 5_000)
    await write(from, 5_000, 'Somebody has to write it, and to read it.');
  device = Device.open(server);
}, 120_000);
afterAll(closeWorld);

it('costs less than a twentieth of the first time after 1 % of the documents changed', {
  timeout: 120_000,
}, async () => {
  const open = async (text: string) => {
    received.characters = 0;
    const page = new Page(device, { collection: 'many', offline: 'bytes' });
    await world.settled();
    expect(page.collection.get('document 7')?.text).toBe(text);
    return { page, characters: received.characters };
  };
  const first = await open('Somebody has to write it, and to read it.');
  expect(first.page.collection.size).toBe(documents);
  await world.settled();
  await first.page.close();
  await write(0, documents / 100, 'changed');
  const second = await open('changed');
  expect(second.page.collection.size).toBe(documents);
  expect(second.characters).toBeLessThan(first.characters / 20);
  await second.page.close();
});
