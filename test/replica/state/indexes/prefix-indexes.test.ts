import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { isUndecodable } from '../../../../common/errors.ts';
import { applyOperations } from '../../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../../replica/crdt/document-node.ts';
import { compareEntries, type IndexEntry } from '../../../../replica/query/indexes/sorted-index.ts';
import { entriesAt } from '../../../../replica/query/plans/index-ranges.ts';
import type { IndexDraft } from '../../../../replica/state/indexes/index-draft.ts';
import { PrefixDocuments } from '../../../../replica/state/prefix/prefix-documents.ts';
import { recentDocumentBytesIn } from '../../../../replica/store/machine.ts';
import { memoryTables } from '../../../../replica/table/memory.ts';
import type { DocumentTable, TableChange } from '../../../../replica/table/table.ts';
import type { Path } from '../../../../replica/values/keypath.ts';
import { AttachmentToken } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { giveAll, settle } from '../../prefixes.ts';
import { expectEntries } from '../../query/indexes/entries.ts';

type Fields = readonly [a: number | null, b: number | null];

interface Put {
  readonly id: string;
  /** Undefined: the document is removed. */
  readonly fields: Fields | undefined;
}

/** Each document contains one attachment. */
const fileOf = ([a]: Fields): string => `file ${a}`;

function stateOf(fields: Fields): DocumentState | undefined {
  const writer = { origin: 'a.x', number: 1, time: 1_000, log: 'log', position: 1, covers: () => true };
  const file = new AttachmentToken(fileOf(fields));
  const operations = [...fields, file].map(
    (value, at) => ({ kind: 'assign', path: ['abc'[at] ?? ''], value, isDefault: false, floors: [] }) as const,
  );
  return applyOperations(undefined, operations, writer);
}

const paths: readonly Path[] = [['_id'], ['a'], ['b']];
const keyAt = ([path]: Path, id: string, [a, b]: Fields) => (path === '_id' ? id : path === 'a' ? a : b);

/** A table whose records of indexes can be damaged, and the documents that its process has of it. */
class Disk {
  readonly #table: DocumentTable = memoryTables.begin();
  readonly #damaged = new Set<number>();
  readonly #recentDocumentBytes: number;
  documents: PrefixDocuments;
  /** What is in the documents, and what is in the table. */
  present = new Map<string, Fields>();
  prepared: readonly { readonly draft: IndexDraft; readonly puts: readonly Put[] }[] = [];
  #written = new Map<string, Fields>();
  #writing: { readonly change: TableChange; readonly of: Map<string, Fields> } | undefined;

  constructor(recentDocumentBytes: number) {
    this.#recentDocumentBytes = recentDocumentBytes;
    const indexRecord = this.#table.indexRecord.bind(this.#table);
    this.#table.indexRecord = (number) => (this.#damaged.has(number) ? Buffer.from([3, 99]) : indexRecord(number));
    this.documents = this.#open(['a', 'b']);
  }

  put(id: string, fields: Fields | undefined): void {
    this.documents.put('cars', id, fields && stateOf(fields));
    if (fields) this.present.set(id, fields);
    else this.present.delete(id);
  }

  /** Works out what transactions would change, each with the documents that it writes. */
  prepare(transactions: readonly (readonly Put[])[]): void {
    const { indexes } = this.documents;
    const states = new Map<string, DocumentState | undefined>();
    let draft: IndexDraft | undefined;
    this.prepared = transactions.map((puts) => {
      const next = indexes.store.draft(draft);
      for (const { id, fields } of puts) {
        const state = fields && stateOf(fields);
        const before = states.has(id) ? states.get(id) : this.documents.state('cars', id);
        indexes.change({ collection: 'cars', id, state }, before, next);
        states.set(id, state);
      }
      draft = next;
      return { draft, puts };
    });
  }

  /** Applies them, as far as their drafts still fit. */
  take(): void {
    for (const { draft, puts } of this.prepared) {
      if (!this.documents.indexes.take(draft)) break;
      for (const { id, fields } of puts) {
        this.documents.set('cars', id, fields && stateOf(fields));
        if (fields) this.present.set(id, fields);
        else this.present.delete(id);
      }
    }
    this.prepared = [];
  }

