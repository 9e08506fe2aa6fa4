import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { decodeDocument, encodeDocument } from '../../../../replica/codec/document-codec.ts';
import { PartialDecoder } from '../../../../replica/codec/partial-decoder.ts';
import type { WireOperation } from '../../../../replica/crdt/delta.ts';
import { applyOperations, documentValue } from '../../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../../replica/crdt/document-node.ts';
import type { ImpliedField } from '../../../../replica/crdt/implied.ts';
import { pathAs } from '../../../../replica/query/filters/fields.ts';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import { unsettledPath } from '../../../../replica/query/filters/merge-paths.ts';
import { selectionOf } from '../../../../replica/query/filters/selection.ts';
import { ImpliedValues } from '../../../../replica/query/implied-values.ts';
import { observed, observedSelection } from '../../../../replica/query/indexes/read-observer.ts';
import { membersPath } from '../../../../replica/query/members.ts';
import { PrefixDocuments } from '../../../../replica/state/prefix/prefix-documents.ts';
import { compileSieve } from '../../../../replica/state/prefix/sieve.ts';
import { inRanges } from '../../../../replica/state/prefix/states.ts';
import { PartReader } from '../../../../replica/state/prefix/stored-records.ts';
import { type Form, forms, sortKey } from '../../../../replica/values/forms.ts';
import type { Path } from '../../../../replica/values/keypath.ts';
import { isValueObject, type Value } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { values as anyValues } from '../../crdt/arbitraries.ts';
import { damaged, damages, outcomeOf } from '../../crdt/damage.ts';
import { states as mergedStates } from '../../crdt/wire.ts';
import { golden } from '../../golden/golden.ts';
import { newPath, openFolder } from '../../lmdb/folders.ts';

const create: WireOperation = { kind: 'makeMap', path: [], isDefault: false };
const assign = (path: Path, value: Value, isDefault = false): WireOperation => ({
  kind: 'assign',
  path,
  value,
  floors: [],
  isDefault,
});

/** The state after a write that had seen no other. */
function written(state: DocumentState | undefined, number: number, operations: readonly WireOperation[]) {
  const covers = (dot: { number: number }) => dot.number === number;
  const writer = { origin: 'z', number, time: number, log: 'log', position: number, covers };
  return applyOperations(state, operations, writer) ?? expect.unreachable();
}

/** Spellings of each form, texts that repeat a key, and texts at the bounds of the tests of bytes. */
const texts = fc.constantFrom(
  ...['', 'a', 'b', 'ab', 'aab', 'Ab', 'é', 'aé', '\ufffd', 'a\u{1f600}', 'a'.repeat(40), `${'a'.repeat(256)}b`],
  ...['1', '01', '1.50', '2026-03-01', '2026-03-01T10:00:00+01:00'],
);
const values: fc.Arbitrary<Value> = fc.oneof(texts, texts, fc.array(texts), fc.constant(null), anyValues);
const keys = fc.constantFrom('a', 'b', 'c');
const smallPaths = fc.oneof(fc.tuple(keys), fc.tuple(keys), fc.tuple(keys, fc.constantFrom('a', ':a')));

const operations = fc.array(
  fc.oneof<fc.WeightedArbitrary<WireOperation>[]>(
    { weight: 8, arbitrary: fc.tuple(smallPaths, values, fc.boolean()).map((parts) => assign(...parts)) },
    { weight: 1, arbitrary: keys.map((key) => ({ kind: 'makeMap', path: [key], isDefault: false })) },
    { weight: 1, arbitrary: keys.map((key) => ({ kind: 'makeCounter', path: [key], base: 1, isDefault: false })) },
  ),
  { maxLength: 3 },
);

/** Any merge, mostly with one creator, and with concurrent writes to a few keys. */
const records = fc
  .tuple(fc.option(mergedStates, { nil: undefined, freq: 2 }), fc.nat(5), operations, operations, fc.boolean())
  .map(([merged, luck, first, second, isFormer]) => {
    const created = written(merged, 8, [...(luck > 0 ? [create] : []), assign(['first'], 'a'), ...first]);
    const bytes = encodeDocument(written(created, 9, [...second, assign(['last'], 'a')]));
    // Format 2 differs only in a last writer without a stamp.
    return isFormer && bytes[0] === 3 ? Uint8Array.of(2, ...bytes.subarray(1)) : bytes;
  });

const impliedFields: fc.Arbitrary<readonly ImpliedField[]> = fc.uniqueArray(
  fc.oneof<fc.Arbitrary<ImpliedField>[]>(
    fc.record({
      key: keys,
      aliases: fc.constantFrom([], [], ['last']),
      value: fc.constantFrom<Value>('a', 1, ['a']),
      members: fc.constant([]),
      isSet: fc.constant(false),
    }),
    fc.tuple(keys, fc.constantFrom(undefined, { a: 'b' })).map(([key, value]) => {
      const members = [{ key: 'a', aliases: [], value: 'b', members: [], isSet: false }];
      return { key, aliases: [], value, members, isSet: false };
    }),
    keys.map((key) => ({ key, aliases: [], value: { ':a': true }, members: [], isSet: true })),
  ),
  { selector: ({ key }) => key, maxLength: 2 },
);

