import { describe, expect, it } from 'vitest';
import { MalformedBytesError } from '../../../common/errors.ts';
import { describeLastingTables, type TablesUnderTest } from '../../../replica/contracts/table.ts';
import { damage, newPath, openFolder } from './folders.ts';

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

  it('P86: names a document with a damaged record, whichever byte is damaged, and returns all others', async () => {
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
      expect(() => loaded?.table.walk?.('cars', before, () => true)).toThrow(`document "${id}" of collection "cars"`);
    }
  });

  it('P86: does not take a record whose first byte is damaged for a state without a checksum', async () => {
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
