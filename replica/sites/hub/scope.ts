/** S1. The scope of a spoke, as the hub tests it. */
import { owedCollection } from '../../attachment-debts.ts';
import type { DocumentName, Listed } from '../../crdt/delta.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { sha1 } from '../../log/sealed.ts';
import { compileFilter, type Predicate } from '../../query/filters/filter.ts';
import { storedDocument } from '../../query/stored-document.ts';
import type { SharedCollection, Spoke } from '../../sites.ts';
import { refusedCollection } from '../../values/collections.ts';
import { compareStrings } from '../../values/value.ts';
import { filtersText } from '../filters.ts';
import { withFields } from '../records.ts';

export class Scope {
  readonly spoke: string;
  readonly collections: readonly SharedCollection[];
  /** Of what the spoke reads. */
  readonly hash: string;
  readonly filters: string;
  readonly #byName: ReadonlyMap<string, SharedCollection & { readonly isMatch: Predicate }>;

  constructor({ name, scope }: Spoke) {
    const filter = { kind: 'eq', path: ['spoke'], value: name } as const;
    const own = [refusedCollection, owedCollection].map((collection) => ({ collection, filter, mayWrite: false }));
    this.spoke = name;
    this.collections = [...scope, ...own].sort((a, b) => compareStrings(a.collection, b.collection));
    this.filters = filtersText(this.collections);
    this.hash = sha1(this.filters + this.collections.map(({ shadows }) => shadows?.basis ?? '').join(''));
    this.#byName = new Map(
      this.collections.map((one) => [one.collection, { ...one, isMatch: compileFilter((one.shadows ?? one).filter) }]),
    );
  }

  get(collection: string): SharedCollection | undefined {
    return this.#byName.get(collection);
  }

  /** S41. The collection of the hub from which the documents of a collection come. The methods take its states. */
  sourceOf(collection: string): string {
    return this.#byName.get(collection)?.shadows?.collection ?? collection;
  }

  has(name: DocumentName, state: DocumentState | undefined): boolean {
    return this.sent(name, state) !== undefined;
  }

  /** The state that the spoke gets; undefined if it gets none. */
  sent({ collection, id }: DocumentName, state: DocumentState | undefined): DocumentState | undefined {
    const shared = this.#byName.get(collection);
    const document = storedDocument(shared?.shadows?.collection ?? collection, id, state);
    if (document === undefined || !shared?.isMatch(document)) return undefined;
    if (shared.shadows === undefined) return state;
    const fields = this.has(document, state) ? [] : shared.shadows.fieldsOf(document);
    return fields.length === 0 ? undefined : withFields(undefined, fields);
  }

  /** S11. @param read returns the state of the document; it is not asked about other collections */
  listed(name: DocumentName, read: () => DocumentState | undefined): Listed {
    if (!this.#byName.has(name.collection)) return 'LEFT';
    const document = storedDocument(name.collection, name.id, read());
    if (document === undefined) return 'REMOVED';
    return this.sent(name, document.state) ?? 'LEFT';
  }
}
