/**
 * A grant is the set of ids for which a user has a document of their own, such as the workspaces of their memberships.
 * It is kept up to date, and all rules and subscriptions of the user share it.
 */
import { liveLimits } from '../../common/limits/live-queries.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { QueryIndex } from '../../replica/query/live/query-index.ts';
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import { fewMatches } from '../../replica/query/plans/few-matches.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { joinedIds, plainFilter, type Some } from '../rule-filter.ts';
import { textOf } from '../text.ts';

export interface Grant<Holder> {
  readonly join: Some;
  readonly filter: Filter;
  readonly holders: Set<Holder>;
  /** By id: how many documents grant it. Undefined if they were too many to read, so that each id needs a lookup. */
  counts: Map<string, number> | undefined;
}

/** The ids that grants have gained or lost; for a grant without counts, perhaps others too. */
export type GrantTurns<Holder> = ReadonlyMap<Grant<Holder>, ReadonlySet<string>>;

export class Grants<Holder> {
  readonly #reader: DocumentReader;
  readonly #byName = new Map<string, Grant<Holder>>();
  readonly #byId = new Map<string, Set<Grant<Holder>>>();
  readonly #uncounted = new Set<Grant<Holder>>();
  readonly #index = new QueryIndex<Grant<Holder>>();

  /** @param reader the present version */
  constructor(reader: DocumentReader) {
    this.#reader = reader;
  }

  hold(join: Some, holder: Holder): Grant<Holder> {
    const name = textOf(join);
    let grant = this.#byName.get(name);
    if (grant === undefined) {
      grant = { join, filter: plainFilter(join.filter), holders: new Set(), counts: undefined };
      this.#read(grant);
      this.#byName.set(name, grant);
      this.#index.add(grant, join.collection, grant.filter);
    }
    grant.holders.add(holder);
    return grant;
  }

  release(grant: Grant<Holder>, holder: Holder): void {
    if (!grant.holders.delete(holder) || grant.holders.size > 0) return;
    this.#clear(grant);
    this.#byName.delete(textOf(grant.join));
    this.#index.delete(grant, grant.join.collection);
  }

  /** At least the grants that have an id at present. */
  of(id: string): readonly Grant<Holder>[] {
    return [...(this.#byId.get(id) ?? []), ...this.#uncounted];
  }

  apply(changes: readonly DocumentChange[]): void {
    for (const [grant, concerning] of this.#index.concerned(changes))
      for (const [id, more] of growthOf(grant, concerning)) this.#count(grant, id, more);
  }

  /** @param changes lead to the present version, and have been applied */
  turnsBy(changes: readonly DocumentChange[]): GrantTurns<Holder> {
    const turns = new Map<Grant<Holder>, Set<string>>();
    for (const [grant, concerning] of this.#index.concerned(changes))
      for (const [id, more] of growthOf(grant, concerning)) {
        const count = grant.counts?.get(id) ?? 0;
        if (more !== 0 && (count === 0 || count === more)) turns.getOrInsertComputed(grant, () => new Set()).add(id);
      }
    return turns;
  }

  /** Reads all grants again, after the replica has replaced its whole state. */
  readAgain(): void {
    for (const grant of this.#byName.values()) {
      this.#clear(grant);
      this.#read(grant);
    }
  }

  #read(grant: Grant<Holder>): void {
    const { join, filter } = grant;
    const matches = fewMatches(this.#reader, join.collection, filter, liveLimits.grantDocuments);
    if (matches === undefined) {
      this.#uncounted.add(grant);
      return;
    }
    grant.counts = new Map();
    for (const match of matches) for (const id of joinedIds(join, match)) this.#count(grant, id, 1);
  }

  #clear(grant: Grant<Holder>): void {
    for (const [id, count] of grant.counts ?? []) this.#count(grant, id, -count);
    grant.counts = undefined;
    this.#uncounted.delete(grant);
  }

  #count(grant: Grant<Holder>, id: string, more: number): void {
    if (grant.counts === undefined) return;
    const count = (grant.counts.get(id) ?? 0) + more;
    const grants = this.#byId.get(id) ?? new Set();
    if (count > 0) {
      grant.counts.set(id, count);
      this.#byId.set(id, grants.add(grant));
    } else {
      grant.counts.delete(id);
      if (grants.delete(grant) && grants.size === 0) this.#byId.delete(id);
    }
  }
}

/** By id: how many more documents grant it after the changes. */
function growthOf({ join, filter }: Grant<unknown>, changes: readonly DocumentChange[]): ReadonlyMap<string, number> {
  const isMatch = compileFilter(filter);
  const growth = new Map<string, number>();
  const add = (document: StoredDocument | undefined, more: number) => {
    if (document === undefined || !isMatch(document)) return;
    for (const id of joinedIds(join, document)) growth.set(id, (growth.get(id) ?? 0) + more);
  };
  for (const { before, after } of changes) {
    add(before, -1);
    add(after, 1);
  }
  return growth;
}
