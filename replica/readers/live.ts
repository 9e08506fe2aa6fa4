/**
 * Live queries and aggregates over the durable state.
 * L36. A client that resumes with a token first gets the changes from its result to the present one.
 */

import { liveLimits } from '../../common/limits/live-queries.ts';
import { decodeToken } from '../names/causality-token.ts';
import { compileFilter, type Predicate } from '../query/filters/filter.ts';
import { changeBetween } from '../query/live/change-between.ts';
import {
  allGroups,
  type GroupsChange,
  groupsBetween,
  type LiveAggregateDefinition,
} from '../query/live/live-aggregate.ts';
import type { LiveQueries } from '../query/live/live-queries.ts';
import { countChange, wholeResult } from '../query/live/live-query.ts';
import { type RemovalReason, removalReason } from '../query/live/removal-reason.ts';
import type { DocumentChange, LiveQueryDefinition } from '../query/live/result-change.ts';
import type { LiveReader } from '../query/live/shared-results.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica.ts';
import type { Formers } from '../state/prefix/recent-history.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Standing } from './standing.ts';

/** The durable state and its readers. */
interface Durable {
  readonly live: LiveQueries;
  readonly standing: Standing;
  readonly state: ReplicaState;
}

/** How the results of one live query become events. */
interface Results<Result, Change> {
  readonly open: (changed: (change: Change) => void) => LiveReader<Result, Change>;
  /** The result as a change from nothing. */
  readonly whole: (result: Result) => Change;
  /** Undefined if they are equal. @param token of the first event that `before` lacks, or of an earlier version */
  readonly between: (before: Result, after: Result, token: string, isVisible?: Predicate) => Change | undefined;
  /** The change of one turn as `between` gives it, without the work. */
  readonly judged: (change: Change, token: string, isVisible?: Predicate) => Change;
}

export const openedLiveQuery = (
  durable: Durable,
  definition: LiveQueryDefinition,
  notify: (event: LiveEvent) => void,
): OpenLiveQuery =>
  new OpenedLive(
    durable,
    definition.collection,
    {
      open: (changed) => durable.live.documents.open(definition, changed),
      whole: wholeResult,
      between: (before, after, token, isVisible) =>
        changeBetween(before, after, reasons(durable.state, definition, token, isVisible)) ??
        countChange(definition, before, after),
      judged(change, token, isVisible) {
        if (change.removed.length === 0) return change;
        const reasonOf = reasons(durable.state, definition, token, isVisible);
        return { ...change, removed: change.removed.map(({ index, id }) => ({ index, id, reason: reasonOf(id) })) };
      },
    },
    notify,
  );

export const openedLiveAggregate = (
  durable: Durable,
  definition: LiveAggregateDefinition,
  notify: (event: LiveEvent<GroupsChange>) => void,
): OpenLiveQuery<GroupsChange> =>
  new OpenedLive(
    durable,
    definition.collection,
    {
      open: (changed) => durable.live.aggregates.open(definition, changed),
      whole: allGroups,
      between: groupsBetween,
      judged: (change) => change,
    },
    notify,
  );

class OpenedLive<Result, Change extends { readonly before: Result }> implements OpenLiveQuery<Change> {
  readonly #durable: Durable;
  readonly #collection: string;
  readonly #results: Results<Result, Change>;
  readonly #reader: LiveReader<Result, Change>;
  /** How many writes the events had shown before the next one. */
  #shownWrites: number;
  /** The change of which the reader is being told. All readers of the result share it. */
  #present: Change | undefined;

  constructor(
    durable: Durable,
    collection: string,
    results: Results<Result, Change>,
    notify: (event: LiveEvent<Change>) => void,
  ) {
    this.#durable = durable;
    this.#collection = collection;
    this.#results = results;
    this.#shownWrites = durable.state.writes.count;
    this.#reader = results.open((change) => {
      const writes = { after: this.#shownWrites, upTo: durable.state.writes.count };
      this.#shownWrites = writes.upTo;
      this.#present = change;
      notify({ initial: false, change, token: durable.state.token, writes });
      this.#present = undefined;
    });
  }

  first(after?: string): LiveEvent<Change> {
    const { token, writes: recent } = this.#durable.state;
    const writes = { after: 0, upTo: recent.count };
    const changes = after === undefined ? undefined : changesSince(this.#durable, this.#collection, after);
    if (changes === undefined)
      return { initial: true, change: this.#results.whole(this.#reader.result), token, writes };
    return { initial: false, change: this.#reader.since(changes), token, writes };
  }

  since(missed: LiveEvent<Change>, isVisible?: Predicate): LiveEvent<Change> | undefined {
    const { state } = this.#durable;
    const { before } = missed.change;
    if (before === this.#reader.result) return undefined;
    const change =
      this.#present?.before === before
        ? this.#results.judged(this.#present, missed.token, isVisible)
        : this.#results.between(before, this.#reader.result, missed.token, isVisible);
    const writes = { after: missed.writes.after, upTo: state.writes.count };
    return change && { initial: false, change, token: state.token, writes };
  }

  preferAsBase(): void {
    this.#reader.preferAsBase();
  }

  [Symbol.dispose](): void {
    this.#reader.close();
  }
}

/** Why documents are not in the result any more, perhaps several changes later. */
function reasons(
  state: ReplicaState,
  { collection, visible }: LiveQueryDefinition,
  token: string,
  isVisible = visible && compileFilter(visible),
): (id: string) => RemovalReason {
  if (isVisible === undefined) return (id) => state.reasonToBeMissing(collection, id);
  const statesOf = statesSince(state, collection, token);
  return (id) => {
    const present = state.durable.get(collection, id);
    if (present !== undefined && isVisible(present)) return 'LEFT_RESULT';
    const isEvicted = state.reasonToBeMissing(collection, id) === 'EVICTED';
    return removalReason(statesOf(id), isVisible, isEvicted);
  };
}

/** The states of a document from before a token's transaction, as far as they are known, up to the present one. */
export function statesSince(
  state: ReplicaState,
  collection: string,
  token: string,
): (id: string) => readonly (StoredDocument | undefined)[] {
  const { recent } = state.prefix;
  let formers: Formers | undefined;
  return (id) => {
    formers ??= recent.since(collection, decodeToken(token, 'token').position - 1) ?? recent.known(collection);
    const logged = [...(formers.get(id) ?? []), { state: state.prefix.state(collection, id) }];
    const states = logged.map((former) => state.prefix.documents.implied.document(collection, id, former.state));
    return [...states, state.durable.get(collection, id)];
  };
}

/**
 * The changes of a collection since a token, or undefined if the replica does not know what the client saw or what has
 * happened since. The token may be of another history, from a page of `changes` that was not the last, or older than
 * recent history. It may include journaled transactions, or come from a replica that evicted documents. The result is
 * also undefined if there are more writes than one turn can undo.
 */
export function changesSince(
  { state, standing }: Pick<Durable, 'standing' | 'state'>,
  collection: string,
  after: string,
  most: number = liveLimits.resumedChanges,
): readonly DocumentChange[] | undefined {
  const token = decodeToken(after, 'after');
  const isPart = token.progress?.place !== undefined;
  if (isPart || token.journaled.size > 0 || token.evicted || !standing.isReached(token)) return undefined;
  if (state.prefix.recent.touchesSince(collection, token.position) > most) return undefined;
  return state.changesSince(collection, token.position);
}
