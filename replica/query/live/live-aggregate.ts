/**
 * Groups that follow the changes of documents.
 * After each turn, the groups equal those of a fresh query. A change has exactly the groups that are new,
 * changed or gone.
 * No document stays in memory: a group is updated from the states of a document before and after its change.
 */
import { PayloadTooLargeError } from '../../../common/errors.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import type { Steps } from '../../environment/turns.ts';
import { groupMatches } from '../aggregates/group-matches.ts';
import {
  checkGroupCount,
  compareGroups,
  type Group,
  type Grouping,
  type GroupingDefinition,
} from '../aggregates/grouping.ts';
import { compileFilter, compileMasks, type Predicate } from '../filters/filter.ts';
import type { StoredDocument } from '../stored-document.ts';
import { CountedList, itemsBetween, type ListNode } from '../structures/counted-list.ts';
import type { FirstVersion } from './missed-changes.ts';
import {
  asChanges,
  checkMatches,
  type DocumentChange,
  type Filters,
  type LiveQuery,
  type Watched,
} from './result-change.ts';

export interface LiveAggregateDefinition extends Watched {
  readonly grouping: GroupingDefinition;
}

/** Groups as they were at one version. */
export interface Groups {
  readonly sorted: ListNode<Group, undefined>;
  /** An estimate of the memory that the aggregate takes. */
  readonly bytes: number;
}

export interface GroupsChange {
  readonly before: Groups;
  readonly after: Groups;
  /** New ones included. */
  readonly changed: readonly Group[];
  readonly removed: readonly Group[];
}

const noGroups: Groups = { sorted: new CountedList<Group>([]).freeze(), bytes: 0 };

/** The first groups, or all. */
export const groupsIn = ({ sorted }: Groups, first = Number.POSITIVE_INFINITY): readonly Group[] => [
  ...itemsBetween(sorted, 0, Math.min(first, sorted.count)),
];

/** All groups as a change from nothing: the first event of a reader. */
export const allGroups = (groups: Groups): GroupsChange => ({
  before: noGroups,
  after: groups,
  changed: groupsIn(groups),
  removed: [],
});

/** @throws {BadUserInputError} there are too many groups @throws {PayloadTooLargeError} they take too much memory */
export const checkSize = ({ sorted, bytes }: Groups): void => checkSizes(sorted.count, bytes);

function checkSizes(count: number, bytes: number): void {
  checkGroupCount(count);
  if (bytes > liveLimits.liveAggregateBytes)
    throw new PayloadTooLargeError(
      'a live aggregate, which keeps all numbers of which it has the least or the greatest,',
      undefined,
      liveLimits.liveAggregateBytes,
      'filter more narrowly, or compute neither `min` nor `max`',
    );
}

export class LiveAggregate implements LiveQuery<Groups, GroupsChange> {
  readonly isServedByIndex: boolean;
  readonly #definition: Watched;
  readonly #isMatch: Predicate;
  readonly #shown: (document: StoredDocument) => StoredDocument;
  readonly #grouping: Grouping;
  readonly #sorted: CountedList<Group>;

  /**
   * @throws {BadUserInputError} there are too many groups
   * @throws {PayloadTooLargeError} they take too much memory, or more documents match than the definition allows
   */
  static *read(definition: LiveAggregateDefinition, first: FirstVersion): Steps<LiveAggregate> {
    const { reader, missed, hasReaders } = first;
    const check = (grouping: Grouping, documentsRead: number) => {
      if (hasReaders) return;
      checkMatches(definition, documentsRead);
      checkSizes(grouping.size, grouping.bytes);
    };
    const { grouping, isFromKeys } = yield* groupMatches(reader, definition, { mayShrink: true, check });
    const aggregate = new LiveAggregate(definition, grouping, new CountedList(grouping.groups()), isFromKeys);
    aggregate.apply(yield* missed.take((changes) => aggregate.apply(changes)));
    if (!hasReaders) checkSize(aggregate.result);
    return aggregate;
  }