type Place = readonly [path: Path, value: Value];

const placesIn = (value: Value, path: Path): readonly Place[] =>
  isValueObject(value)
    ? Object.entries(value).flatMap(([key, member]) => [[[...path, key], member], ...placesIn(member, [...path, key])])
    : [];

/** Filters that mostly name what a document has. */
function filtersFor(bytes: Uint8Array): fc.Arbitrary<Filter> {
  const own = fc.constantFrom(...placesIn(documentValue(decodeDocument(bytes)), []));
  const otherPaths = fc.oneof<fc.Arbitrary<Path>[]>(smallPaths, smallPaths, fc.constantFrom(['_id'], unsettledPath));
  const sought = fc.oneof(values, fc.constantFrom('\ud83d', 'a\ud83d'));
  const ownPaths = own.map(([path]) => path);
  const plain = fc.oneof<fc.Arbitrary<Place>[]>(own, fc.tuple(ownPaths, sought), fc.tuple(otherPaths, sought));
  const inForms = fc
    .tuple(plain, fc.constantFrom<Form>(...forms, { collation: 'de' }))
    .map(([[path, value], form]): Place => [pathAs(path, form), sortKey(form, value)]);
  const ofMembers = plain.map(([path, value]): Place => [membersPath(path), value]);
  const kinds = fc.constantFrom('eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'contains', 'in', 'startsWith', 'exists');
  const conditions = fc
    .tuple(kinds, fc.oneof(plain, plain, plain, inForms, inForms, ofMembers), values)
    .map(([kind, [path, value], other]): Filter => {
      if (kind === 'in') return { kind, path, values: [other, value] };
      if (kind === 'exists') return { kind, path, value: typeof other === 'string' };
      return kind === 'startsWith'
        ? { kind, path, value: typeof value === 'string' ? value : 'a' }
        : { kind, path, value };
    });
  return fc.letrec<{ filter: Filter }>((tie) => ({
    filter: fc.oneof(
      { maxDepth: 2, depthSize: 'small' },
      { weight: 3, arbitrary: conditions },
      fc.record({ kind: fc.constantFrom('and', 'or'), filters: fc.array(tie('filter'), { maxLength: 3 }) }),
      fc.record({ kind: fc.constantFrom('not', 'certain'), filter: tie('filter') }),
    ),
  })).filter;
}

const someFiltersFor = (bytes: Uint8Array) => fc.array(filtersFor(bytes), { minLength: 20, maxLength: 20 });
const cases = records.chain((bytes) => fc.tuple(fc.constant(bytes), someFiltersFor(bytes)));

function verdictOf(bytes: Uint8Array, filter: Filter, fields: readonly ImpliedField[] = []): boolean | undefined {
  const part = new ImpliedValues(new Map([['cars', fields]])).partFor('cars', selectionOf(filter).fields ?? []);
  const decoder = new PartialDecoder(part.keys);
  return decoder.find(bytes) ? compileSieve(filter, part)(decoder) : undefined;
}

/** @returns the verdicts that the bytes gave */
function expectSameVerdicts(bytes: Uint8Array, filters: readonly Filter[], fields: readonly ImpliedField[] = []) {
  const document = new ImpliedValues(new Map([['cars', fields]])).document('cars', 'a', decodeDocument(bytes));
  return filters.flatMap((filter) => {
    const verdict = verdictOf(bytes, filter, fields);
    if (verdict === undefined) return [];
    expect({ filter, verdict }).toEqual({ filter, verdict: document && selectionOf(filter).isMatch(document) });
    return verdict;
  });
}

describe('a test on stored bytes', () => {
  it('equals the test on the decoded document, for any value, form, merge and implied value', async () => {
    const verdicts: boolean[] = [];
    await fc.assert(
      fc.property(cases, impliedFields, ([bytes, filters], fields) => {
        verdicts.push(...expectSameVerdicts(bytes, filters, fields));
      }),
      { numRuns: scaled(400) },
    );
    for (const verdict of [true, false])
      expect(verdicts.filter((one) => one === verdict).length).toBeGreaterThan(scaled(400) * 2);
  });

  it.each(Object.keys(golden.formats).filter((name) => /^document \d/.test(name)))(
    'equals it in the released %s',
    async (name) => {
      const bytes = Buffer.from(golden.formats[name] ?? expect.unreachable(), 'hex');
      let verdicts = 0;
      await fc.assert(
        fc.property(someFiltersFor(bytes), (filters) => {
          verdicts += expectSameVerdicts(bytes, filters).length;
        }),
        { numRuns: scaled(20) },
      );
      expect(verdicts > 0).toBe(!name.includes('voids'));
    },
  );

  it('equals it on damaged bytes that still decode, and otherwise throws only errors of ours', async () => {
    await fc.assert(
      fc.property(cases, damages, ([whole, filters], changes) => {
        const bytes = damaged(whole, changes);
        const outcome = outcomeOf(() => filters.map((filter) => verdictOf(bytes, filter)));
        if (!('value' in outcomeOf(() => decodeDocument(bytes)))) return;
        expect(outcome).toHaveProperty('value');
        expectSameVerdicts(bytes, filters);
      }),
      { numRuns: scaled(150) },
    );
  });

  it('has no verdict on concurrent values, unless another condition decides', () => {
    const first = written(undefined, 1, [create, assign(['a'], 1), assign(['b'], 1)]);
    const bytes = encodeDocument(written(first, 2, [assign(['a'], 2)]));
    const filters = ['a', 'b'].map((key): Filter => ({ kind: 'eq', path: [key], value: 2 }));

    expect(verdictOf(bytes, { kind: 'or', filters })).toBeUndefined();
    expect(verdictOf(bytes, { kind: 'and', filters })).toBe(false);
  });
});

describe('a partial document with implied values', () => {
  function valuesOf(bytes: Uint8Array, fields: readonly ImpliedField[]) {
    const implied = new ImpliedValues(new Map([['cars', fields]]));
    const reader = new PartReader('cars', ['a', 'b', 'c'], undefined, implied);
    reader.fails(bytes);
    return [reader.document('a'), implied.document('cars', 'a', decodeDocument(bytes))].map((document) => {
      const value = document && documentValue(document.state);
      return value && [value.a, value.b, value.c];
    });
  }

  it('shows what the whole one shows', async () => {
    let partial = 0;
    const strayKey = encodeDocument(written(undefined, 1, [create, assign(['a', 'a'], 1)]));
    const set: ImpliedField = { key: 'a', aliases: [], value: { ':a': true }, members: [], isSet: true };
    await fc.assert(
      fc.property(records, impliedFields, (bytes, fields) => {
        const [part, whole] = valuesOf(bytes, fields);
        if (part === undefined) return;
        partial += 1;
        expect(part).toEqual(whole);
      }),
      { numRuns: scaled(1_000), examples: [[strayKey, [set]]] },
    );
    expect(partial).toBeGreaterThan(scaled(1_000) / 10);
  });
});

describe('a scan of a data folder', () => {
  const stateOf = (color: string) => written(undefined, 1, [create, assign(['color'], color)]);
  const red = selectionOf({ kind: 'eq', path: ['color'], value: 'red' }, []);
  const scan = (documents: PrefixDocuments, selection = red) =>
    [...inRanges('cars', (range) => documents.range(range, selection))].flat().map(({ id }) => id);
  const change = (states: readonly Uint8Array[]) => ({
    documents: states.map((state, car) => ({ collection: 'cars', id: `${1_000 + car}`, state, removed: undefined })),
    origins: new Map(),
    runs: [],
    whole: undefined,
  });

  it('makes a document only of each match, and counts each document as read once', async () => {
    const disk = await openFolder(await newPath());
    const table = disk.tables.begin();
    const colors = Array.from({ length: 3_000 }, (_, car) => (car % 1_000 === 7 ? 'red' : 'blue'));
    await table.write(change(colors.map((color) => encodeDocument(stateOf(color)))));
    const documents = new PrefixDocuments(table, { recentDocumentBytes: 0 });
    using made = vi.spyOn(PartialDecoder.prototype, 'document');
    const read = vi.fn();
    const counted = () => observed({ isExplained: false, read, query() {} }, () => observedSelection('cars', red));

    expect(scan(documents, counted())).toEqual(['1007', '2007', '3007']);
    expect([made.mock.calls.length, read.mock.calls.length]).toEqual([3, 3_000]);

    documents.set('cars', '1008', stateOf('red'));
    documents.set('cars', '2007', stateOf('blue'));
    expect(scan(documents, counted()).sort()).toEqual(['1007', '1008', '3007']);
    expect([made.mock.calls.length, read.mock.calls.length]).toEqual([5, 6_000]);
  });

  it('names a document whose tested text does not decode', async () => {
    const disk = await openFolder(await newPath());
    const table = disk.tables.begin();
    const bytes = Buffer.from(encodeDocument(stateOf('blue')));
    bytes[bytes.indexOf('blue')] = 0xff;
    await table.write(change([encodeDocument(stateOf('blue')), bytes]));

    expect(() => scan(new PrefixDocuments(table, { recentDocumentBytes: 0 }))).toThrow('document "1001"');
  });
});
