/** The contract suite for adapters of replica/table/table.ts (P33). */
import { describe, expect, it } from 'vitest';
import { decodeDocument, encodeDocument } from '../codec/document-codec.ts';
import { applyOperations, documentValue } from '../crdt/document.ts';
import { markAtStart } from '../log/entry.ts';
import type { DocumentTable, TableChange, TableDocument, Tables } from '../table/table.ts';

export interface TablesUnderTest extends AsyncDisposable {
  readonly tables: Tables;
  /** The same disk, as the next process finds it. */
  reopen(): Promise<TablesUnderTest>;
}

const headAt = (position: number) => ({ log: 'log', position, mark: markAtStart(`${position}`) });
const whole = (position: number) => ({
  head: headAt(position),
  closedLogs: [],
  skipped: [],
  keptFrom: 0,
});
const run = (last: number) => ({ last, bytes: Buffer.from(`the entries that end at ${last}`) });

function document(id: string, name: string): TableDocument {
  const writer = { origin: 'a.x', number: 7, time: 1_000, log: 'log', position: 3, covers: () => true };
  const state = applyOperations(
    undefined,
    [{ kind: 'assign', path: ['name'], value: name, isDefault: false, floors: [] }],
    writer,
  );
  return { collection: 'cars', id, state: state && encodeDocument(state), removed: undefined };
}

const removed = (id: string): TableDocument => ({
  collection: 'cars',
  id,
  state: undefined,
  removed: { collection: 'cars', id, position: 9, time: 2_000 },
});

/** The name of each document, by id. */
function namesIn(table: DocumentTable): Record<string, unknown> {
  const names: Record<string, unknown> = {};
  for (const collection of table.collections())
    for (const id of table.ids(collection, '', 1_000)) {
      const state = table.get(collection, id);
      if (state) names[id] = documentValue(decodeDocument(state)).name;
    }
  return names;
}

export const removalsIn = ({ removals }: DocumentTable) =>
  removals.collections().flatMap((name) => removals.ids(name, '', 1_000).flatMap((id) => removals.get(name, id) ?? []));

async function contentsOf(tables: Tables) {
  const loaded = await tables.load();
  if (!loaded) return undefined;
  return {
    position: loaded.head.position,
    closedLogs: loaded.closedLogs,
    skipped: loaded.skipped,
    newestTime: loaded.newestTime,
    origins: Object.fromEntries(loaded.origins),
    names: namesIn(loaded.table),
    removed: removalsIn(loaded.table).map(({ id, position, time }) => [id, position, time]),
  };
}

const indexRecord = (number: number, text?: string) => ({
  number,
  bytes: text === undefined ? text : Buffer.from(text),
});
const textOf = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString();

const nothing: TableChange = { documents: [], origins: new Map(), runs: [], whole: undefined };