  private constructor(definition: Watched, grouping: Grouping, sorted: CountedList<Group>, isServedByIndex = false) {
    this.isServedByIndex = isServedByIndex;
    this.#definition = definition;
    this.#isMatch = compileFilter(definition.filter);
    this.#shown = compileMasks(definition.masks);
    this.#grouping = grouping;
    this.#sorted = sorted;
  }

  get result(): Groups {
    return { sorted: this.#sorted.freeze(), bytes: this.#grouping.bytes };
  }

  apply(changes: readonly DocumentChange[]): GroupsChange | undefined {
    const before = this.result;
    const former = new Map<string, Group | undefined>();
    const move = (document: StoredDocument | undefined, how: 'add' | 'remove') => {
      if (document === undefined || !this.#isMatch(document)) return;
      const shown = this.#shown(document);
      for (const name of this.#grouping.namesOf(shown))
        if (!former.has(name)) former.set(name, this.#grouping.get(name));
      this.#grouping[how](shown);
    };
    for (const change of changes) {
      move(change.before, 'remove');
      move(change.after, 'add');
    }

    const changed: Group[] = [];
    const removed: Group[] = [];
    for (const [name, was] of former) {
      const is = this.#grouping.get(name);
      if (was !== undefined && is !== undefined && isSame(was, is)) continue;
      if (was !== undefined) this.#sorted.deleteAt(this.#placeOf(was));
      if (is !== undefined) this.#sorted.insertAt(this.#placeOf(is), is);
      if (is !== undefined) changed.push(is);
      // A group whose key is spelt otherwise is another one to clients.
      if (was !== undefined && (is === undefined || compareGroups(was, is) !== 0)) removed.push(was);
    }
    // Readers refuse an aggregate that has become too large, so they must hear of it.
    const isLarge = this.#grouping.bytes > liveLimits.liveAggregateBytes;
    if (changed.length + removed.length === 0 && !isLarge) return undefined;
    return { before, after: this.result, changed: changed.sort(compareGroups), removed: removed.sort(compareGroups) };
  }

  /** Takes the changes back, and applies them again. */
  since(changes: readonly DocumentChange[]): GroupsChange {
    const after = this.result;
    this.apply(changes.toReversed().map((change) => ({ ...change, before: change.after, after: change.before })));
    const before = this.result;
    this.apply(changes);
    return groupsBetween(before, after) ?? { before, after, changed: [], removed: [] };
  }

  refiltered({ filter, masks }: Filters, documents: readonly StoredDocument[]): LiveAggregate {
    const [grouping, sorted] = [this.#grouping.copy(), this.#sorted.fork()];
    new LiveAggregate(this.#definition, grouping, sorted).apply(asChanges(documents, 'before'));
    const aggregate = new LiveAggregate({ ...this.#definition, filter, masks }, grouping, sorted);
    aggregate.apply(asChanges(documents, 'after'));
    checkMatches(this.#definition, grouping.documents);
    checkSize(aggregate.result);
    return aggregate;
  }

  #placeOf(group: Group): number {
    return this.#sorted.countWhile((other) => compareGroups(other, group) < 0);
  }
}

/** The change from any groups to any later ones; undefined if they are equal. */
export function groupsBetween(before: Groups, after: Groups): GroupsChange | undefined {
  const changed: Group[] = [];
  const removed: Group[] = [];
  const old = groupsIn(before);
  let at = 0;
  for (const group of groupsIn(after)) {
    let was = old[at];
    while (was !== undefined && compareGroups(was, group) < 0) {
      removed.push(was);
      at += 1;
      was = old[at];
    }
    const isKept = was !== undefined && compareGroups(was, group) === 0;
    if (isKept) at += 1;
    if (!isKept || was === undefined || !isSame(was, group)) changed.push(group);
  }
  removed.push(...old.slice(at));
  return changed.length + removed.length === 0 ? undefined : { before, after, changed, removed };
}

/** Not equalValues: clients see whether a number is a float or an integer. */
const isSame = (a: Group, b: Group): boolean =>
  compareGroups(a, b) === 0 && a.count === b.count && a.values.every((value, index) => value === b.values[index]);
