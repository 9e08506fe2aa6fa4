import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isUndecodable } from '../../../../common/errors.ts';
import { decodeIndexRecord, encodeIndexRecord, type IndexPage } from '../../../../replica/codec/index-codec.ts';
import { documentValue } from '../../../../replica/crdt/document.ts';
import type { DocumentReader } from '../../../../replica/query/indexes/document-reader.ts';
import { type IndexField, keyReader } from '../../../../replica/query/indexes/index-fields.ts';
import { IndexShape, tupleOf } from '../../../../replica/query/indexes/index-shape.ts';
import { compareEntries, type IndexEntry } from '../../../../replica/query/indexes/sorted-index.ts';
import { PrefixDocuments } from '../../../../replica/state/prefix/prefix-documents.ts';
import { memoryTables } from '../../../../replica/table/memory.ts';
import type { PrivateView } from '../../../../replica/transactions/private-view.ts';
import { objectFromJson } from '../../../../replica/values/json.ts';
import { equalValues, isValueObject, type Value } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { writeAll } from '../../prefixes.ts';
import { Site, SiteReplica, type SiteStep } from '../site.ts';
import { documentFields, type Store, storeOf, things, values } from '../store.ts';
import { expectEntries } from './entries.ts';

const value = (key: string): IndexField => ({ kind: 'value', path: [key] });
const members = (key: string): IndexField => ({ kind: 'members', path: [key] });
const keys = (key: string): IndexField => ({ kind: 'keys', path: [key] });

/** The entries of an index, each as the fields of its key and then its id. */
function listed(reader: Pick<DocumentReader, 'index'>, fields: readonly IndexField[]): readonly unknown[] {
  const shape = new IndexShape(fields);
  const index = reader.index('things', shape.path) ?? expect.unreachable('the index is whole');
  return Array.from(index.ids(0, index.length), (id, at) => [
    ...fields.map((_, place) => shape.keyAt(index.keyAt(at), place)),
    id,
  ]);
}

const documentIn = (store: Store, id: string) => store.get('things', id) ?? expect.unreachable();

describe('the entries of an index', () => {
  it('are sorted field by field, missing fields first, then by id', () => {
    const fields = [value('a'), value('b')];
    const documents = { p: { a: 1, b: 'x' }, q: { a: 1 }, r: { b: 'x' }, s: { a: null, b: 2 }, t: { a: 1, b: 'x' } };

    expect(listed(storeOf(documents, [{ fields }]), fields)).toEqual([
      [undefined, 'x', 'r'],
      [null, 2, 's'],
      [1, undefined, 'q'],
      [1, 'x', 'p'],
      [1, 'x', 't'],
    ]);
  });

  it('are one for each distinct member of a list, and one without a key for a text', () => {
    const fields = [value('a'), members('b')];
    const documents = { p: { a: 1, b: ['y', 'x', 'y'] }, q: { a: 1, b: [] }, r: { a: 1, b: 'xy' }, s: { a: 1, b: 7 } };

    expect(listed(storeOf(documents, [{ fields }]), fields)).toEqual([
      [1, undefined, 'r'],
      [1, 'x', 'p'],
      [1, 'y', 'p'],
    ]);
  });

  it('are one for each key that a map shows', () => {
    const store = storeOf({ p: objectFromJson({ a: { x: null, y: 1, z: 2 } }, 'p') }, [{ fields: [keys('a')] }]);

    store.turn([{ kind: 'unset', id: 'p', path: ['a', 'y'] }]);

    expect(listed(store, [keys('a')])).toEqual([
      ['x', 'p'],
      ['z', 'p'],
    ]);
  });

  it('change only by the members that come and go, and are not read if another field changes', () => {
    const store = storeOf({ p: { a: [1, 2], b: 1 } });
    const first = documentIn(store, 'p');
    store.turn([{ kind: 'set', id: 'p', path: ['b'], value: 2 }]);
    const second = documentIn(store, 'p');
    store.turn([{ kind: 'set', id: 'p', path: ['a'], value: [3, 2] }]);

    expect(keyReader(members('a')).mayDiffer(first.state, second.state)).toBe(false);
    expect(new IndexShape([members('a')]).changes(second, documentIn(store, 'p'))).toEqual({
      gone: [{ key: 1, id: 'p' }],
      come: [{ key: 3, id: 'p' }],
    });
  });
});

