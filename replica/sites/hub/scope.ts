/** S1. The scope of a spoke, as the hub tests it. */

import type { DocumentName, Listed } from '../../crdt/delta.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { owedCollection } from '../../hub-records/owed-attachments.ts';
import { sha1 } from '../../log/sealed.ts';
import { compileFilter, type Predicate } from '../../query/filters/filter.ts';
import { pathsOfFilter } from '../../query/filters/selection.ts';
import { type ImpliedValues, impliedAt, nothingImplied } from '../../query/implied-values.ts';
import { storedDocument } from '../../query/stored-document.ts';
import type { SharedCollection, Spoke } from '../../sites.ts';
import { refusedCollection } from '../../values/collections.ts';
import { compareStrings } from '../../values/value.ts';
import { filtersText, type ToldFilter } from '../filters.ts';
import { withFields } from '../records.ts';
import { requestsFor } from '../requests/request-records.ts';

function toldOf({ collection, filter }: SharedCollection, implied: ImpliedValues): ToldFilter {
  const keys = pathsOfFilter(filter).map(([key]) => key);
  return { collection, filter, implied: impliedAt(implied.fieldsOf(collection), keys) };
}

export class Scope {
  readonly spoke: string;
  readonly collections: readonly SharedCollection[];
  /** Of what the spoke reads. */
  readonly hash: string;
  readonly filters: string;
  readonly #byName: ReadonlyMap<string, SharedCollection & { readonly isMatch: Predicate }>;
  readonly #implied: ImpliedValues;

  constructor({ name, scope }: Spoke, implied = nothingImplied) {
    const filter = { kind: 'eq', path: ['spoke'], value: name } as const;
    const own = [refusedCollection, owedCollection].map((collection) => ({ collection, filter, mayWrite: false }));
    this.spoke = name;
    this.collections = [...scope, ...own, requestsFor(this)].sort((a, b) => compareStrings(a.collection, b.collection));
    this.#implied = implied;
    this.filters = filtersText(this.collections.map((shared) => toldOf(shared, implied)));
    this.hash = sha1(this.filters + this.collections.map(({ shadows }) => shadows?.basis ?? '').join(''));
    this.#byName = new Map(
      this.collections.map((one) => [one.collection, { ...one, isMatch: compileFilter((one.shadows ?? one).filter) }]),
    );
  }

  get(collection: string): SharedCollection | undefined {
    return this.#byName.get(collection);
  }

  /**
   * The hub's collection from which the documents of a spoke's collection come: another one for shadows. The other
   * methods take the states of that source.
   */
  sourceOf(collection: string): string {
    return this.#byName.get(collection)?.shadows?.collection ?? collection;
  }

  has(name: DocumentName, state: DocumentState | undefined): boolean {
    return this.sent(name, state) !== undefined;
  }

  /**
   * Whether a document's noted previous values match the scope.
   * @param noted has the implied values of its time already
   */
  hasNoted({ collection, id }: DocumentName, noted: DocumentState | undefined): boolean {
    const document = storedDocument(collection, id, noted);
    return document !== undefined && this.#byName.get(collection)?.isMatch(document) === true;
  }

  /** The state that the spoke gets; undefined if it gets none. */
  sent({ collection, id }: DocumentName, state: DocumentState | undefined): DocumentState | undefined {
    const shared = this.#byName.get(collection);
    const document = this.#implied.document(this.sourceOf(collection), id, state);
    if (document === undefined || !shared?.isMatch(document)) return undefined;
    if (shared.shadows === undefined) return state;
    const fields = this.has(document, state) ? [] : shared.shadows.fieldsOf(document);
    return fields.length === 0 ? undefined : withFields(undefined, fields);
  }

  /** @param read returns the state of the document; it is not asked about other collections */
  listed(name: DocumentName, read: () => DocumentState | undefined): Listed {
    if (!this.#byName.has(name.collection)) return 'LEFT';
    const document = storedDocument(name.collection, name.id, read());
    if (document === undefined) return 'REMOVED';
    return this.sent(name, document.state) ?? 'LEFT';
  }
}