  /** Begins to write all that changed. */
  give(): void {
    if (this.#writing) return;
    this.#writing = { change: giveAll(this.documents), of: new Map(this.present) };
  }

  settle(isWritten: boolean): void {
    if (!this.#writing) return;
    if (isWritten) this.#write();
    this.#writing = undefined;
    settle(this.documents, isWritten);
  }

  /** The process ends. The next one asks for other indexes. */
  reopen(isWritten: boolean, asked: readonly string[]): void {
    if (isWritten) this.#write();
    this.#writing = undefined;
    this.prepared = [];
    this.present = new Map(this.#written);
    this.documents = this.#open(asked);
  }

  /** Damages one of the records that the table has. */
  damage(which: number): void {
    const numbers = this.#table.indexRecords(0, Number.POSITIVE_INFINITY);
    const number = numbers[which % Math.max(1, numbers.length)];
    if (number !== undefined) this.#damaged.add(number);
  }

  entries(path: Path): readonly IndexEntry[] {
    return Array.from(this.present, ([id, fields]) => ({ id, key: keyAt(path, id, fields) })).sort(compareEntries);
  }

  #open(asked: readonly string[]): PrefixDocuments {
    const indexes = asked.map((key) => ({ collection: 'cars', path: [key] }));
    return new PrefixDocuments(this.#table, {
      recentDocumentBytes: this.#recentDocumentBytes,
      indexes,
      pageEntries: 3,
    });
  }

  #write(): void {
    if (!this.#writing) return;
    void this.#table.write(this.#writing.change);
    this.#written = this.#writing.of;
    for (const { number } of this.#writing.change.indexRecords ?? []) this.#damaged.delete(number);
  }
}

const value = fc.option(fc.nat(3));
const fields = fc.tuple(value, value);
const put = { id: fc.constantFrom(...'abcdefghijklmnop'), fields: fc.option(fields, { nil: undefined }) };
const transaction = fc.uniqueArray(fc.record(put), { selector: ({ id }) => id, maxLength: 8 });
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('put' as const), ...put }) },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('prepare' as const),
      transactions: fc.array(transaction, { minLength: 1, maxLength: 3 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('take' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('give' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('settle' as const), isWritten: fc.boolean() }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('build' as const, 'defer' as const, 'resume' as const) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('reopen' as const),
      isWritten: fc.boolean(),
      asked: fc.subarray(['a', 'b']),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('damage' as const), which: fc.nat(30) }) },
);

type Step = typeof step extends fc.Arbitrary<infer One> ? One : never;

/** Compares the index by attachments, if it is there. @returns whether it is */
function checkFiles({ documents, present }: Disk): boolean {
  for (const file of [null, 0, 1, 2, 3].map((a) => fileOf([a, null]))) {
    const expected = Array.from(present, ([id, fields]) => (fileOf(fields) === file ? id : undefined));
    try {
      const found = documents.indexes.documentsWith(file);
      if (found === undefined) return false;
      expect(Array.from(found, ({ id }) => id)).toEqual(expected.filter((id) => id !== undefined).sort());
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      expect(documents.indexes.documentsWith(file)).toBeUndefined();
      return false;
    }
  }
  return true;
}

/** Compares the indexes that there are. @returns how many are there */
function check(disk: Disk): number {
  let whole = 0;
  for (const path of paths) {
    const index = disk.documents.indexes.get('cars', path);
    if (index === undefined) continue;
    try {
      expectEntries(index, disk.entries(path), 1, 'f');
      whole += 1;
    } catch (error) {
      // It may be damaged: then it says so, and is built again.
      if (!isUndecodable(error)) throw error;
      expect(disk.documents.indexes.get('cars', path)).toBeUndefined();
    }
  }
  return whole;
}

function buildAll({ documents }: Disk): void {
  documents.indexes.resume('cars');
  while (!documents.indexes.isBuilt) documents.indexes.build(documents);
}

/** @param readEvery the steps from one reading to the next, during which changes stay pending */
function play(bytes: number, steps: readonly Step[], readEvery = 1): void {
  const disk = new Disk(bytes);
  let asked = 2;
  for (const [at, one] of steps.entries()) {
    if (one.kind === 'put') disk.put(one.id, one.fields);
    else if (one.kind === 'prepare') disk.prepare(one.transactions);
    else if (one.kind === 'take') disk.take();
    else if (one.kind === 'give') disk.give();
    else if (one.kind === 'settle') disk.settle(one.isWritten);
    else if (one.kind === 'build') disk.documents.indexes.build(disk.documents);
    else if (one.kind === 'defer') disk.documents.indexes.defer('cars');
    else if (one.kind === 'resume') disk.documents.indexes.resume('cars');
    else if (one.kind === 'damage') disk.damage(one.which);
    else if (one.kind === 'reopen') {
      asked = one.asked.length;
      disk.reopen(one.isWritten, one.asked);
    }
    if ((at + 1) % readEvery !== 0) continue;
    check(disk);
    checkFiles(disk);
  }
  buildAll(disk);
  // This finds all that is still damaged.
  check(disk);
  checkFiles(disk);
  buildAll(disk);
  expect([check(disk), checkFiles(disk)]).toEqual([1 + asked, true]);
}

/**
 * The last document of a collection goes while the index on `_id` is damaged, and the next process asks
 * for another index.
 */
const emptied: Parameters<typeof play> = [
  0,
  [
    { kind: 'put', id: 'k', fields: [null, null] },
    { kind: 'give' },
    { kind: 'settle', isWritten: true },
    { kind: 'damage', which: 10 },
    { kind: 'reopen', isWritten: false, asked: [] },
    { kind: 'put', id: 'k', fields: undefined },
    { kind: 'give' },
    { kind: 'reopen', isWritten: true, asked: ['b'] },
  ],
];