describe('the indexes in a table', () => {
  const compound = [value('a'), members('b')];
  const open = (table: PrefixDocuments['table'], ...indexes: readonly (readonly IndexField[])[]) => {
    const asked = indexes.map((fields) => ({ collection: 'things', fields }));
    const documents = new PrefixDocuments(table, { recentDocumentBytes: 0, pageEntries: 3, indexes: asked });
    return { documents, index: documents.indexes.get.bind(documents.indexes) };
  };

  it('are built once for the documents that are there, and dropped with their definition', () => {
    const table = memoryTables.begin();
    const store = storeOf(Object.fromEntries([...'pqrstuvw'].map((id, at) => [id, { a: at % 2, b: [at, at + 1] }])), [
      { fields: compound },
    ]);
    const first = open(table, [value('a')]).documents;
    for (const { id, state } of things(store)) first.put('things', id, state);
    writeAll(first);
    const records = table.indexRecords(0, 1_000);

    const second = open(table, [value('a')], compound);
    expect([second.index('things', ['a'])?.length, second.documents.indexes.isBuilt]).toEqual([8, false]);
    expect(second.index('things', new IndexShape(compound).path)).toBeUndefined();
    while (!second.documents.indexes.isBuilt) second.documents.indexes.build(second.documents);
    writeAll(second.documents);
    expect(listed(open(table, compound, [value('a')]), compound)).toEqual(listed(store, compound));

    const last = open(table, [value('a')]).documents;
    while (last.indexes.store.hasChanged) writeAll(last);
    expect(table.indexRecords(0, 1_000)).toEqual(records);
  });
});

describe('a page of tuples', () => {
  const texts = fc.array(fc.constantFrom('abc', 'd', '\u{1f600}', '\u{1f601}', 'é')).map((parts) => parts.join(''));
  const pages = fc.integer({ min: 1, max: 8 }).chain((length) => {
    const field = fc.option(fc.oneof(texts, values), { nil: undefined });
    const key = fc.array(field, { minLength: length, maxLength: length }).map(tupleOf);
    const buffer = fc.array(fc.record({ key, id: texts, isAdded: fc.boolean() }), { maxLength: 3 });
    const children = fc.array(fc.record({ key, id: texts, buffer }), { minLength: 1, maxLength: 5 });
    return fc.tuple(children, fc.boolean()).map(([some, isBranch]): IndexPage => {
      const numbers = some.map((_, at) => at);
      const below = { pages: numbers, counts: numbers, buffers: some.map((one) => one.buffer) };
      return { ids: some.map(({ id }) => id), keys: some.map((one) => one.key), below: isBranch ? below : undefined };
    });
  });
  /** 0 and -0 are one key. */
  const textOf = (page: unknown) => JSON.stringify(page, (_, part) => (part === undefined ? '?' : spelled(part)));
  const spelled = (part: unknown) => (typeof part === 'bigint' ? `${part}n` : part);

  it('is read as it was written, and damaged bytes are read or refused as such', async () => {
    await fc.assert(
      fc.property(pages, fc.nat(), fc.nat(255), (page, at, byte) => {
        const bytes = Buffer.from(encodeIndexRecord(page));
        const changes = page.below?.buffers.map((buffer) =>
          buffer.map(({ key, id, isAdded }) => ({ key, id, isAdded })),
        );
        const written = { ...page, below: page.below && { ...page.below, buffers: changes } };
        expect(textOf(decodeIndexRecord(bytes))).toBe(textOf(written));
        bytes[at % bytes.length] = byte;
        try {
          decodeIndexRecord(bytes);
        } catch (error) {
          expect(isUndecodable(error)).toBe(true);
        }
      }),
      { numRuns: scaled(200) },
    );
  });

  it('has equal leading fields once', () => {
    const workspace = 'w'.repeat(100);
    const ids = [...'0123456789'];
    const page = { ids, keys: ids.map((_, rank) => [workspace, 'TODO', rank]), below: undefined };

    const text = Buffer.from(encodeIndexRecord(page)).toString('latin1');

    expect([workspace, 'TODO'].map((field) => text.split(field).length - 1)).toEqual([1, 1]);
  });
});

