/** An adapter counts in a mapOf while it is offline, and others write to the same keys. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { countersIn } from '../../../clients/rxdb/counters.ts';
import { merged } from '../../../clients/rxdb/merge.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, map, mapOf, string } from '../../../definitions/language.ts';
import { rxdbSchema } from '../../../server/rest/rxdb-schema.ts';
import type { World } from '../../world/world.ts';
import { adapters, openRxDb } from './apps.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

const collections = {
  notes: collection('Note', {
    text: string(),
    visits: counter(),
    stock: mapOf(counter()),
    bins: mapOf(map({ items: counter(), label: string() })),
    // The schema of the RxDB app lacks the mark of these counters.
    tags: mapOf(counter()),
  }),
};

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

it('an RxDB app whose schema lacks the mark undoes no increment, and is handed its edit', async () => {
  await using site = await world.openSite({ collections });
  const server = site.at(0);
  await using app = await openRxDb(server, { token: undefined });
  await app.insert({ _id: 'n', tags: { tea: 5 } });
  await world.pass(retryMilliseconds);

  // The push of another document fails for a while, so the server's state arrives before the count is pushed.
  const send = app.browser.send.bind(app.browser);
  const failing = vi
    .spyOn(app.browser, 'send')
    .mockImplementation((url, init) =>
      url.endsWith('/push') ? Promise.reject(new TypeError('lost')) : send(url, init),
    );
  await app.insert({ _id: 'other' });
  await world.pass(retryMilliseconds);
  await app.change('n', { tags: { tea: 4 } });
  const increment = `mutation($by: JSON) { updateNote(id: "n", increment: { tags: $by }) { __typename } }`;
  await server.run(increment, { by: { tea: 10 } });
  await world.pass(retryMilliseconds);
  failing.mockRestore();
  await world.pass(retryMilliseconds);

  expect(await server.run(`{ note(id: "n") { tags } }`)).toEqual({ note: { tags: { tea: 15 } } });
  expect(await app.shown()).toMatchObject([{ tags: { tea: 15 } }, { _id: 'other' }]);
  expect(app.reports().filter(({ written }) => written !== undefined)).toMatchObject([
    { code: 'BAD_USER_INPUT', message: expect.stringContaining('"tags"'), written: { tags: { tea: 4 } } },
  ]);
});

it.each(adapters)('%s counts in the maps of a mapOf', async (_, open) => {
  await using site = await world.openSite({ collections });
  const server = site.at(0);
  await server.run('mutation { upsertNote(note: { _id: "n", bins: { top: { items: 5 } } }) { __typename } }');
  await using app = await open(server, { token: undefined });
  await world.settled();

  await app.change('n', { bins: { top: { items: 6 } } });
  await world.pass(1_000);

  expect(await server.run('{ note(id: "n") { bins } }')).toEqual({ note: { bins: { top: { items: 6 } } } });
});

it('RxDB keeps the amounts of unsent increments when a newer state arrives first', () => {
  const { isCounter } = countersIn(rxdbSchema('notes', checkDefinitions(collections).get('notes')));
  const known = { stock: { tea: 5, constructor: 1 }, bins: { top: { items: 5 } } };
  const local = { stock: { tea: 4, jam: 2 }, bins: { top: { items: 6 } } };
  const newest = { stock: { tea: 15, jam: 2, constructor: 1 }, bins: {} };

  expect(merged(local, known, newest, isCounter)).toEqual({ stock: { tea: 14, jam: 4 }, bins: { top: { items: 1 } } });
});

it('RxDB shows an unsent increment over a newer count as a decimal sum', () => {
  expect(merged({ visits: 0.1 + 0.2 }, { visits: 0.1 }, { visits: 0.4 }, () => true)).toEqual({ visits: 0.6 });
});
