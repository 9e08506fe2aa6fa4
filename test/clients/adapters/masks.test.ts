/** Both offline adapters follow a field that appears and disappears, because another document changes. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import type { World } from '../../world/world.ts';
import { adapters } from './apps.ts';
import { addMember, closedSite, notesOf, upsert } from './members.ts';
import { closeWorld, openWorld } from './world.ts';

const definitions = `
  import { boolean, claim, collection, defineCollections, int, mapOf, path, reference, signedIn, string } from 'tideline';
  const member = signedIn({ project: { is: path('members', claim('sub')).eq(true) } });
  export default defineCollections({
    projects: collection('Project', { members: mapOf(boolean()) }),
    notes: collection('Note', { project: reference('projects'), text: string({ read: member }), n: int() }, {
      access: { read: signedIn, update: signedIn },
    }),
  });`;

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it.each(adapters)('%s drops a masked field, keeps it on the server, and gets it back', async (_, open) => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  await using server = await world.openServer({ ...closedSite, COLLECTIONS });
  const ann = await addMember(server, 'ann');
  const isMember = (is: boolean) => upsert(server, 'projects', { _id: ann.name, members: { [ann.name]: is } });
  await upsert(server, 'notes', { _id: 'a', project: ann.name, text: 'secret' });
  await using app = await open(server, { token: ann.token });
  const texts = async () => (await app.shown()).map(({ text }) => text);
  await world.settled();
  expect(await texts()).toEqual(['secret']);

  await isMember(false);
  await world.settled();
  expect(await texts()).toEqual([undefined]);
  await app.change('a', { n: 1 });
  await world.settled();
  expect(await notesOf(server, ann)).toMatchObject([{ text: 'secret', n: 1 }]);

  app.setOnline(false);
  await isMember(true);
  app.setOnline(true);
  await world.settled();
  expect(await texts()).toEqual(['secret']);
  expect(app.reports()).toEqual([]);
});
