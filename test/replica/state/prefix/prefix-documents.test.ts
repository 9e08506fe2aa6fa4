import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { snapshotLimits } from '../../../../common/limits/snapshots.ts';
import { encodeDocument } from '../../../../replica/codec/document-codec.ts';
import { applyOperations, documentValue } from '../../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../../replica/crdt/document-node.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import type { DocumentRecord } from '../../../../replica/log/log.ts';
import { everything, selectionOf } from '../../../../replica/query/filters/selection.ts';
import { PrefixDocuments } from '../../../../replica/state/prefix/prefix-documents.ts';
import { inRanges } from '../../../../replica/state/prefix/states.ts';
import { memoryTables } from '../../../../replica/table/memory.ts';

function stateOf(value: number): DocumentState | undefined {
  const writer = { origin: 'a.x', number: 1, time: 1_000, log: 'log', position: 1, covers: () => true };
  const assigned = { kind: 'assign', path: ['value'], value, isDefault: false, floors: [] } as const;
  return applyOperations(undefined, [assigned], writer);
}

const id = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h');
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('put' as const), id, value: fc.option(fc.nat(999)) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('read' as const), id }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('scan' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('give' as const), limit: fc.integer({ min: 1, max: 9 }) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('settle' as const), isWritten: fc.boolean() }) },
);

const shownIn = (state: DocumentState | undefined) => state && documentValue(state).value;
const scan = (documents: PrefixDocuments, selection = everything) =>
  [...inRanges('cars', (range) => documents.range(range, selection))].flat();
const valuesIn = (documents: PrefixDocuments, selection = everything) =>
  scan(documents, selection)
    .map(({ id, state }) => [id, shownIn(state)])
    .sort();
const whole = selectionOf(undefined);

/** Writes what was given to the table, as far as it is taken. */
async function settle(documents: PrefixDocuments, given: readonly DocumentRecord[], isWritten: boolean): Promise<void> {
  if (!isWritten) return documents.notWritten();
  const written = given.map((record) => ({
    ...record,
    state: record.state && encodeDocument(record.state),
    removed: undefined,
  }));
  await documents.table.write({ documents: written, origins: new Map(), runs: [], whole: undefined });
  atOnce(documents.written());
}

describe('the documents of a prefix', () => {
  it('are listed in small pages, however many wait for the table', async () => {
    const documents = new PrefixDocuments(memoryTables.begin(), { recentDocumentBytes: 0 });
    const ids = Array.from({ length: 3_000 }, (_, number) => String(number).padStart(4, '0'));
    const putEach = (nth: number) => {
      for (const id of ids) if (Number(id) % nth === 0) documents.put('cars', id, stateOf(nth));
    };
    putEach(7);
    await settle(documents, documents.give(), true);
    putEach(2);
    documents.give();
    putEach(1);

    const pages: (readonly string[])[] = [];
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = documents.touchedIdsAfter('cars', after);
      pages.push(page.ids);
      after = page.last;
    }

    expect(pages.flat()).toEqual(ids);
    expect(Math.max(...pages.map(({ length }) => length))).toBeLessThan(1_000);
    expect([...documents.ids('cars')]).toEqual(ids);
  });

  it('are what was put last, wherever they are, with memory for none, for some and for all', async () => {
    const bytes = fc.constantFrom(0, 700, 1_500, 1_000_000);
    await fc.assert(
      fc.property(bytes, fc.array(step, { maxLength: 60, size: 'max' }), async (recentBytes, steps) => {
        const documents = new PrefixDocuments(memoryTables.begin(), { recentDocumentBytes: recentBytes });
        const expected = new Map<string, number>();
        let given: readonly DocumentRecord[] | undefined;
        for (const one of steps) {
          if (one.kind === 'put') {
            documents.put('cars', one.id, one.value === null ? undefined : stateOf(one.value));
            if (one.value === null) expected.delete(one.id);
            else expected.set(one.id, one.value);
          } else if (one.kind === 'read') {
            expect(shownIn(documents.state('cars', one.id))).toBe(expected.get(one.id));
          } else if (one.kind === 'scan') {
            expect(valuesIn(documents, whole)).toEqual([...expected].sort());
          } else if (one.kind === 'give') {
            given ??= documents.give(one.limit);
          } else if (given) {
            await settle(documents, given, one.isWritten);
            given = undefined;
          }
        }
        expect(valuesIn(documents)).toEqual([...expected].sort());
        const inOrder = Array.from(documents.statesAfter({ collection: 'cars', id: 'b' }), (record) => record.id);
        expect(inOrder).toEqual([...expected.keys()].sort().filter((key) => key > 'b'));
      }),
    );
  });

  it('are read from the table after a bulk of writes, except those that were in memory', async () => {
    const documents = new PrefixDocuments(memoryTables.begin(), { recentDocumentBytes: 100_000_000 });
    documents.put('cars', '0', stateOf(-1));
    await settle(documents, documents.give(), true);
    expect(documents.state('cars', '1')).toBeUndefined();
    for (let car = 0; car < snapshotLimits.checkpointDocuments; car += 1) documents.put('cars', `${car}`, stateOf(car));
    await settle(documents, documents.give(), true);
    const get = vi.spyOn(documents.table, 'get');
    expect(['0', '1', '2'].map((car) => shownIn(documents.state('cars', car)))).toEqual([0, 1, 2]);
    expect(get.mock.calls.map(([, car]) => car)).toEqual(['1', '2']);
  });

  it('stay in memory after a scan only if they are matches that its caller wants whole', async () => {
    const table = memoryTables.begin();
    const documents = new PrefixDocuments(table, { recentDocumentBytes: 1_000_000 });
    const records = [7, 8].map((value) => {
      const state = encodeDocument(stateOf(value) ?? expect.unreachable());
      return { collection: 'cars', id: `car ${value}`, state, removed: undefined };
    });
    await table.write({ documents: records, origins: new Map(), runs: [], whole: undefined });
    const seven = selectionOf({ kind: 'eq', path: ['value'], value: 7 });

    expect(scan(documents)).toHaveLength(2);
    expect(scan(documents, selectionOf(undefined, [['value']]))).toHaveLength(2);
    const [first] = scan(documents, seven);
    const get = vi.spyOn(table, 'get');

    expect(scan(documents, seven)[0]?.state).toBe(first?.state);
    expect(shownIn(documents.state('cars', 'car 7'))).toBe(7);
    expect(shownIn(documents.state('cars', 'car 8'))).toBe(8);
    expect(get.mock.calls).toEqual([['cars', 'car 8']]);
  });

  it('take no more of the heap than they may', async () => {
    setFlagsFromString('--expose-gc');
    const collectGarbage: () => void = runInNewContext('gc');
    const heapUsed = () => {
      collectGarbage();
      return process.memoryUsage().heapUsed;
    };
    const table = memoryTables.begin();
    const recentBytes = 8_000_000;
    const documents = new PrefixDocuments(table, { recentDocumentBytes: recentBytes });
    const records = Array.from({ length: 60_000 }, (_, number) => {
      const state = encodeDocument(stateOf(number) ?? expect.unreachable());
      return { collection: 'cars', id: `car ${number}`, state, removed: undefined };
    });
    await table.write({ documents: records, origins: new Map(), runs: [], whole: undefined });

    const before = heapUsed();
    let count = 0;
    for (const matches of inRanges('cars', (range) => documents.range(range, whole))) count += matches.length;
    const taken = heapUsed() - before;

    expect(count).toBe(records.length);
    // The documents must be in use for as long as they are measured.
    expect(shownIn(documents.state('cars', 'car 7'))).toBe(7);
    expect(taken).toBeGreaterThan(recentBytes / 4);
    expect(taken).toBeLessThan(recentBytes);
  });
});

