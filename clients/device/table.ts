/** The shown rows of a collection. Its indexes and views are made when a query first needs them. */
import { memoized } from '../../common/memoized.ts';
import { SharedSteps, type Steps } from '../../replica/environment/turns.ts';
import { isIdPath } from '../../replica/query/filters/fields.ts';
import { compileFilter, type Filter, type Predicate } from '../../replica/query/filters/filter.ts';
import { spellFilter } from '../../replica/query/filters/spelling.ts';
import { isMembersPath } from '../../replica/query/members.ts';
import { isSearchPath, searchAt } from '../../replica/query/text/search.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { equalValues, type Value } from '../../replica/values/value.ts';
import { HashIndex } from './hash-index.ts';
import { entryOf } from './keyed.ts';
import { boundsOf } from './needs/bounds.ts';
import type { Pace } from './pace.ts';
import { RangeIndex } from './range-index.ts';
import type { Change, Follower, Row, Slot } from './row.ts';
import { type Matches, matchesAmong, type View, type ViewClass } from './views.ts';
import { WordIndex } from './word-index.ts';

/** The rows of a collection at one point of the outbox. */
export interface Rows {
  get(id: string): Slot;
  /** At least the matches, each once. */
  candidates(filter: Filter | undefined): Iterable<Row>;
  view<Kind extends View, Detail>(kind: ViewClass<Kind, Detail>, filter: Filter | undefined, detail: Detail): Kind;
}

/** A view of so few candidates is made again sooner than it is kept up to date. */
const fewRows = 32;

/** A search among so few rows splits their texts, and needs no index of all. */
const fewTexts = 256;

/** The indexes of one kind, by name. Reads that need the same index share its steps. */
class Indexes<Index> {
  readonly ready = new Map<string, Index>();
  readonly begun = new Map<string, SharedSteps<Index>>();
}

const always = compileFilter(undefined);
const nameOfFilter = memoized((filter: Filter) => JSON.stringify(spellFilter(filter)));
const nameOfPath = memoized((path: Path) => JSON.stringify(path));

export class Table implements Rows {
  readonly views = new Map<string, View>();
  readonly #rows = new Map<string, Row>();
  readonly #removed = new Set<string>();
  readonly #hashIndexes = new Indexes<HashIndex>();
  readonly #rangeIndexes = new Indexes<RangeIndex>();
  readonly #wordIndexes = new Indexes<WordIndex>();
  /** For each scan under way, the changes since it began. */
  readonly #backlogs = new Set<Change[]>();
  readonly #pace: Pace;
  #changesInUpdate = 0;

  constructor(pace: Pace) {
    this.#pace = pace;
  }

  get(id: string): Slot {
    return this.#rows.get(id) ?? (this.#removed.has(id) ? null : undefined);
  }

  beginUpdate(): void {
    this.#changesInUpdate = 0;
  }