export function describeTable(name: string, open: () => Promise<{ readonly tables: Tables }>): void {
  describe(`P33: ${name}`, () => {
    it('has exactly the documents that were written', async () => {
      const { tables } = await open();
      const table = tables.begin();
      expect([table.collections(), table.ids('cars', '', 10), table.get('cars', 'vw')]).toEqual([[], [], undefined]);

      await table.write({ ...nothing, documents: [document('vw', 'first'), document('bmw', 'second')] });
      await table.write({ ...nothing, documents: [document('vw', 'third'), removed('bmw'), removed('none')] });

      expect(namesIn(table)).toEqual({ vw: 'third' });
      expect([table.get('cars', 'bmw'), table.get('car', 'svw')]).toEqual([undefined, undefined]);
    });

    it('has exactly the removals that were written, by id', async () => {
      const { tables } = await open();
      const table = tables.begin();
      expect(removalsIn(table)).toEqual([]);

      await table.write({ ...nothing, documents: ['vw', 'opel', 'bmw', 'audi'].map(removed) });
      await table.write({ ...nothing, documents: [document('bmw', 'back')] });

      expect(removalsIn(table)).toEqual(['audi', 'opel', 'vw'].map((id) => removed(id).removed));
      expect([table.removals.ids('cars', 'audi', 1), table.removals.get('cars', 'bmw')]).toEqual([['opel'], undefined]);
    });

    it('returns small documents after large ones, and large ones after small ones', async () => {
      const { tables } = await open();
      const table = tables.begin();
      const names = [10, 5_000, 20, 100_000, 30, 3_000_000, 1].map((length, at) => `${at}`.repeat(length));
      await table.write({ ...nothing, documents: names.map((name, at) => document(`${at}`, name)) });

      expect(Object.values(namesIn(table))).toEqual(names);
    });

    it.each([1_900, 1_971, 1_972, 1_973, 2_100, 100_000])(
      'has no document whose id is %i bytes long',
      async (length) => {
        const { tables } = await open();
        const table = tables.begin();
        await table.write({ ...nothing, documents: [document('vw', 'first')] });

        expect(table.get('cars', 'v'.repeat(length))).toBeUndefined();
      },
    );

    it('returns the ids of a collection by code point, from any place on', async () => {
      const { tables } = await open();
      const table = tables.begin();
      const ids = ['a', 'a.', 'aa', 'b', 'ß', '\uffee', '😀'];
      const others = ['cas', 'cars!', 'cart', 'c'].map((collection) => ({ ...document('x', 'x'), collection }));
      const documents = [...ids.toReversed().map((id) => document(id, id)), ...others];
      await table.write({ ...nothing, documents });

      expect(table.ids('cars', '', 100)).toEqual(ids);
      expect(table.ids('cars', 'a.', 2)).toEqual(['aa', 'b']);
      expect(table.ids('cars', 'a0', 1)).toEqual(['aa']);
      expect(table.ids('cars', '😀', 1)).toEqual([]);
      expect(table.ids('boats', '', 1)).toEqual([]);
      expect([...table.collections()].sort()).toEqual(['c', 'cars', 'cars!', 'cart', 'cas']);
    });

    it('returns the states of a collection in the order of their ids, in parts', async () => {
      const { tables } = await open();
      const table = tables.begin();
      const ids = ['a', 'b', 'c'];
      const other = { ...document('d', 'd'), collection: 'cas' };
      await table.write({ ...nothing, documents: [other, ...ids.map((id) => document(id, id))] });
      const found: unknown[] = [];
      for (let after = ''; ;) {
        const part = table.states('cars', after, 1);
        found.push(...part.map(([id, state]) => [id, documentValue(decodeDocument(state)).name]));
        const [last] = part.at(-1) ?? [];
        if (last === undefined) break;
        after = last;
      }

      expect(found).toEqual(ids.map((id) => [id, id]));
      expect(table.states('cars', '', 1_000_000).map(([id]) => id)).toEqual(ids);
      expect(table.states('boats', '', 1)).toEqual([]);
    });

    it('walks through the same states, if it can, as long as its visitor wants more', async () => {
      const { tables } = await open();
      const table = tables.begin();
      const other = { ...document('e', 'e'), collection: 'cas' };
      const names = { a: 'a', b: 'b'.repeat(300_000), '\u{1f600}': 'c', '\u{1f601}': 'd' };
      const documents = Object.entries(names).map(([id, name]) => document(id, name));
      await table.write({ ...nothing, documents: [other, ...documents] });
      const walked = (after: string, most: number) => {
        const found: unknown[] = [];
        table.walk?.('cars', after, (id, state) => found.push([id, documentValue(decodeDocument(state)).name]) < most);
        return found;
      };

      const expected = table.walk ? Object.entries(names) : [];
      expect(walked('', 9)).toEqual(expected);
      expect(walked('a', 2)).toEqual(expected.slice(1, 3));
    });

    it('has exactly the records of indexes that were written, by number', async () => {
      const { tables } = await open();
      const table = tables.begin();
      expect([table.indexRecords(1, 10), table.indexRecord(1)]).toEqual([[], undefined]);
      const numbers = [1, 255, 256, 2 ** 32, 2 ** 40 + 7];
      await table.write({ ...nothing, indexRecords: numbers.toReversed().map((number) => indexRecord(number, 'a')) });
      await table.write({ ...nothing, indexRecords: [indexRecord(255), indexRecord(256, 'b'), indexRecord(9)] });

      expect(table.indexRecords(1, 10)).toEqual([1, 256, 2 ** 32, 2 ** 40 + 7]);
      expect(table.indexRecords(2, 2)).toEqual([256, 2 ** 32]);
      expect([1, 2, 255, 256].map((number) => textOf(table.indexRecord(number)))).toEqual(['a', '', '', 'b']);
    });
  });
}

