import { describe, expect, it, vi } from 'vitest';
import { MalformedBytesError } from '../../../common/errors.ts';
import { describeLastingTables, type TablesUnderTest } from '../../../replica/contracts/table.ts';
import { damage, leafBytesOf, newPath, openFolder, putRaw, rawRecords } from './folders.ts';

describeLastingTables('tables on LMDB', async () => underTest(await newPath()));

async function underTest(path: string): Promise<TablesUnderTest> {
  const folder = await openFolder(path);
  return {
    tables: folder.tables,
    async reopen() {
      await folder.close();
      return await underTest(path);
    },
    [Symbol.asyncDispose]: () => folder.close(),
  };
}

const head = { log: 'log', position: 1, mark: 'a'.repeat(40) };
const whole = { head, closedLogs: [], skipped: [], keptFrom: 0 };
const origins = new Map([['a.x', 1]]);

describe('P33: a folder', () => {
  it('reports damaged metadata', async () => {
    const path = await newPath();
    await using disk = await underTest(path);
    await disk.tables.begin().write({ documents: [], origins, runs: [], whole });
    await disk[Symbol.asyncDispose]();
    await damage(path, 'kept-origins', () => Buffer.from('no number'));

    await using again = await underTest(path);
    await expect(again.tables.load()).rejects.toMatchObject({ code: 'MALFORMED_BYTES' });
  });

  it('names a document with a damaged record, whichever byte is damaged, and returns all others', async () => {
    const path = await newPath();
    await using disk = await underTest(path);
    const state = Buffer.from('any bytes that are a state');
    const ids = Array.from({ length: 5 + state.length + 1 }, (_, at) => String(10 + at));
    const documents = ids.map((id) => ({ collection: 'cars', id, state, removed: undefined }));
    await disk.tables.begin().write({ documents, origins, runs: [], whole });
    await disk[Symbol.asyncDispose]();
    // The first byte of the first record, the second one of the second: the last record has no such byte.
    let byte = -1;
    await damage(path, 'kept-states', (value) => {
      byte += 1;
      return Buffer.from(value.map((one, at) => (at === byte ? one ^ 1 : one)));
    });

    await using again = await underTest(path);
    const loaded = await again.tables.load();
    const whichIsWhole = ids.pop() ?? '';
    expect(Buffer.from(loaded?.table.get('cars', whichIsWhole) ?? [])).toEqual(state);
    for (const id of ids) {
      expect(() => loaded?.table.get('cars', id)).toThrow(MalformedBytesError);
      expect(() => loaded?.table.get('cars', id)).toThrow(`document "${id}" of collection "cars"`);
      const before = String(Number(id) - 1).padStart(2, '0');
      for (const isSkipped of [false, true]) {
        const walk = () =>
          loaded?.table.walk?.(
            'cars',
            before,
            () => true,
            () => isSkipped,
          );
        expect(walk).toThrow(`document "${id}" of collection "cars"`);
      }
    }
  });

  it.each([0, 1, 700, 1_999])('names record %i among many that a walk skips, if only it is damaged', async (at) => {
    const path = await newPath();
    await using disk = await underTest(path);
    const documents = Array.from({ length: 2_000 }, (_, car) => ({
      collection: 'cars',
      id: String(10_000 + car),
      state: Buffer.alloc(1 + (car % 300), `car ${car}`),
      removed: undefined,
    }));
    const table = disk.tables.begin();
    await table.write({ documents, origins, runs: [], whole });
    const skips = vi.fn(() => true);
    table.walk?.('cars', '', () => expect.unreachable(), skips);
    expect(skips).toHaveBeenCalledTimes(2_000);
    await disk[Symbol.asyncDispose]();
    const record = (await rawRecords(path)).filter(({ table }) => table === 'kept-states')[at] ?? expect.unreachable();
    const value = Buffer.from(record.value.map((one, byte, all) => (byte === all.length - 1 ? one ^ 0x80 : one)));
    await putRaw(path, [{ ...record, value }]);

    await using again = await underTest(path);
    const loaded = await again.tables.load();
    expect(() => loaded?.table.walk?.('cars', '', () => true, skips)).toThrow(`document "${10_000 + at}"`);
    expect(() => loaded?.table.walk?.('cars', String(10_000 + at), () => true, skips)).not.toThrow();
  });

  it('does not take a record whose first byte is damaged for a state without a checksum', async () => {
    const path = await newPath();
    await using disk = await underTest(path);
    const documents = [{ collection: 'cars', id: 'vw', state: Buffer.from('a state'), removed: undefined }];
    await disk.tables.begin().write({ documents, origins, runs: [], whole });
    await disk[Symbol.asyncDispose]();
    await damage(path, 'kept-states', (value) => Buffer.from([3, ...value.subarray(1)]));

    await using again = await underTest(path);
    const loaded = await again.tables.load();
    expect(() => loaded?.table.get('cars', 'vw')).toThrow(MalformedBytesError);
  });
});

describe('documents in the order of their keys', () => {
  const documentOf = (collection: string, id: string, state: Buffer | undefined) => ({
    collection,
    id,
    state,
    removed: undefined,
  });
  const state = Buffer.alloc(300, 3);
  const carsFrom = (from: number) =>
    Array.from({ length: 1_000 }, (_, at) => documentOf('cars', String(10_000 + from + at), state));
  const people = ['ann', 'bob', 'cy'].map((id) => documentOf('people', id, Buffer.from(id)));

  it.each([3, 25, 40, 200])('fill their pages, although %i documents of another collection follow', async (count) => {
    const others = Array.from({ length: count }, (_, at) => documentOf('people', `${at}`, Buffer.alloc(80, 3)));
    const path = await newPath();
    await using disk = await underTest(path);
    const table = disk.tables.begin();
    for (const documents of [others, carsFrom(0), carsFrom(1_000)])
      await table.write({ documents, origins, runs: [], whole });
    await disk[Symbol.asyncDispose]();

    // With their keys and checksums. Pages that are split in the middle are less than two thirds full.
    const bytes = 2_000 * (state.length + 16) + (80 + 16) * count;
    expect(bytes / (await leafBytesOf(path, 'kept-states'))).toBeGreaterThan(0.75);
  });

  it('leave the documents behind them as the transaction has them', async () => {
    await using disk = await underTest(await newPath());
    const table = disk.tables.begin();
    await table.write({ documents: people, origins, runs: [], whole });

    const [changed, gone] = [documentOf('people', 'ann', Buffer.from('anna')), documentOf('people', 'bob', undefined)];
    await table.write({ documents: [changed, ...carsFrom(0), gone], origins, runs: [], whole });

    const stored = table.states('people', '', 1_000).map(([id, bytes]) => [id, Buffer.from(bytes).toString()]);
    expect(Object.fromEntries(stored)).toEqual({ ann: 'anna', cy: 'cy' });
    expect(table.ids('cars', '', 2_000)).toHaveLength(1_000);
  });
});
