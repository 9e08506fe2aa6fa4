/** The first requests for changes at a replica, which has no order of touches yet. */
import { expect, it, vi } from 'vitest';
import type { ChangesPage } from '../../../replica/changes-page.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import { Prefix } from '../../../replica/state/prefix/prefix.ts';
import { KeptCopy, type Sight } from '../kept-copy.ts';
import { type OpenReplica, openEmbedded, temporaryFolder } from '../replicas.ts';

const cars = 4_000;
const indexes = [{ collection: 'cars', path: ['owner'] }];
const mine: Filter = { kind: 'eq', path: ['owner'], value: 0 };
const readers: readonly (readonly [string, Sight])[] = [
  ['a rule', { visible: mine }],
  ['a filter', {}],
];

/** @param owners by the number of the car; undefined removes it */
async function write({ replica }: OpenReplica, owners: readonly (readonly [number, number | undefined])[]) {
  const transaction = replica.begin();
  transaction.request((writer) => {
    for (const [car, owner] of owners)
      if (owner === undefined) writer.remove('cars', `${car}`);
      else writer.upsert('cars', `${car}`, { owner }, 'MERGE', () => false);
    return [];
  });
  await replica.commit(transaction);
  transaction.close();
}

/** A replica with its cars at rest, of which 40 are mine. Their order of touches is not that of their ids. */
async function filled(path: string): Promise<OpenReplica> {
  {
    await using first = await openEmbedded(path, 'a', indexes);
    const all = Array.from({ length: cars }, (_, car) => [car, car % 100] as const);
    for (let from = cars - 1_000; from >= 0; from -= 1_000) await write(first, all.slice(from, from + 1_000));
  }
  return await openEmbedded(path, 'a', indexes);
}

it.each(readers)('a new copy that an index finds by %s has the same pages without the order', async (_, sight) => {
  await using folder = await temporaryFolder();
  await using a = await filled(folder.path);
  using built = vi.spyOn(Prefix.prototype, 'touchesAfter');
  const isBuilt = () => built.mock.results.some(({ value }) => value.last === undefined);
  const readPages = () => {
    const pages: ChangesPage[] = [];
    for (let last = pages.at(-1); last?.hasMore !== false; last = pages.at(-1))
      pages.push(
        atOnce(a.replica.changes({ collection: 'cars', filter: mine, ...sight, first: 15, after: last?.token })),
      );
    return pages.map((page) => ({ ...page, documents: page.documents.map(({ id }) => id) }));
  };

  const without = readPages();

  expect([without.map(({ documents }) => documents.length), isBuilt()]).toEqual([[15, 15, 10], false]);
  await expect.poll(isBuilt).toBe(true);
  expect(readPages()).toEqual(without);
});

it.each(readers)('such a copy by %s gets what is written before the order is whole', async (_, sight) => {
  await using folder = await temporaryFolder();
  await using a = await filled(folder.path);
  const copy = new KeptCopy('cars', mine, sight);

  await copy.readPage(a, 15);
  await write(a, [
    [3_000, 1],
    [3_100, undefined],
    [100, undefined],
    [7, 0],
    [3_999, 0],
  ]);
  await copy.readAll(a, 15);
  expect(copy.has).toEqual(copy.shouldHave(a));
  await write(a, [
    [7, 1],
    [200, undefined],
    [8, 0],
  ]);
  await copy.readAll(a, 15);

  expect([copy.has, copy.initial]).toEqual([copy.shouldHave(a), 1]);
});
