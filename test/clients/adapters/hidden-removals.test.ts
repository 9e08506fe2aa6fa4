import { afterAll, beforeAll, expect, it } from 'vitest';
import type { World } from '../../world/world.ts';
import { adapters } from './apps.ts';
import { addMember, asAdmin, closedSite, upsert } from './members.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it.each(adapters)('V30: %s hands back the removal of a hidden row, and not of a removed row', async (_, open) => {
  await using server = await world.openServer(closedSite);
  const ann = await addMember(server, 'ann');
  const ids = ['hidden', 'removed', 'shown'];
  for (const _id of ids) await upsert(server, 'notes', { _id, project: ann.name });
  await using app = await open(server, ann);
  await world.settled();
  app.setOnline(false);
  for (const id of ids) await app.remove(id);
  await upsert(server, 'notes', { _id: 'hidden', project: 'far' });
  await asAdmin(server, 'mutation { removeNote(id: "removed") { __typename } }');

  app.setOnline(true);
  await world.settled();

  const refusals = app.reports().filter(({ code }) => code === 'DOCUMENT_NOT_FOUND');
  expect(new Set(refusals.map(({ message }) => /"(\w+)"/.exec(message)?.[1]))).toEqual(new Set(['hidden']));
  expect(await app.shown()).toEqual([]);
  expect(await asAdmin(server, '{ notes { nodes { _id } } }')).toEqual({ notes: { nodes: [{ _id: 'hidden' }] } });
});
