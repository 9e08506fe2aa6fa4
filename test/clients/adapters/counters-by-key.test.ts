/** An adapter counts in a mapOf while it is offline, and others write to the same keys. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { countersIn } from '../../../clients/rxdb/counters.ts';
import { merged } from '../../../clients/rxdb/merge.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, map, mapOf } from '../../../definitions/language.ts';
import { rxdbSchema } from '../../../server/rest/rxdb-schema.ts';
import type { World } from '../../world/world.ts';
import { adapters } from './apps.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

const collections = { notes: collection('Note', { stock: mapOf(counter()), bins: mapOf(map({ items: counter() })) }) };

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it.each(adapters)('%s loses no increment', async (_, open) => {
  await using site = await world.openSite({ collections });
  const server = site.at(0);
  await server.run(
    'mutation { upsertNote(note: { _id: "n", stock: { tea: 5, oil: 5, rye: 5, constructor: 1 } }) { __typename } }',
  );
  await using app = await open(server, { token: undefined });
  await world.settled();

  app.setOnline(false);
  await app.change('n', { stock: { tea: 4, oil: 6, jam: 2, 'a.b': 1 } });
  await world.pass(1_000);
  await server.run(`mutation {
    updateNote(id: "n", increment: { stock: { tea: 10, jam: 2, rye: 3 } }, discard: { stock: ["oil"] }) { __typename } }`);
  await app.reload();
  app.setOnline(true);
  await world.pass(retryMilliseconds);

  const note = { _id: 'n', stock: { tea: 14, oil: 1, rye: 3, jam: 4, 'a.b': 1 } };
  expect(await server.run('{ note(id: "n") { _id stock } }')).toEqual({ note });
  expect(await app.shown()).toEqual([note]);
});

it('RxDB keeps the amounts of unsent increments when a newer state arrives first', () => {
  const { isCounter } = countersIn(rxdbSchema('notes', checkDefinitions(collections).get('notes')));
  const known = { stock: { tea: 5, constructor: 1 }, bins: { top: { items: 5 } } };
  const local = { stock: { tea: 4, jam: 2 }, bins: { top: { items: 6 } } };
  const newest = { stock: { tea: 15, jam: 2, constructor: 1 }, bins: {} };

  expect(merged(local, known, newest, isCounter)).toEqual({ stock: { tea: 14, jam: 4 }, bins: { top: { items: 1 } } });
});
