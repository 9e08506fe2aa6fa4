/**
 * A store of documents with the real merge rules. Each turn is one transaction, and returns the changes
 * for live queries.
 */
import * as fc from 'fast-check';
import { applyOperations, documentExists } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import type { Writer } from '../../../replica/crdt/version.ts';
import { DocumentDraft } from '../../../replica/crdt/writes.ts';
import { everything, type Selection } from '../../../replica/query/filters/selection.ts';
import { withoutHidden } from '../../../replica/query/hidden-fields.ts';
import type { DocumentKey, DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import type { IndexField } from '../../../replica/query/indexes/index-fields.ts';
import type { IndexShape } from '../../../replica/query/indexes/index-shape.ts';
import { matchesAmong } from '../../../replica/query/indexes/scan.ts';
import type { SortedIndex } from '../../../replica/query/indexes/sorted-index.ts';
import type { DocumentChange } from '../../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import { PrefixIndexes } from '../../../replica/state/indexes/prefix-indexes.ts';
import { memoryTables } from '../../../replica/table/memory.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { AttachmentToken, type Value, type ValueObject } from '../../../replica/values/value.ts';

export type Write =
  | { readonly kind: 'upsert'; readonly id: string; readonly fields: ValueObject }
  /** Creates the document on a replica that has seen nothing of it, so it has two creators. */
  | { readonly kind: 'rival'; readonly id: string; readonly fields: ValueObject }
  /** Removes the document while another replica writes these fields to it, so only they are left. */
  | { readonly kind: 'remnant'; readonly id: string; readonly fields: ValueObject }
  | { readonly kind: 'set'; readonly id: string; readonly path: Path; readonly value: Value }
  /** Increments the counter `counted`. */
  | { readonly kind: 'count'; readonly id: string; readonly by: number }
  | { readonly kind: 'unset'; readonly id: string; readonly path: Path }
  /** Replaces the state by another one that shows the same, as when a journaled transaction comes back from the log. */
  | { readonly kind: 'rewrite'; readonly id: string }
  | { readonly kind: 'remove' | 'evict'; readonly id: string };

/** An index on a keypath, or one of any fields. */
export type Indexed = Path | { readonly fields: readonly IndexField[] };

export class Store implements DocumentReader {
  readonly #states = new Map<string, Map<string, DocumentState>>();
  readonly #shown = new Map<string, Map<string, StoredDocument>>();
  readonly #indexes: PrefixIndexes;
  readonly queries = { index: 0, scan: 0 };
  #number = 0;

  /** @param indexed the indexes of the collection `things` */
  constructor(indexed: readonly Indexed[] = []) {
    const indexes = indexed.map((index) => ({
      collection: 'things',
      ...('fields' in index ? index : { path: index }),
    }));
    this.#indexes = new PrefixIndexes(memoryTables.begin(), { indexes, recentBytes: 0, pageEntries: 3 });
  }

  indexes(collection: string): readonly IndexShape[] {
    return this.#indexes.shapesOf(collection);
  }

  index(collection: string, path: Path): SortedIndex | undefined {
    return this.#indexes.get(collection, path);
  }

  documentsWith(attachment: string): Iterable<DocumentKey> | undefined {
    return this.#indexes.documentsWith(attachment);
  }

  noteQuery(how: 'index' | 'scan'): void {
    this.queries[how] += 1;
  }

  get(collection: string, id: string): StoredDocument | undefined {
    return this.#shown.get(collection)?.get(id);
  }

  all(collection: string): Iterable<StoredDocument> {
    return this.#shown.get(collection)?.values() ?? [];
  }

  /** As a table does, it leaves out the fields that the selection does not name. */
  select(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    return matchOf(this.get(collection, id), selection);
  }

  *scan(collection: string, selection: Selection): Iterable<readonly StoredDocument[]> {
    for (const documents of matchesAmong(this.all(collection), everything))
      yield documents.flatMap((document) => matchOf(document, selection) ?? []);
  }

  collections(): Iterable<string> {
    return this.#shown.keys();
  }

  count(collection: string): number {
    return this.#shown.get(collection)?.size ?? 0;
  }

  /** Does the writes of one turn. @returns one change for each changed document */
  turn(writes: readonly Write[], collection = 'things'): readonly DocumentChange[] {
    const states = this.#states.get(collection) ?? new Map<string, DocumentState>();
    const shown = this.#shown.get(collection) ?? new Map<string, StoredDocument>();
    this.#states.set(collection, states);
    this.#shown.set(collection, shown);
    const changes = new Map<string, DocumentChange>();
    for (const write of writes) {
      const { id } = write;
      const before = shown.get(id);
      const state = write.kind === 'evict' ? states.get(id) : this.#written(states.get(id), write);
      if (state === undefined) states.delete(id);
      else states.set(id, state);
      const exists = write.kind !== 'evict' && documentExists(state);
      const after = exists ? { collection, id, state } : undefined;
      if (after === undefined) shown.delete(id);
      else shown.set(id, after);
      this.#indexes.change({ collection, id, state: after?.state }, before?.state);
      const evicted = write.kind === 'evict' || (before === undefined && (changes.get(id)?.evicted ?? false));
      changes.set(id, { collection, id, before: changes.has(id) ? changes.get(id)?.before : before, after, evicted });
    }
    return [...changes.values()];
  }

  #written(state: DocumentState | undefined, write: Exclude<Write, { kind: 'evict' }>): DocumentState | undefined {
    this.#number += 1;
    const draft = new DocumentDraft(state, writer(this.#number));
    const isCounter = () => false;
    switch (write.kind) {
      case 'upsert':
        draft.upsert(write.fields, 'MERGE', isCounter);
        break;
      case 'set':
        draft.update({ kind: 'set', path: write.path, value: write.value, as: undefined }, isCounter);
        break;
      case 'count':
        draft.update({ kind: 'increment', path: ['counted'], by: write.by }, isCounter);
        break;
      case 'unset':
        draft.update({ kind: 'remove', path: write.path }, isCounter);
        break;
      case 'remove':
        draft.remove();
        break;
      case 'rival': {
        const rival = { ...writer(this.#number), origin: 'rival.aaaaaaaa', covers: () => false };
        const created = new DocumentDraft(undefined, rival);
        created.upsert(write.fields, 'MERGE', isCounter);
        return applyOperations(state, created.operations, rival);
      }
      case 'remnant': {
        const rival = { ...writer(this.#number), origin: 'rival.aaaaaaaa' };
        const concurrent = new DocumentDraft(state, rival);
        concurrent.upsert(write.fields, 'MERGE', isCounter);
        draft.remove();
        return applyOperations(draft.state, concurrent.operations, rival);
      }
      case 'rewrite':
        return applyOperations(state, [], writer(this.#number));
    }
    return draft.state;
  }
}

function matchOf(whole: StoredDocument | undefined, { fields, isMatch, isWhole }: Selection) {
  if (whole === undefined) return undefined;
  const others = fields && [...(whole.state.root.map?.keys() ?? [])].filter((key) => !fields.includes(key));
  const part = withoutHidden(whole, others?.map((key) => [key]) ?? []);
  if (!isMatch(part)) return undefined;
  return isWhole ? whole : part;
}

const writer = (number: number): Writer => ({
  origin: 'test.aaaaaaaa',
  number,
  time: number * 1024,
  log: 'log',
  position: number,
  covers: () => true,
});

/** The same documents without any index. */
export function withoutIndexes(store: DocumentReader): DocumentReader {
  return {
    get: (collection, id) => store.get(collection, id),
    all: (collection) => store.all(collection),
    collections: () => store.collections(),
    count: (collection) => store.count(collection),
    index: () => undefined,
    documentsWith: (attachment) => store.documentsWith(attachment),
    noteQuery: () => {},
  };
}

export const things = (store: Store): StoredDocument[] => [...store.all('things')];

/** A store of documents in `things`, by id. */
export function storeOf(
  documents: Readonly<Record<string, Readonly<Record<string, Value>>>>,
  indexed: readonly Indexed[] = [],
): Store {
  const store = new Store(indexed);
  store.turn(Object.entries(documents).map(([id, fields]) => ({ kind: 'upsert', id, fields })));
  return store;
}

export const idsOf = (documents: Iterable<StoredDocument>): string[] => Array.from(documents, ({ id }) => id);

const scalars = fc.oneof(
  fc.constantFrom<Value>(
    null,
    true,
    false,
    0,
    -0,
    1,
    1.5,
    -2,
    2 ** 53,
    2 ** 60,
    1e300,
    2n ** 53n,
    2n ** 60n,
    -(2n ** 63n),
  ),
  fc.constantFrom<Value>('', 'a', 'ab', 'b', 'B', '\uffee', '\u{1f600}', '\u{1f600}a'),
  fc.integer({ min: -3, max: 3 }),
  fc.constantFrom<Value>(new AttachmentToken('one'), new AttachmentToken('two')),
);

const withoutPrototype = (fields: Readonly<Record<string, Value>>): ValueObject =>
  Object.assign(Object.create(null), fields);

/** Values of every type, but so few that equal ones are frequent. */
export const values: fc.Arbitrary<Value> = fc.oneof(
  { weight: 6, arbitrary: scalars },
  { weight: 1, arbitrary: fc.array(scalars, { maxLength: 2 }) },
  { weight: 1, arbitrary: fc.dictionary(fc.constantFrom('x', 'y'), scalars, { maxKeys: 2 }).map(withoutPrototype) },
);

export const paths = fc.constantFrom<Path>(['a'], ['b'], ['c', 'x']);

export const documentFields: fc.Arbitrary<ValueObject> = fc
  .dictionary(fc.constantFrom('a', 'b', 'c'), values, { maxKeys: 3 })
  .map(withoutPrototype);
