/** D43. Tells the operations of a logged write that may have missed a moved value. */
import { migrationLimits } from '../../common/limits/migrations.ts';
import { hasBackfills, isMoved } from '../crdt/backfill.ts';
import type { DocumentOperations, DotName, WireOperation } from '../crdt/delta.ts';
import { valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { liveEntries } from '../crdt/live-entries.ts';
import { hintOfArrival, isHint, mayBeSet, nullStampsOf } from '../crdt/move-hints.ts';
import { isLive, nodeAt } from '../crdt/node.ts';
import { distinctDots, isAmong, isSameDot } from '../crdt/observed.ts';
import type { Arrival } from '../crdt/sight.ts';
import type { Stamp } from '../crdt/stamp.ts';
import { isBlank } from '../values/blank.ts';
import { formatKeypath, isWithin, type Path } from '../values/keypath.ts';
import { equalValues } from '../values/value.ts';
import {
  type Finding,
  hadSeen,
  type Knowledge,
  knowledgeOf,
  type LateRemoval,
  type Remover,
  type Replacement,
} from './late-removals.ts';
import { fieldsMovedAtArrival, isClearing, isValue } from './moving-writes.ts';

export interface LoggedWrite extends Remover {
  readonly touched: DocumentOperations;
  /** The document as the write has found it. */
  readonly state: DocumentState;
  /** The document's new values in fields whose previous value may have moved. */
  readonly replacements: readonly Replacement[];
  readonly arrivals: readonly Arrival[];
  isVacated(key: string): boolean;
}

export type MissedPart = Pick<LateRemoval, 'missed' | 'findings' | 'written' | 'lastWrite'>;

/** A function may take `""`, 0 or false for no value. */
const isBlanking = (operation: WireOperation): boolean =>
  operation.kind === 'assign' && !operation.value && !operation.isDefault;

const mayDrop = ({ path, observed }: WireOperation): boolean => path.length > 0 && observed?.length !== 0;

export const mayHaveMissed = (operation: WireOperation): boolean =>
  (isClearing(operation) || isBlanking(operation)) && mayDrop(operation);

/**
 * Whether an operation may discard a member of a set. It then also applies to the member's migrated form, even if its
 * writer had seen that form.
 */
const mayBeDiscard = ({ kind, path }: WireOperation): boolean => kind === 'remove' && path.length > 1;

const mayReplace = (operation: WireOperation): boolean =>
  operation.kind === 'assign'
    ? !operation.isDefault && !isBlank(operation.value)
    : operation.kind === 'remove' || operation.kind === 'increment';

export const hasValue = (state: DocumentState, path: Path): boolean => !isBlank(valueAt(state, path));

export class MissedClearings {
  readonly #write: LoggedWrite;
  readonly #lastWrite: Knowledge;
  #moved: readonly Stamp[] | undefined;

  constructor(write: LoggedWrite) {
    this.#write = write;
    this.#lastWrite = knowledgeOf(write, write.state.lastStamp);
  }

  /** Undefined if the write has missed no moved value. */
  removal(): MissedPart | undefined {
    const { operations } = this.#write.touched;
    const clearings = operations.filter(mayHaveMissed);
    const late = [
      ...this.#ofReplacedMembers(clearings),
      ...this.#ofStagedArrivals(clearings),
      ...clearings.filter((operation) => this.#isLate(operation)),
    ];
    const missed = this.#open(late);
    if (missed.length === 0) return undefined;
    const findings = missed.map((operation) => this.#findingOf(operation));
    const written = operations.filter(isValue).map(({ path }) => path);
    return { missed, findings, written, lastWrite: this.#lastWrite };
  }

  /** The write's new values in the places of values that may have moved. */
  replacements(after: DocumentState): readonly Replacement[] {
    const { touched } = this.#write;
    const isReplacing = (operation: WireOperation) =>
      mayReplace(operation) &&
      mayDrop(operation) &&
      this.#mayBeUninformed(operation) &&
      this.#isVacated(operation) &&
      this.#mayReplaceMoved(operation) &&
      hasValue(after, operation.path);
    // Past this limit, the note of a late removal names only its document.
    const replacing = this.#open(touched.operations.filter(isReplacing)).slice(0, migrationLimits.migrateTrials + 1);
    return replacing.map((operation) => {
      const { kind, path } = operation;
      if (kind === 'increment') return { path, arrived: [] };
      const seen = this.#movedStamps().filter((stamp) => hadSeen(this.#write, operation, stamp));
      return { path, seen: distinctDots(seen), arrived: this.#arrivedAt(operation) };
    });
  }

  /** A map that is still there may stay for good, so only its members get replacements. */
  #mayReplaceMoved(operation: WireOperation): boolean {
    const node = nodeAt(this.#write.state.root, operation.path);
    if (!isLive(node)) return true;
    return (!node?.map || mayBeSet(node.map)) && this.#mayHaveSeenMore(operation);
  }

  /** The clearing of a map also clears the replacements among its members. */
  #ofReplacedMembers(clearings: readonly WireOperation[]): readonly WireOperation[] {
    return this.#write.replacements.flatMap(({ path }) => {
      const above = clearings.find((clearing) => clearing.path.length < path.length && isWithin(path, clearing.path));
      return above ? [{ observed: above.observed && [], kind: 'remove', path, floors: [] } as const] : [];
    });
  }

  /**
   * A replica learns from its log that a member was moved within its write. So the next write in a client's queue may
   * have come too early to get a hint.
   */
  #ofStagedArrivals(clearings: readonly WireOperation[]): readonly WireOperation[] {
    const { arrivals, state, writer, context } = this.#write;
    return arrivals.flatMap((arrival) => {
      const { path } = arrival;
      const presence = nodeAt(state.root, path.slice(0, -1))?.map?.presence ?? [];
      const stamp = presence.find((one) => isSameDot(one, arrival));
      if (stamp === undefined || stamp.client !== writer.earlier?.client) return [];
      const wasStaged = stamp.log === context.log && stamp.position > context.position;
      const isCleared = clearings.some((clearing) => isWithin(path, clearing.path));
      return wasStaged && isCleared ? hintOfArrival(arrival) : [];
    });
  }

  /** Leaves out what the writer's own function has followed. A hint stands for all operations at its keypath. */
  #open(operations: readonly WireOperation[]): readonly WireOperation[] {
    const { touched } = this.#write;
    if (operations.length === 0 || hasBackfills(touched)) return [];
    const followed = fieldsMovedAtArrival(touched.operations);
    const hinted = new Set(operations.filter(isHint).map(({ path }) => formatKeypath(path)));
    return operations
      .filter(({ path }) => !followed.has(path[0] ?? ''))
      .filter((operation) => isHint(operation) || !hinted.has(formatKeypath(operation.path)));
  }

  #isLate(operation: WireOperation): boolean {
    if (this.#replacementsTakenBy(operation).length > 0) return true;
    const mayBeUninformed = this.#mayBeUninformed(operation);
    if (isLive(nodeAt(this.#write.state.root, operation.path)))
      return (
        mayBeUninformed &&
        this.#isVacated(operation) &&
        (this.#mayHaveSeenMore(operation) || this.#mayMissMember(operation))
      );
    if (mayBeUninformed && this.#isVacated(operation)) return true;
    return (mayBeUninformed || mayBeDiscard(operation)) && this.#movedStamps().length > 0;
  }

  /** Whether the writer may have had entries that a live node has lost. */
  #mayHaveSeenMore(operation: WireOperation): boolean {
    const write = this.#write;
    const { root } = write.state;
    const { path, observed } = operation;
    const stamps = liveEntries(root, path).map(({ stamp }) => stamp);
    const dots = distinctDots(stamps);
    const isOwn = ({ origin, number }: DotName) => origin === write.writer.origin && number === write.writer.number;
    if (observed) return observed.some((dot) => !isAmong(dots, dot) && !isOwn(dot));
    // The first write of a register or a counter has told what it had seen.
    if (!nodeAt(root, path)?.map && stamps.some((stamp) => write.writer.covers(stamp))) return false;
    return stamps.every((stamp) => knowledgeOf(write, stamp) !== 'seen');
  }

  /** The members of a map often share a dot, so the dots do not tell whether a member has left. */
  #mayMissMember(operation: WireOperation): boolean {
    if (this.#lastWrite === 'seen' || !nodeAt(this.#write.state.root, operation.path)?.map) return false;
    return this.#movedStamps().some((stamp) => hadSeen(this.#write, operation, stamp));
  }

  #findingOf(operation: WireOperation): Finding {
    const { root } = this.#write.state;
    const wasLive = isLive(nodeAt(root, operation.path));
    const taken = this.#replacementsTakenBy(operation);
    return {
      wasLive,
      isOnlyForMembers: wasLive && taken.length === 0 && !this.#mayHaveSeenMore(operation),
      arrived: distinctDots([...this.#arrivedAt(operation), ...taken.flatMap(({ arrived }) => arrived)]),
      replaced: taken.some(({ seen }) => seen) ? distinctDots(taken.flatMap(({ seen = [] }) => seen)) : undefined,
    };
  }

  #arrivedAt(operation: WireOperation): readonly DotName[] {
    if (!isHint(operation)) return [];
    const { state, arrivals } = this.#write;
    const { path, observed = [] } = operation;
    const members = arrivals.filter((arrival) => equalValues(arrival.path, path));
    return distinctDots([...nullStampsOf(state.root, path), ...members].filter((dot) => isAmong(observed, dot)));
  }

  #replacementsTakenBy({ path }: WireOperation): readonly Replacement[] {
    const { replacements, state } = this.#write;
    return replacements.filter((replacement) => isWithin(path, replacement.path) && hasValue(state, path));
  }

  #mayBeUninformed({ observed }: WireOperation): boolean {
    return this.#lastWrite !== 'seen' || observed !== undefined;
  }

  #isVacated({ path: [key = ''] }: WireOperation): boolean {
    return this.#write.isVacated(key);
  }

  #movedStamps(): readonly Stamp[] {
    this.#moved ??= liveEntries(this.#write.state.root, []).flatMap(({ stamp }) => (isMoved(stamp) ? stamp : []));
    return this.#moved;
  }
}