/** Of those that outlive their process. */
export function describeLastingTables(name: string, open: () => Promise<TablesUnderTest>): void {
  describeTable(name, open);

  describe(`P33: ${name}, after a restart`, () => {
    it('is empty at first', async () => {
      await using disk = await open();
      expect(await disk.tables.load()).toBeUndefined();
    });

    it('returns the newest of each kept document, also after another restart', async () => {
      await using disk = await open();
      const kept = disk.tables.begin();
      const skipped = [{ origin: 'b.x', after: 2, upTo: 5 }];
      const closedLogs = [{ log: 'older', position: 4, marks: [{ position: 4, mark: markAtStart('4') }] }];
      await kept.write({
        documents: [document('vw', 'first'), document('bmw', 'second')],
        origins: new Map([['a.x', 3]]),
        runs: [],
        whole: whole(5),
      });
      await kept.write({
        documents: [document('vw', 'third'), removed('bmw')],
        origins: new Map([
          ['a.x', 4],
          ['b.x', 1],
        ]),
        runs: [],
        whole: { ...whole(9), closedLogs, skipped, newestTime: 2_000 },
      });

      const expected = {
        position: 9,
        closedLogs,
        skipped,
        newestTime: 2_000,
        origins: { 'a.x': 4, 'b.x': 1 },
        names: { vw: 'third' },
        removed: [['bmw', 9, 2_000]],
      };
      expect(await contentsOf(disk.tables)).toEqual(expected);
      await using again = await disk.reopen();
      expect(await contentsOf(again.tables)).toEqual(expected);
    });

    it('returns the kept entries in rising order, without those that may be deleted', async () => {
      await using disk = await open();
      const kept = disk.tables.begin();
      const keep = (lasts: readonly number[], keptFrom?: number) =>
        kept.write({
          documents: [],
          origins: new Map(),
          runs: lasts.map(run),
          whole: keptFrom === undefined ? undefined : { ...whole(300), keptFrom },
        });
      await keep([2]);
      await keep([9, 255], 0);
      await keep([256, 300], 2);

      await using again = await disk.reopen();
      const state = await again.tables.load();
      expect(state?.runs.map(({ last, bytes }) => [last, String(bytes)])).toEqual(
        [9, 255, 256, 300].map((last) => [last, String(run(last).bytes)]),
      );
      await again.tables.begin().write({ ...nothing, whole: whole(1) });
      expect((await again.tables.load())?.runs).toEqual([]);
    });

    it('P88: returns the newest of each kept block of idempotency keys, without those that may be deleted', async () => {
      await using disk = await open();
      const kept = disk.tables.begin();
      const block = (number: number, text: string) => ({ number, bytes: Buffer.from(text) });
      const keep = (blocks: readonly ReturnType<typeof block>[], keptFrom: number) =>
        kept.write({ ...nothing, keys: { blocks, keptFrom }, whole: whole(1) });
      await keep([block(254, 'old'), block(255, 'full'), block(256, 'begun')], 0);
      await keep([block(256, 'full, too'), block(257, 'new')], 255);
      await kept.write({ ...nothing, whole: whole(2) });

      await using again = await disk.reopen();
      const { keys = [] } = (await again.tables.load()) ?? {};
      expect(Array.from(keys, ({ number, bytes }) => [number, String(Buffer.from(bytes))])).toEqual([
        [255, 'full'],
        [256, 'full, too'],
        [257, 'new'],
      ]);
      await again.tables.begin().write({ ...nothing, whole: whole(1) });
      expect([...((await again.tables.load())?.keys ?? [])]).toEqual([]);
    });

    it('returns the records of indexes, unless documents were written without them since', async () => {
      await using disk = await open();
      const kept = disk.tables.begin();
      await kept.write({ ...nothing, indexRecords: [indexRecord(1, 'a'), indexRecord(2, 'b')], whole: whole(1) });
      await kept.write({ ...nothing, indexRecords: [], whole: whole(2) });
      await using second = await disk.reopen();
      const table = (await second.tables.load())?.table;
      expect(table?.indexRecords(1, 10)).toEqual([1, 2]);
      expect(textOf(table?.indexRecord(2))).toBe('b');

      // As a version that knows of no indexes does.
      await table?.write({ ...nothing, documents: [document('vw', 'vw')], whole: whole(3) });
      await using third = await second.reopen();
      expect((await third.tables.load())?.table.indexRecords(1, 10)).toEqual([]);
    });

    it('has nothing to load until the first prefix is complete', async () => {
      await using disk = await open();
      const kept = disk.tables.begin();
      await kept.write({ ...nothing, documents: [document('vw', 'a part')] });
      expect(await disk.tables.load()).toBeUndefined();

      await kept.write({
        documents: [document('bmw', 'the rest')],
        origins: new Map([['b.x', 2]]),
        runs: [],
        whole: whole(7),
      });

      expect(await contentsOf(disk.tables)).toMatchObject({ position: 7, names: { vw: 'a part', bmw: 'the rest' } });
    });

    it('returns the former prefix until the next one is complete beside it, also after another restart', async () => {
      await using first = await open();
      const change = (id: string, position?: number) => ({
        documents: [document(id, id)],
        origins: new Map([[`${id}.x`, 1]]),
        runs: [run(position ?? 0)],
        whole: position === undefined ? undefined : { ...whole(position), keptFrom: -1 },
      });
      const namesOf = async ({ tables }: TablesUnderTest) => {
        const { runs = [] } = (await tables.load()) ?? {};
        const { names, origins, position } = (await contentsOf(tables)) ?? {};
        return [
          Object.keys(names ?? {}).sort(),
          Object.keys(origins ?? {}).sort(),
          runs.map(({ last }) => last),
          position,
        ];
      };
      await first.tables.begin().write(change('old', 1));
      const part = first.tables.begin();
      expect([await namesOf(first), part.get('cars', 'old')]).toEqual([[['old'], ['old.x'], [1], 1], undefined]);
      await part.write(change('part'));
      expect([await namesOf(first), namesIn(part)]).toEqual([[['old'], ['old.x'], [1], 1], { part: 'part' }]);

      // The part is nobody's any more.
      await using second = await first.reopen();
      expect(await namesOf(second)).toEqual([['old'], ['old.x'], [1], 1]);
      await (await second.tables.load())?.table.write(change('later', 2));
      expect(await namesOf(second)).toEqual([['later', 'old'], ['later.x', 'old.x'], [1, 2], 2]);

      const another = second.tables.begin();
      await another.write(change('another'));
      const last = second.tables.begin();
      // It is nobody's any more.
      await another.write(change('another', 6));
      await last.write(change('next'));
      await last.write(change('rest', 7));
      const next = [['next', 'rest'], ['next.x', 'rest.x'], [0, 7], 7];
      expect(await namesOf(second)).toEqual(next);
      await using third = await second.reopen();
      expect(await namesOf(third)).toEqual(next);
      await (await third.tables.load())?.table.write(change('more', 8));
      await using fourth = await third.reopen();
      expect((await namesOf(fourth))[3]).toBe(8);
    });

    it('forgets the removal of a document once it is written again', async () => {
      await using disk = await open();
      const kept = disk.tables.begin();
      await kept.write({ documents: [removed('vw')], origins: new Map([['a.x', 1]]), runs: [], whole: whole(1) });

      await kept.write({
        documents: [document('vw', 'back')],
        origins: new Map([['a.x', 2]]),
        runs: [],
        whole: whole(2),
      });

      expect(await contentsOf(disk.tables)).toMatchObject({ names: { vw: 'back' }, removed: [] });
    });
  });
}