describe('the indexes of a prefix', () => {
  it('have what the documents have, or are not there, whatever happens to disk and process', async () => {
    const steps = fc.array(step, { maxLength: 60, size: 'max' });
    await fc.assert(
      fc.property(fc.constantFrom(0, 20_000, 1_000_000), steps, (bytes, all) => play(bytes, all)),
      {
        numRuns: scaled(300),
        examples: [emptied],
      },
    );
  });

  it('are the same if their changes are pending meanwhile', async () => {
    const steps = fc.array(step, { maxLength: 100, size: 'max' });
    await fc.assert(fc.property(fc.constantFrom(4_000, 1_000_000), steps, fc.constantFrom(7, 100), play), {
      numRuns: scaled(300),
    });
  });
});

describe('deferred indexes', () => {
  const lacking = ({ documents, present }: Disk) => documents.indexes.lacking(new Map([['cars', present.size]]));

  function checkpoint(disk: Disk): void {
    disk.give();
    disk.settle(true);
  }

  /** A burst of cars, of which the table has the runs. */
  function inBurst(cars: number): Disk {
    const disk = new Disk(200_000);
    disk.put('first', [1, 1]);
    disk.documents.indexes.defer('cars');
    for (let car = 0; car < cars; car += 1) disk.put(`car ${car}`, [car % 97, car % 13]);
    checkpoint(disk);
    return disk;
  }

  it('count as lacking until they are merged, and take the writes that come between the steps of the merge', () => {
    const disk = inBurst(2_500);
    const { indexes } = disk.documents;
    expect([check(disk), lacking(disk), indexes.isBuilt]).toEqual([1, 2_501, true]);
    indexes.resume('cars');
    for (let step = 0; step < 4; step += 1) {
      indexes.build(disk.documents);
      for (let car = step; car < 2_500; car += 7) disk.put(`car ${car}`, car % 3 === 0 ? undefined : [step, null]);
      checkpoint(disk);
      expect(lacking(disk)).toBeGreaterThan(0);
    }
    buildAll(disk);
    checkpoint(disk);
    disk.reopen(false, ['a', 'b']);
    expect([check(disk), lacking(disk)]).toEqual([3, 0]);
  });

  it('are built again if the process ends during the merge', () => {
    const disk = inBurst(1_500);
    disk.documents.indexes.resume('cars');
    disk.documents.indexes.build(disk.documents);
    checkpoint(disk);
    disk.reopen(false, ['a', 'b']);
    expect(check(disk)).toBe(1);
    buildAll(disk);
    expect(check(disk)).toBe(3);
  });

  it('have all changes for a reader who got them before', () => {
    const disk = new Disk(0);
    disk.put('a', [3, 3]);
    const held = disk.documents.indexes.get('cars', ['a']);
    disk.documents.indexes.defer('cars');
    disk.put('b', [2, 2]);
    disk.put('a', [1, 1]);
    expect([...(held?.ids(0, 9) ?? [])]).toEqual(['a', 'b']);
  });
});

it('builds the indexes that a write waits for before those of other collections', () => {
  const table = memoryTables.begin();
  const before = new PrefixDocuments(table, { recentDocumentBytes: 0, indexes: [] });
  const collections = ['bikes', 'cars'];
  for (const collection of collections) before.put(collection, 'one', stateOf([1, 1]));
  void table.write(giveAll(before));
  const asked = collections.map((collection) => ({ collection, path: ['a'] }));
  const documents = new PrefixDocuments(table, { recentDocumentBytes: 0, indexes: asked });
  const { indexes } = documents;

  while (indexes.hurry('cars', ['a'])) indexes.build(documents);

  expect(collections.map((collection) => indexes.get(collection, ['a'])?.length)).toEqual([undefined, 1]);
});

it('merges the index that a reader waits for first, although the burst goes on', () => {
  const asked = [['a'], ['b']].map((path) => ({ collection: 'cars', path }));
  const documents = new PrefixDocuments(memoryTables.begin(), { recentDocumentBytes: 2 ** 20, indexes: asked });
  const { indexes } = documents;
  documents.put('cars', 'one', stateOf([1, 1]));
  indexes.defer('cars');
  documents.put('cars', 'two', stateOf([2, 2]));
  expect(indexes.isBuilt).toBe(true);

  while (indexes.hurry('cars', ['b'])) indexes.build(documents);

  expect(asked.map(({ path }) => indexes.get('cars', path)?.length)).toEqual([undefined, 2]);
});

it('reads no page twice in a walk through an index, however small the heap is', async () => {
  const table = memoryTables.begin();
  const options = { recentDocumentBytes: recentDocumentBytesIn(0), indexes: [{ collection: 'cars', path: ['a'] }] };
  const cars = 1_000;
  const before = new PrefixDocuments(table, options);
  for (let car = 0; car < cars; car += 1) before.put('cars', `car ${car}`, stateOf([car, car]));
  await table.write(giveAll(before));
  const index = new PrefixDocuments(table, options).indexes.get('cars', ['a']) ?? expect.unreachable();
  const read = vi.spyOn(table, 'indexRecord');

  expect(entriesAt(index, 0, cars)).toHaveLength(cars);

  const pages = new Set(read.mock.calls.flat());
  expect(pages.size).toBeGreaterThan(1);
  expect(read).toHaveBeenCalledTimes(pages.size);
});
