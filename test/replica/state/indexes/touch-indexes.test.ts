import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedBytesError } from '../../../../common/errors.ts';
import { logLimits } from '../../../../common/limits/log.ts';
import type { Delta, WireOperation } from '../../../../replica/crdt/delta.ts';
import { noOthers } from '../../../../replica/crdt/version.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { admit } from '../../../../replica/log/admission.ts';
import { makeEntry, markAtStart } from '../../../../replica/log/entry.ts';
import { readableFormats } from '../../../../replica/log/formats.ts';
import { Prefix } from '../../../../replica/state/prefix/prefix.ts';
import { PrefixDocuments } from '../../../../replica/state/prefix/prefix-documents.ts';
import { scaled } from '../../../seed.ts';
import { there } from '../../../servers/there.ts';
import { batchOf } from '../../encoders.ts';
import { prefixAt, writeAll } from '../../prefixes.ts';

const log = 'log';
const options = { recentDocumentBytes: 0, pageEntries: 5 };
const create: WireOperation = { kind: 'makeMap', path: [], isDefault: false };
const remove: WireOperation = { kind: 'remove', path: [], floors: [] };

type Writes = readonly (readonly [id: string, isRemoved: boolean])[];

/** A prefix, and the last touch of each of its documents as a model has it. */
class Cars {
  prefix = prefixAt({ log, position: 0, mark: markAtStart(log) }, options);
  readonly #touches = new Map<string, { readonly position: number; readonly isRemoved: boolean }>();

  /**
   * Applies transactions as one entry.
   * @param meanwhile if given, the entry is prepared ahead, and this runs before it is applied
   */
  apply(transactions: readonly Writes[], meanwhile?: () => void): void {
    const { prefix } = this;
    const { position, mark } = prefix.head;
    const deltas = transactions.map((writes, index) => this.#deltaOf(writes, position + index));
    const batch = batchOf(
      log,
      deltas.map((delta) => ({ delta, isOverdue: false })),
      readableFormats[1],
    );
    const [group] = admit(batch.transactions, () => position).groups;
    const entry = makeEntry(log, position, mark, batch.shared, there(group, 'transactions'));
    const prepared = atOnce(prefix.prepare(entry, deltas, { isAhead: meanwhile !== undefined }));
    meanwhile?.();
    for (const transaction of prepared.transactions) prefix.put(transaction);
    prefix.advance(entry);
  }

  buildSome(): boolean {
    return this.prefix.documents.indexes.touches.buildSome('cars', this.prefix);
  }

  restart(): void {
    const { head, documents, origins, removed } = this.prefix;
    writeAll(documents);
    this.prefix = new Prefix(head, [], new PrefixDocuments(documents.table, options), origins);
    this.prefix.removed.advanceTo(removed.newest);
  }

  forgetRemovals(): void {
    const { removed } = this.prefix;
    removed.advanceTo(removed.newest + 2 * 1024 * logLimits.removedMilliseconds);
    atOnce(removed.sweep());
    for (const [id, { isRemoved }] of this.#touches) if (isRemoved) this.#touches.delete(id);
  }

  after(position: number, id: string | undefined) {
    for (let isWhole = false; !isWhole;) isWhole = this.buildSome();
    return this.prefix.documents.indexes.touches.after('cars', { position, id }, Number.POSITIVE_INFINITY);
  }

  get expected() {
    const places = Array.from(this.#touches, ([id, { position }]) => ({ position, id }));
    return places.sort((a, b) => a.position - b.position || (a.id < b.id ? -1 : 1));
  }

  #deltaOf(writes: Writes, before: number): Delta {
    for (const [id, isRemoved] of writes)
      if (!isRemoved || this.#touches.has(id)) this.#touches.set(id, { position: before + 1, isRemoved });
    return {
      ...{ origin: 'a.x', number: before + 1, time: 1_024 },
      context: { log, position: this.prefix.head.position, numberBefore: before, others: noOthers },
      operations: writes.map(([id, isRemoved]) => ({
        collection: 'cars',
        id,
        operations: [isRemoved ? remove : create],
      })),
    };
  }
}

const writes = fc.uniqueArray(fc.tuple(fc.constantFrom(...'0123456789'), fc.boolean()), {
  selector: ([id]) => id,
  minLength: 1,
});
const kinds = ['apply', 'applyAhead', 'buildWhileAhead', 'build', 'write', 'restart', 'forget'] as const;
const steps = fc.array(fc.tuple(fc.constantFrom(...kinds), fc.array(writes, { minLength: 1, maxLength: 3 })), {
  maxLength: 20,
  size: 'max',
});

/** So many documents, of which every other one is removed. */
function filled(count: number): Cars {
  const cars = new Cars();
  const ids = Array.from({ length: count }, (_, at) => `${at}`);
  cars.apply([ids.map((id) => [id, false]), ids.filter((_, at) => at % 2 === 0).map((id) => [id, true])]);
  writeAll(cars.prefix.documents);
  return cars;
}

describe('the touch order', () => {
  it.each([
    ['is by position, then by id, from any place on', 1, 300],
    ['is the same if documents are written while it is built', 2_200, 20],
  ])('%s', async (_, count, cases) => {
    const property = fc.property(steps, fc.nat(20), (all, position) => {
      const cars = filled(count);
      for (const [kind, transactions] of all) {
        if (kind === 'apply') cars.apply(transactions);
        else if (kind === 'applyAhead') cars.apply(transactions, () => {});
        else if (kind === 'buildWhileAhead') cars.apply(transactions, () => cars.buildSome());
        else if (kind === 'build') cars.buildSome();
        else if (kind === 'write') writeAll(cars.prefix.documents);
        else if (kind === 'restart') cars.restart();
        else cars.forgetRemovals();
        expect(cars.prefix.documents.indexes.store.takeDamaged()).toEqual([]);
      }
      const { expected } = cars;
      expect(cars.after(0, '')).toEqual(expected);
      expect(cars.after(position, undefined)).toEqual(expected.filter((place) => place.position > position));
      const [first] = expected;
      if (first) expect(cars.after(first.position, first.id)).toEqual(expected.slice(1));
    });
    await fc.assert(property, { numRuns: scaled(cases) });
  });

  it('is at rest: after a start, it is read without a look at any document', () => {
    const cars = filled(100);
    cars.buildSome();
    cars.restart();
    cars.prefix.documents.table.get = () => expect.unreachable();
    expect(cars.after(0, '')).toEqual(cars.expected);
  });

  it('is built again after it turned out to be damaged', () => {
    const cars = filled(100);
    cars.buildSome();
    cars.restart();
    cars.prefix.documents.table.indexRecord = () => Buffer.from([3, 99]);
    expect(() => cars.after(0, '')).toThrow('malformed');
    expect(cars.after(0, '')).toEqual(cars.expected);
  });

  it('is built again if a document is written whose removal is damaged, and does not hinder that write', () => {
    const cars = filled(100);
    cars.buildSome();
    const { removals } = cars.prefix.documents.table;
    const get = removals.get.bind(removals);
    removals.get = (collection, id) => {
      if (id === '0') throw new MalformedBytesError('the removal is damaged');
      return get(collection, id);
    };
    cars.apply([[['0', false]]]);
    expect(cars.after(0, '')).toEqual(cars.expected);
  });

  it('leaves nothing behind of a collection that does not exist', () => {
    const cars = new Cars();
    writeAll(cars.prefix.documents);
    expect([cars.after(0, ''), cars.prefix.documents.indexes.store.hasChanged]).toEqual([[], false]);
  });
});