  set(id: string, slot: Slot): void {
    const indexes = this.#hashIndexes.ready.size + this.#rangeIndexes.ready.size + this.#wordIndexes.ready.size;
    if (indexes + this.views.size + this.#backlogs.size > 0) this.#follow({ before: this.#rows.get(id), after: slot });
    if (slot) this.#rows.set(id, slot);
    else this.#rows.delete(id);
    if (slot === null) this.#removed.add(id);
    else this.#removed.delete(id);
  }

  /** As of now, whatever changes while they are read. */
  candidates(filter: Filter | undefined): Iterable<Row> {
    const lists = this.#lookUp(filter);
    const search = searchIn(filter);
    if (search && lengthOf(lists) > fewTexts) return this.#found(search);
    if (lists === undefined) return [...this.#rows.values()];
    return lists.length > 1 ? distinct(lists.map((list) => [...list])) : [...(lists[0] ?? [])];
  }

  view<Kind extends View, Detail>(kind: ViewClass<Kind, Detail>, filter: Filter | undefined, detail: Detail): Kind {
    if (lengthOf(this.#lookUp(filter)) > fewRows) {
      const name = `${filter && nameOfFilter(filter)} ${JSON.stringify(detail)}`;
      const view = entryOf(this.views, name, () => new kind(this.#matchesOf(filter), detail));
      if (view instanceof kind) return view;
    }
    const candidates = () => this.candidates(filter);
    return new kind(matchesAmong(candidates, compileFilter(filter)), detail);
  }

  #matchesOf(filter: Filter | undefined): Matches {
    const isMatch = compileFilter(filter);
    return {
      isMatch,
      scan: (make, keep) => this.#pace.finish(this.#caughtUp(make(this.candidates(filter)), keep, isMatch)),
    };
  }

  /** Scans the current rows in steps, and then applies to its result the changes that have arrived meanwhile. */
  *#caughtUp<Made extends Follower>(scan: Steps<Made>, keep: (made: Made) => void, isMatch?: Predicate): Steps<Made> {
    const backlog: Change[] = [];
    this.#backlogs.add(backlog);
    try {
      const made = yield* scan;
      // Even a short scan counts as a step, as one read may have thousands.
      yield;
      for (const change of backlog) follow(made, change, isMatch);
      keep(made);
      return made;
    } finally {
      this.#backlogs.delete(backlog);
    }
  }

  #indexIn<Index extends Follower>(
    { ready, begun }: Indexes<Index>,
    name: string,
    make: (rows: readonly Row[]) => Steps<Index>,
  ): Index {
    const keep = (index: Index) => {
      begun.delete(name);
      ready.set(name, index);
    };
    const begin = () => new SharedSteps(this.#caughtUp(make([...this.#rows.values()]), keep));
    return ready.get(name) ?? this.#pace.finish(entryOf(begun, name, begin).all());
  }

  #follow(change: Change): void {
    this.#changesInUpdate += 1;
    // A flood of changes would cost more one by one than new scans do. Splitting all texts again would cost more still.
    if (this.#changesInUpdate > fewRows + this.#rows.size / 16) {
      this.views.clear();
      this.#hashIndexes.ready.clear();
      this.#rangeIndexes.ready.clear();
    }
    for (const backlog of this.#backlogs) backlog.push(change);
    for (const index of this.#hashIndexes.ready.values()) follow(index, change);
    for (const index of this.#rangeIndexes.ready.values()) follow(index, change);
    for (const index of this.#wordIndexes.ready.values()) follow(index, change);
    for (const view of this.views.values()) follow(view, change, view.matches.isMatch);
  }

  #found(search: Path): Iterable<Row> {
    const { fields } = searchAt(search);
    const make = (rows: readonly Row[]) => new WordIndex(fields).filled(rows);
    return this.#indexIn(this.#wordIndexes, JSON.stringify(fields), make).matches(search);
  }

  /** Lists that have all matches between them; undefined if no index serves the filter. */
  #lookUp(filter: Filter | undefined): Lists | undefined {
    switch (filter?.kind) {
      case 'and': {
        let best: Lists | undefined;
        for (const part of filter.filters) {
          const lists = lengthOf(best) > fewRows ? this.#lookUp(part) : undefined;
          if (lengthOf(lists) < lengthOf(best)) best = lists;
        }
        return lengthOf(best) > fewRows ? this.#narrowedByRange(filter, best) : best;
      }
      case 'or': {
        const parts = filter.filters.map((part) => this.#lookUp(part));
        return parts.every((part) => part !== undefined) ? parts.flat() : undefined;
      }
      case 'in':
        return this.#having(filter.path, filter.values);
      case 'eq':
      case 'contains':
        return isMembersPath(filter.path) === (filter.kind === 'contains')
          ? this.#having(filter.path, [filter.value])
          : undefined;
      default:
        return undefined;
    }
  }

  /** Uses the first field that has both a lower and an upper bound, if that leaves fewer candidates. */
  #narrowedByRange(filter: Filter, lists: Lists | undefined): Lists | undefined {
    const bounds = boundsOf(filter);
    for (const { path, value } of bounds.filter(({ kind }) => kind[0] === 'g')) {
      const upper = bounds.find((other) => other.kind[0] === 'l' && equalValues(other.path, path));
      if (upper === undefined) continue;
      const index = this.#indexIn(this.#rangeIndexes, nameOfPath(path), (rows) => new RangeIndex(path).filled(rows));
      const rows = index.between(value, upper.value);
      return rows.length < lengthOf(lists) ? [rows] : lists;
    }
    return lists;
  }

  #having(path: Path, values: readonly Value[]): Lists {
    if (isIdPath(path)) return [[...new Set(values)].flatMap((id) => (typeof id === 'string' && this.get(id)) || [])];
    const index = this.#indexIn(this.#hashIndexes, nameOfPath(path), (rows) => new HashIndex(path).filled(rows));
    return values.map((value) => index.get(value));
  }
}

type Lists = readonly (readonly Row[])[];

const lengthOf = (lists: Lists | undefined): number =>
  lists?.reduce((sum, { length }) => sum + length, 0) ?? Number.POSITIVE_INFINITY;

function* distinct(lists: Lists): Generator<Row> {
  const seen = new Set<Row>();
  for (const list of lists)
    for (const row of list) {
      if (!seen.has(row)) yield row;
      seen.add(row);
    }
}

/** The keypath of the search that all matches of a filter must match. */
function searchIn(filter: Filter | undefined): Path | undefined {
  if (filter?.kind === 'and') return filter.filters.map(searchIn).find(Boolean);
  return filter?.kind === 'gt' && isSearchPath(filter.path) ? filter.path : undefined;
}

function follow(follower: Follower, { before, after }: Change, isMatch: Predicate = always): void {
  const removed = before && isMatch(before) ? before : undefined;
  const added = after && isMatch(after) ? after : undefined;
  if (removed && added && follower.replace?.(removed, added)) return;
  if (removed) follower.remove(removed);
  if (added) follower.add(added);
}