/** The entries by their definition, from the values of all documents. */
function expectedEntries(reader: DocumentReader, fields: readonly IndexField[]): readonly IndexEntry[] {
  const keysIn = (kind: IndexField['kind'], found: Value | undefined): readonly (Value | undefined)[] => {
    if (kind === 'value') return [found];
    if (kind === 'keys') return isValueObject(found) ? Object.keys(found) : [];
    if (!Array.isArray(found)) return typeof found === 'string' ? [undefined] : [];
    return found.filter((member, at) => found.findIndex((other) => equalValues(member, other)) === at);
  };
  const entries = [...reader.all('things')].flatMap(({ id, state }) => {
    let rows: readonly (readonly (Value | undefined)[])[] = [[]];
    for (const field of fields) {
      const found = 'path' in field ? documentValue(state)[field.path[0] ?? ''] : undefined;
      rows = rows.flatMap((row) => keysIn(field.kind, found).map((key) => [...row, key]));
    }
    return rows.map((row) => ({ id, key: fields.length === 1 ? row[0] : tupleOf(row) }));
  });
  return entries.sort(compareEntries);
}

describe('an index of any kind', () => {
  const indexes = [[value('a'), value('b')], [members('b')], [keys('c')], [value('a'), members('b'), value('c')]];
  const id = fc.constantFrom(...'pqrstu');
  const list = fc.array(fc.nat(3), { maxLength: 3 });
  const write = fc.oneof(
    fc.record({ kind: fc.constant('upsert' as const), id, fields: documentFields }),
    fc.record({ kind: fc.constant('upsert' as const), id, fields: fc.record({ b: list }) }),
    fc.record({ kind: fc.constantFrom('remove' as const, 'evict' as const, 'unset' as const), id }),
  );
  const siteStep = fc.constantFrom<SiteStep>(
    ...(['send', 'cutOff', 'reach', 'load'] as const).map((kind) => ({ kind })),
    { kind: 'follow', entries: 2 },
    { kind: 'keep', isWritten: true },
  );
  const step = fc.tuple(fc.nat(1), fc.oneof(fc.array(write, { minLength: 1, maxLength: 3 }), siteStep));

  function apply(view: PrivateView, one: typeof write extends fc.Arbitrary<infer One> ? One : never): void {
    if (one.kind === 'upsert') view.upsert('things', one.id, one.fields, 'MERGE', () => false);
    else if (one.kind === 'unset') view.update('things', one.id, [{ kind: 'remove', path: ['c', 'x'] }], () => false);
    else view[one.kind]('things', one.id);
  }

  function check(reader: DocumentReader): void {
    for (const fields of indexes) {
      const index = reader.index('things', new IndexShape(fields).path) ?? expect.unreachable('the index is whole');
      expectEntries(index, expectedEntries(reader, fields), fields.length === 1 ? 1 : [1], 'r');
    }
  }

  it('has the keys of what its reader sees: logged, journaled, pending, in a view or a transaction', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
        const site = new Site();
        const contents = { indexes: indexes.map((fields) => ({ collection: 'things', fields })) };
        const replicas = ['a', 'b'].map((name) => new SiteReplica(site, `${name}.aaaaaaaa`, contents));
        for (const [which, action] of steps) {
          const replica = replicas[which] ?? expect.unreachable();
          using view = replica.state.durableViews.open('');
          if ('kind' in action) replica.step(action);
          else
            replica.write((transaction) => {
              for (const one of action) {
                apply(transaction, one);
                check(transaction);
              }
            });
          for (const reader of [replica.state.durable, replica.state.staging.reader, view]) check(reader);
        }
      }),
      { numRuns: scaled(40) },
    );
  });
});
