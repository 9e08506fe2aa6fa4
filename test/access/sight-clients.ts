/** Clients that follow the tracker under a rule. Each notes what it is told, and compares its copy with the truth. */
import { expect } from 'vitest';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { Rights } from '../../access/rights.ts';
import type { ReadFrom } from '../../access/rule-filter.ts';
import { seen } from '../../access/sight.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import { sortDocuments } from '../../replica/query/filters/order.ts';
import { observed } from '../../replica/query/indexes/read-observer.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent, Replica } from '../../replica/replica.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { jsonFromValue } from '../../replica/values/json.ts';

export const eq = (field: string, value: string | number): Filter => ({ kind: 'eq', path: [field], value });

const textOf = ({ id, state }: StoredDocument): string => `${id} ${canonicalJson(jsonFromValue(documentValue(state)))}`;

/** Judges each document by itself. */
export function visibleIn(replica: Replica, rights: Rights, { collection, filter }: ReadFrom): StoredDocument[] {
  using view = replica.read();
  return [...view.all(collection)].flatMap((one) => seen(rights, one, view) ?? []).filter(compileFilter(filter));
}

/** How many documents some work reads, and its result. */
export function counted<Result>(work: () => Result): readonly [reads: number, result: Result] {
  let reads = 0;
  const result = observed({ isExplained: false, read: () => reads++, query: () => {} }, work);
  return [reads, result];
}

const fail = (error: Error) => expect.fail(error.message);

/** Keeps a copy with `changes`. */
export class SyncedCopy {
  readonly #rights: Rights;
  readonly #query: ReadFrom;
  readonly #documents = new Map<string, string>();
  #token: string | undefined;
  readonly told: { initial: boolean; documents: string[]; removed: readonly string[]; hasMore: boolean }[] = [];
  /** The documents that the replica has read for its last sync. */
  reads = 0;

  constructor(rights: Rights, collection: string, filter?: Filter) {
    this.#rights = rights;
    this.#query = { collection, filter };
  }

  /** How often it had to begin. */
  get beginnings(): number {
    return this.told.filter(({ initial }) => initial).length;
  }