describe('documents that have failed a filter', () => {
  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  const shown = (value: number) => ({ value: value % 3, other: value % 2 });

  function createdWith(value: number): DocumentState {
    const writer = { origin: 'a.x', number: 1, time: 1_000, log: 'log', position: 1, covers: () => true };
    const assigned = Object.entries(shown(value)).map(
      ([key, one]) => ({ kind: 'assign', path: [key], value: one, isDefault: false, floors: [] }) as const,
    );
    const operations = [{ kind: 'makeMap', path: [], isDefault: false } as const, ...assigned];
    return applyOperations(undefined, operations, writer) ?? expect.unreachable();
  }

  /** All have the value 0, and none is in memory. */
  async function atRest(recentDocumentBytes: number): Promise<PrefixDocuments> {
    const table = memoryTables.begin();
    const state = encodeDocument(createdWith(0));
    const records = ids.map((id) => ({ collection: 'cars', id, state, removed: undefined }));
    await table.write({ documents: records, origins: new Map(), runs: [], whole: undefined });
    return new PrefixDocuments(table, { recentDocumentBytes });
  }

  function found(documents: PrefixDocuments, key: string, value: number) {
    const selection = selectionOf({ kind: 'eq', path: [key], value });
    const matches = ids.flatMap((id) => documents.select('cars', id, selection) ?? []);
    return matches.map(({ id, state }) => ({ id, ...documentValue(state) }));
  }

  it('are read once for the filters on the same fields, and not kept beyond a bulk of writes', async () => {
    const documents = await atRest(1_000_000);
    const get = vi.spyOn(documents.table, 'get');

    expect([found(documents, 'value', 1), found(documents, 'value', 2)]).toEqual([[], []]);
    expect(get).toHaveBeenCalledTimes(ids.length);

    documents.put('cars', 'a', createdWith(1));
    for (let boat = 0; boat < snapshotLimits.checkpointDocuments; boat += 1)
      documents.put('boats', `${boat}`, createdWith(0));
    await settle(documents, documents.give(), true);
    expect(found(documents, 'value', 1)).toEqual([{ id: 'a', value: 1, other: 1 }]);
  });

  it('show what was put last, and show it whole, whatever was tested before', async () => {
    const test = fc.record({ kind: fc.constant('test'), key: fc.constantFrom('value', 'other'), value: fc.nat(2) });
    const steps = fc.array(fc.oneof(step, step, test), { maxLength: 40, size: 'max' });
    await fc.assert(
      fc.property(fc.constantFrom(2_000, 4_000, 1_000_000), steps, async (recentBytes, steps) => {
        const documents = await atRest(recentBytes);
        const expected = new Map<string, number | null>(ids.map((id) => [id, 0]));
        const all = () => [...expected].flatMap(([id, value]) => (value === null ? [] : { id, ...shown(value) }));
        let given: readonly DocumentRecord[] | undefined;
        for (const one of steps) {
          if (one.kind === 'put') {
            documents.put('cars', one.id, one.value === null ? undefined : createdWith(one.value));
            expected.set(one.id, one.value);
          } else if (one.kind === 'test') {
            expect(found(documents, one.key, one.value)).toEqual(all().filter((car) => car[one.key] === one.value));
          } else if (one.kind === 'read') {
            const state = documents.state('cars', one.id);
            expect(state && { id: one.id, ...documentValue(state) }).toEqual(all().find(({ id }) => id === one.id));
          } else if (one.kind === 'give') {
            given ??= documents.give(one.limit);
          } else if (one.kind === 'settle' && given) {
            await settle(documents, given, one.isWritten);
            given = undefined;
          }
        }
      }),
    );
  });
});
