import { expect, it } from 'vitest';
import { StoreUnavailableError } from '../../../common/errors.ts';
import { applyOperations } from '../../../replica/crdt/document.ts';
import { markAtStart } from '../../../replica/log/entry.ts';
import type { Prefix } from '../../../replica/state/prefix/prefix.ts';
import { turns } from '../../../replica/store/machine.ts';
import { TableWriter } from '../../../replica/sync/table-writer.ts';
import type { Tables } from '../../../replica/table/table.ts';
import { newPath, openFolder } from '../lmdb/folders.ts';
import { prefixAt } from '../prefixes.ts';
import { quiet, timers } from '../replicas.ts';

const log = '0123456789abcdef0123456789abcdef';

/** With a document of each id, as of a place where each origin had that last number. */
function prefixWith(tables: Tables, ids: readonly string[], origins: Readonly<Record<string, number>>): Prefix {
  const writer = { origin: 'a.x', number: 1, time: 1_000, log, position: 1, covers: () => true };
  const state = applyOperations(undefined, [{ kind: 'makeMap', path: [], isDefault: false }], writer);
  const records = ids.map((id) => ({ collection: 'cars', id, state }));
  const head = { log, position: 1, mark: markAtStart('1') };
  return prefixAt(head, { records, origins: new Map(Object.entries(origins)) }, tables);
}

async function contentsOf(tables: Tables) {
  const loaded = await tables.load();
  return loaded && { ids: loaded.table.ids('cars', '', 10), origins: Object.fromEntries(loaded.origins) };
}

it('P33: a prefix that was replaced before it was on the disk leaves nothing in the table of its successor', async () => {
  const { tables } = await openFolder(await newPath());
  const writer = new TableWriter({ tables, timers, turns, logger: quiet, intervalMilliseconds: 1 });

  writer.begin(prefixWith(tables, ['vw', 'bmw'], { 'a.x': 7, 'b.x': 3 }), false);
  writer.begin(prefixWith(tables, ['vw'], { 'a.x': 5 }), false);
  await expect.poll(() => contentsOf(tables)).toEqual({ ids: ['vw'], origins: { 'a.x': 5 } });
  await writer.stop();
});

it('P33: a stop during the first write of a prefix also writes what was applied since that began', async () => {
  const { tables } = await openFolder(await newPath());
  const writer = new TableWriter({ tables, timers, turns, logger: quiet, intervalMilliseconds: 60_000 });
  const prefix = prefixWith(tables, ['vw'], { 'a.x': 5 });
  const { table } = prefix.documents;
  const write = table.write.bind(table);
  const context = { log, position: 1, numberBefore: 5, others: new Map<string, number>() };
  const delta = { origin: 'a.x', number: 6, context, time: 6, operations: [] };

  await new Promise<void>((stopped) => {
    table.write = (change) => {
      if (change.whole === undefined) return write(change);
      table.write = write;
      prefix.put({ delta, position: 2, after: [], isVoid: false, ahead: undefined, spoke: undefined });
      stopped(writer.stop());
      return write(change);
    };
    writer.begin(prefix, false);
  });

  expect(await contentsOf(tables)).toEqual({ ids: ['vw'], origins: { 'a.x': 6 } });
});

it('P33: a prefix that the disk refused stays in memory, and is written once the disk accepts it', async () => {
  const folder = await openFolder(await newPath());
  let isFull = false;
  let refused = 0;
  const tables: Tables = {
    ...{ keepEntries: true, load: () => folder.tables.load() },
    begin() {
      const table = folder.tables.begin();
      const write = table.write;
      return Object.assign(table, {
        async write(change: Parameters<typeof write>[0]) {
          if (!isFull) return await write(change);
          refused += 1;
          throw new StoreUnavailableError('the disk is full');
        },
      });
    },
  };
  const writer = new TableWriter({ tables, timers, turns, logger: quiet, intervalMilliseconds: 1 });
  const before = { ids: ['vw'], origins: { 'a.x': 5 } };
  writer.begin(prefixWith(tables, ['vw'], { 'a.x': 5 }), false);
  await expect.poll(() => contentsOf(tables)).toEqual(before);

  isFull = true;
  const prefix = prefixWith(tables, ['vw', 'bmw'], { 'a.x': 7 });
  writer.begin(prefix, false);
  await expect.poll(() => refused).toBeGreaterThan(1);
  expect([await contentsOf(tables), [...prefix.documents.ids('cars')]]).toEqual([before, ['bmw', 'vw']]);
  expect(prefix.state('cars', 'bmw')).toBeDefined();
  isFull = false;

  await expect.poll(() => contentsOf(tables)).toEqual({ ids: ['bmw', 'vw'], origins: { 'a.x': 7 } });
  await writer.stop();
  expect(prefix.state('cars', 'bmw')).toBeDefined();
});

it('P88: a prefix is written with all its idempotency keys, and after that with those that are new', async () => {
  const { tables } = await openFolder(await newPath());
  const writer = new TableWriter({ tables, timers, turns, logger: quiet, intervalMilliseconds: 1 });
  const prefix = prefixWith(tables, ['vw'], { 'a.x': 5 });
  const put = (from: number, upTo: number) => {
    for (let number = from; number < upTo; number += 1) {
      const key = `${Math.imul(number, 0x9e3779b1) >>> 0}`.padStart(16, '0').padEnd(32, '0');
      const context = { log, position: 1, numberBefore: number - 1, others: new Map<string, number>() };
      const idempotency = { key, fingerprint: '00000000', results: [] };
      const delta = { origin: 'a.x', number, context, time: number, operations: [], idempotency };
      prefix.put({ delta, position: number, after: [], isVoid: false, ahead: undefined, spoke: undefined });
    }
  };
  const stored = async () =>
    Array.from((await tables.load())?.keys ?? [], ({ number, bytes }) => [number, bytes.length]);
  const held = () => prefix.idempotencyKeys.blocksFrom(0).map(({ number, bytes }) => [number, bytes.length]);

  put(6, 40_000);
  expect(held().length).toBeGreaterThan(50);
  writer.begin(prefix, false);
  await expect.poll(stored).toEqual(held());
  for (const upTo of [40_010, 41_000]) {
    put(upTo - 10, upTo);
    await expect.poll(stored).toEqual(held());
  }
  await writer.stop();
});
