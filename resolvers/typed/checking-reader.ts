/**
 * Reads for an app's own code in a mutation, and reports each read as a check (C60). What the rules read on the way is
 * no check: they judge a write by what the replica knows (A11).
 */

import { TransactionReader } from '../../access/guarded-reader.ts';
import type { Grant } from '../../access/guarded-transaction.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import type { DefinedCollections } from '../../definitions/definitions.ts';
import type { Checks } from '../../replica/checks.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { GroupedQuery } from '../../replica/query/aggregates/group-matches.ts';
import { type Group, readPaths } from '../../replica/query/aggregates/grouping.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { upTo } from '../../replica/query/filters/logged-filter.ts';
import { masksOver } from '../../replica/query/filters/masks.ts';
import type { Page, PageRequest } from '../../replica/query/pages/page-request.ts';
import { asEmptyBatches, type Batches } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { isComplete } from '../complete.ts';
import type { SharedContext } from '../shared-context.ts';
import { type Footprint, noteQuery } from './footprint.ts';

/** The members of a context that make the reads of its tools checks. */
export type Checking = Required<Pick<SharedContext, 'checkingReader' | 'onFieldRead'>>;

export const checking = (
  checks: () => Checks,
  grant: Grant,
  definitions: DefinedCollections,
  footprint?: Footprint,
): Checking => ({
  checkingReader: () => new CheckingReader(checks(), grant, definitions, footprint),
  onFieldRead: ({ document }, key) => {
    if (key !== '_id') checks().readField(document, key);
  },
});

class CheckingReader extends TransactionReader {
  readonly #checks: Checks;
  readonly #definitions: DefinedCollections;
  readonly #footprint: Footprint | undefined;

  constructor(
    checks: Checks,
    { rights, subject, holdings }: Grant,
    definitions: DefinedCollections,
    footprint?: Footprint,
  ) {
    super(checks.reader, rights, subject);
    this.holdings = holdings;
    this.#checks = checks;
    this.#definitions = definitions;
    this.#footprint = footprint;
  }

  override get(collection: string, id: string): StoredDocument | undefined {
    this.#checks.readDocument(collection, id);
    this.#footprint?.checked.add(collection);
    const document = super.get(collection, id);
    const definition = this.#definitions.get(collection);
    // The tools take an incomplete document for absent, which a write to any of its fields may end (D12).
    if (document && definition && !isComplete({ definition, document }))
      for (const key of Object.keys(definition.fields)) this.#checks.readField(document, key);
    return document;
  }

  /** The tool `count` asks for a page without documents, and then for the total. */
  override *page(request: PageRequest): Steps<Page> {
    const { collection, order, first } = request;
    const page = yield* super.page(request);
    const visible = yield* this.#queried(collection, request.filter);
    const last = first !== undefined && first < queryLimits.pageSize ? page.documents[first - 1] : undefined;
    // Under a mask, a document's place in the order does not follow from its stored value.
    const paths = order.map(({ path }) => path);
    const bound = last && masksOver(this.rights.masks(collection), paths).length === 0 ? upTo(last, order) : undefined;
    const filter: Filter | undefined =
      bound && visible ? { kind: 'and', filters: [visible, bound] } : (bound ?? visible);
    this.#checks.readQuery({ collection, filter, reads: first === 0 ? 'count' : paths });
    return page;
  }

  override *groups(query: GroupedQuery): Steps<readonly Group[]> {
    const { collection, grouping } = query;
    const groups = yield* super.groups(query);
    const paths = readPaths(grouping);
    const filter = yield* this.#queried(collection, query.filter);
    this.#checks.readQuery({ collection, filter, reads: paths.length === 0 ? 'count' : paths });
    return groups;
  }

  /** A filter that follows a reference reads the documents behind it in this way. */
  override *matching(collection: string, filter: Filter | undefined): Batches {
    const visible = yield* asEmptyBatches(this.visibleFilter(collection, filter));
    this.#checks.readQuery({ collection, filter: visible, reads: 'all' });
    this.#footprint?.checked.add(collection);
    yield* super.matching(collection, filter);
  }

  *#queried(collection: string, filter: Filter | undefined): Steps<Filter | undefined> {
    const visible = yield* this.visibleFilter(collection, filter);
    if (this.#footprint) noteQuery(this.#footprint, collection, filter, visible);
    return visible;
  }
}