  /** @param meanwhile runs between two steps of the page @returns whether more pages follow */
  async readPage(replica: Replica, first: number, meanwhile?: () => Promise<void>): Promise<boolean> {
    if (this.#token !== undefined) await replica.waitFor(this.#token, 10_000);
    const guarded = new GuardedReplica(replica, this.#rights);
    const steps = guarded.changes({ ...this.#query, first, after: this.#token });
    const next = () => {
      const [reads, step] = counted(() => steps.next());
      this.reads += reads;
      return step;
    };
    let step = next();
    for (; !step.done; step = next()) await meanwhile?.();
    const { token, documents, ...page } = step.value;
    if (page.initial) this.#documents.clear();
    for (const document of documents) this.#documents.set(document.id, textOf(document));
    for (const id of page.removed) this.#documents.delete(id);
    if (page.hasMore) expect(documents.length + page.removed.length).toBeGreaterThanOrEqual(meanwhile ? 1 : first);
    this.#token = token;
    this.told.push({ ...page, documents: documents.map(textOf) });
    return page.hasMore;
  }

  /** @returns how many documents and removals it got */
  async sync(replica: Replica, first: number): Promise<{ readonly documents: number; readonly removed: number }> {
    const from = this.told.length;
    this.reads = 0;
    for (let hasMore = true; hasMore;) hasMore = await this.readPage(replica, first);
    const pages = this.told.slice(from);
    return {
      documents: pages.flatMap(({ documents }) => documents).length,
      removed: pages.flatMap(({ removed }) => removed).length,
    };
  }

  check(replica: Replica): void {
    const truth = visibleIn(replica, this.#rights, this.#query).map(textOf);
    expect([...this.#documents.values()].sort()).toEqual(truth.sort());
  }
}

/** Applies the events of a live query to a list, and resumes with its last token. */
export class LiveCopy {
  readonly #rights: Rights;
  readonly #definition: LiveQueryDefinition;
  #list: readonly StoredDocument[] = [];
  #token: string | undefined;
  #open: Disposable | undefined;
  readonly told: { initial: boolean; written: string[]; removed: string[] }[] = [];
  /** How many matches the replica had in memory at the last event. */
  kept = 0;

  constructor(rights: Rights, definition: Pick<ReadFrom, 'collection'> & Partial<LiveQueryDefinition>) {
    this.#rights = rights;
    this.#definition = { filter: undefined, order: [], first: undefined, ...definition };
  }

  connect(replica: Replica): void {
    const guarded = new GuardedReplica(replica, this.#rights);
    using _prepared = atOnce(guarded.prepareLive(this.#definition));
    const live = guarded.live(this.#definition, (event) => this.#take(event), fail);
    this.#take(live.first(this.#token));
    this.#open = live;
  }

  disconnect(): void {
    this.#open?.[Symbol.dispose]();
  }

  check(replica: Replica): void {
    const { order, first } = this.#definition;
    const truth = atOnce(sortDocuments(visibleIn(replica, this.#rights, this.#definition), order));
    expect(this.#list.map(textOf)).toEqual(truth.slice(0, first).map(textOf));
  }

  #take({ initial, change, token }: LiveEvent): void {
    const { inserted, updated, removed, moved } = change;
    const before = initial ? [] : this.#list;
    const leaving = new Set([...removed.map(({ index }) => index), ...moved.map(({ from }) => from)]);
    const list = before.filter((_, index) => !leaving.has(index));
    const arriving = [...inserted, ...moved.map(({ from, to }) => ({ index: to, document: before[from] }))];
    for (const { index, document } of arriving.sort((one, other) => one.index - other.index))
      if (document) list.splice(index, 0, document);
    for (const { index, document } of updated) list[index] = document;
    [this.#list, this.#token, this.kept] = [list, token, change.after.root.count];
    const written = [...inserted, ...updated].map(({ document }) => textOf(document));
    this.told.push({ initial, written, removed: removed.map(({ id, reason }) => `${id} ${reason}`) });
  }
}

/** Knows from the feed of transactions which documents it sees, and what they show. */
export class FeedCopy {
  readonly #rights: Rights;
  readonly #collections: readonly string[];
  readonly #documents = new Map<string, string | undefined>();
  #token: string;
  #open: Disposable | undefined;
  readonly told: string[][] = [];

  constructor(rights: Rights, collections: readonly string[], replica: Replica) {
    this.#rights = rights;
    this.#collections = collections;
    this.#token = replica.token;
    for (const [id, text] of this.#truth(replica)) this.#documents.set(id, text);
  }

  /** Resolves when it has caught up. */
  connect(replica: Replica): Promise<void> {
    const shows = (collection: string) => this.#collections.includes(collection);
    return new Promise((caughtUp, ended) => {
      this.#open = new GuardedReplica(replica, this.#rights).transactions(this.#token, shows, {
        next: ({ changes, token }) => {
          for (const { id, kind, document } of changes)
            if (kind === 'REMOVED') this.#documents.delete(id);
            else this.#documents.set(id, document && textOf(document));
          this.#token = token;
          this.told.push(changes.map(({ id, kind, paths }) => `${id} ${kind} ${paths}`));
        },
        caughtUp,
        ended,
      });
    });
  }

  disconnect(): void {
    this.#open?.[Symbol.dispose]();
  }

  check(replica: Replica): void {
    expect(this.#documents).toEqual(new Map(this.#truth(replica)));
  }

  #truth(replica: Replica): (readonly [string, string])[] {
    return this.#collections.flatMap((collection) =>
      visibleIn(replica, this.#rights, { collection, filter: undefined }).map((one) => [one.id, textOf(one)] as const),
    );
  }
}

const noBudget: Filter = { kind: 'exists', path: ['budget'], value: false };

export const syncedCopies = (rights: Rights): readonly SyncedCopy[] => [
  new SyncedCopy(rights, 'issues'),
  new SyncedCopy(rights, 'issues', eq('rank', 1)),
  new SyncedCopy(rights, 'comments'),
  new SyncedCopy(rights, 'comments', eq('issue', 'i1')),
  new SyncedCopy(rights, 'memberships'),
  new SyncedCopy(rights, 'issues', eq('budget', 1)),
  new SyncedCopy(rights, 'comments', noBudget),
  new SyncedCopy(rights, 'workspaces'),
];

const byRank = [{ path: ['rank'], direction: 'ASC' }] as const;

export const liveCopies = (rights: Rights): readonly LiveCopy[] =>
  [
    { collection: 'issues' },
    { collection: 'issues', filter: eq('workspace', 'w1'), order: byRank, first: 1 },
    { collection: 'issues', filter: eq('_id', 'i3') },
    { collection: 'comments', order: byRank, first: 2 },
    { collection: 'comments', filter: eq('issue', 'i1') },
    { collection: 'comments', filter: eq('rank', 1) },
    { collection: 'comments', filter: eq('_id', 'c1') },
    { collection: 'memberships' },
    { collection: 'workspaces' },
    { collection: 'issues', order: [{ path: ['budget'], direction: 'DESC' } as const], first: 1 },
    { collection: 'issues', filter: eq('budget', 1), order: byRank, first: 1 },
    { collection: 'issues', filter: eq('note', 1) },
    { collection: 'comments', filter: noBudget },
  ].map((definition) => new LiveCopy(rights, definition));
