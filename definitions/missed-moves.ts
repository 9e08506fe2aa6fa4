/**
 * D43. Finds the moved values that a logged removal has missed.
 *
 * Known limit: a server without the function logs the replacement of a moved set or map like an addition of members, as
 * the old field is empty. The members that the write omits then stay in the moved value.
 */
import { migrationLimits } from '../common/limits/migrations.ts';
import { isEdit, isMoved } from '../replica/crdt/backfill.ts';
import type { WireOperation } from '../replica/crdt/delta.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { DocumentState } from '../replica/crdt/document-node.ts';
import { liveEntries } from '../replica/crdt/live-entries.ts';
import { nodeAt } from '../replica/crdt/node.ts';
import { isAmong } from '../replica/crdt/observed.ts';
import type { Stamp } from '../replica/crdt/stamp.ts';
import { withoutFields } from '../replica/crdt/without-fields.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { type Finding, hadSeen, knowledgeOf, type LateRemoval } from '../replica/migration/late-removals.ts';
import { spokeOf } from '../replica/names/spoke-names.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isCompleted, type Remainder } from '../replica/undo/completed-moves.ts';
import { isOfClient } from '../replica/undo/restored-stamps.ts';
import { formatKeypath, isWithin, overlaps, type Path } from '../replica/values/keypath.ts';
import type { DocumentVersion, Versions } from '../replica/versions.ts';
import type { CollectionDefinition } from './definitions.ts';
import type { LateClearing } from './late-clearings.ts';
import { migrated, without } from './migrate.ts';
import { differencesAt, sumsOf } from './migrated-differences.ts';
import { renamedDiscards, resultAt } from './migrated-inputs.ts';
import { MovedRemovals } from './migrated-removals.ts';
import { isMovable } from './moved-fields.ts';
import { fieldBelow, rootOf } from './values.ts';

export interface MissedMove {
  /** The nodes that the removal should have taken. */
  readonly paths: readonly Path[];
  /** What the sums are without the removed value. */
  readonly remainders: readonly Remainder[];
  /** Whether a value stays that the writer may have meant. */
  readonly isInDoubt: boolean;
}

/** What the writer had at a keypath that it cleared. */
interface Cleared {
  readonly state?: DocumentState;
  /** False if the writer may have seen the keypath empty. */
  readonly isCertain: boolean;
}

const nothing: MissedMove = { paths: [], remainders: [], isInDoubt: false };

/** Narrows the removal of a map to its members, if the map also has entries that must stay. */
function separated(
  state: DocumentState,
  target: UpdateOperation,
  isMissed: (stamp: Stamp) => boolean,
): readonly UpdateOperation[] {
  const { kind, path } = target;
  const map = kind === 'remove' && nodeAt(state.root, path)?.map;
  if (!map || liveEntries(state.root, path).every(({ stamp }) => isMissed(stamp))) return [target];
  return [...map.keys()].flatMap((key) => separated(state, { kind: 'remove', path: [...path, key] }, isMissed));
}

/** Serves one operation of a late removal. */
export class MissedMoves {
  readonly #definition: CollectionDefinition;
  readonly #removal: LateRemoval;
  readonly #operation: WireOperation;
  readonly #finding: Finding;
  readonly #isGuessed: boolean;

  constructor(definition: CollectionDefinition, removal: LateRemoval, clearing: LateClearing) {
    this.#definition = definition;
    this.#removal = removal;
    this.#operation = clearing.operation;
    this.#finding = clearing.finding;
    this.#isGuessed = clearing.isGuessed ?? false;
  }

  /** @throws {StoreUnavailableError} */
  findIn(present: StoredDocument, versions: Versions): MissedMove {
    const definition = this.#definition;
    const { written } = this.#removal;
    const { path } = this.#operation;
    const replacement = written.filter((other) => isWithin(other, path));
    // A backfill that has taken the new value has hidden which members the write gave again.
    const isIntact = replacement.every((other) => valueAt(present.state, other) !== undefined);
    const found = { ...present, state: withoutFields(present.state, [path]) };
    const isNamed = (target: Path) => written.some((other) => overlaps(other, target));
    const stampsAt = (target: Path) => liveEntries(present.state.root, target).map(({ stamp }) => stamp);
    const isMissed = this.#isMissed;
    const mayHaveArrived = this.#mayHaveArrived;
    const mayBeMissed = (stamp: Stamp) => isMissed(stamp) || mayHaveArrived(stamp);
    const sums = this.#sumsIn(found);
    // A moved counter has only the stamp of its last increment.
    const isReset = fieldBelow(rootOf(definition), path)?.kind === 'counter';
    const isCandidate = (stamp: Stamp) => mayBeMissed(stamp) || (isReset && isMoved(stamp));
    if (sums.length === 0 && !stampsAt([]).some(isCandidate)) return nothing;
    if (sums.length > 0 && this.#isCompleted(versions)) return nothing;
    const isDiscard =
      !isMovable(definition, path[0] ?? '') && fieldBelow(rootOf(definition), path.slice(0, -1))?.kind === 'setOf';
    const cleared: Cleared | undefined = isDiscard ? { isCertain: true } : this.#cleared(versions);
    if (cleared === undefined) return nothing;

    const seen = { has: this.#hadSeen, isUnconfirmed: () => false, state: () => cleared.state };
    const moved = new MovedRemovals({ definition, found, before: found, seen, isNamed, mayHaveArrived });
    const followed = isDiscard ? renamedDiscards(definition, found, [path]) : moved.follow([{ path }]);
    const isSum = (target: UpdateOperation) => sums.includes(target.path[0] ?? '');
    const ofSums = followed.filter(isSum);
    const isExact = cleared.isCertain && isIntact && cleared.state !== undefined && this.#hadSeenAll(cleared.state);
    const remainders = isExact ? ofSums.filter((target) => target.kind === 'set') : [];
    const due = followed
      .filter((target) => !isSum(target))
      .flatMap((target) => (replacement.length > 0 ? this.#leftOut(present, target) : target))
      .flatMap((target) => separated(present.state, target, isMissed))
      .filter((target) => !isNamed(target.path) && stampsAt(target.path).some(mayBeMissed));
    const isRequired = (target: Path) => definition.required?.some((required) => isWithin(required, target));
    const rewritten = new Set(followed.flatMap((target) => (target.kind === 'set' ? formatKeypath(target.path) : [])));
    const paths = due
      .filter(({ kind }) => cleared.isCertain && isIntact && kind === 'remove')
      .map((target) => target.path)
      .filter(
        (target) => stampsAt(target).every(isMissed) && !isRequired(target) && !rewritten.has(formatKeypath(target)),
      );
    const leavesValue = paths.length < due.length || (ofSums.length > 0 && remainders.length === 0);
    return { paths, remainders, isInDoubt: leavesValue || moved.refusal !== undefined || (isReset && moved.hasDoubts) };
  }

  /** Narrows a removal to what a replacement does not give again. The next backfill moves the new value. */
  #leftOut(present: StoredDocument, target: UpdateOperation): readonly UpdateOperation[] {
    const { path } = target;
    const { fields } = migrated(this.#definition, present, without(path.slice(0, 1)));
    return differencesAt(path, valueAt(present.state, path), resultAt(fields, path) ?? undefined, 0)
      .filter(({ left }) => left === undefined)
      .map((difference) => ({ ...target, path: difference.path }));
  }

  readonly #hadSeen = (stamp: Stamp): boolean => {
    const { replaced = [], arrived } = this.#finding;
    return hadSeen(this.#removal, this.#operation, stamp) || isAmong(replaced, stamp) || isAmong(arrived, stamp);
  };

  readonly #isMissed = (stamp: Stamp): boolean =>
    (isMoved(stamp) && this.#hadSeen(stamp)) || isAmong(this.#finding.arrived, stamp);

  /** The keys of the edited fields to which the function may have added the cleared value. */
  #sumsIn(document: StoredDocument): readonly string[] {
    const { kind, path } = this.#operation;
    // A form's second null finds its first null, which has added nothing to a sum.
    const mayBeRepeated = kind === 'assign' && this.#finding.arrived.length > 0;
    const mayHoldValue = mayBeRepeated ? this.#mayHaveArrived : isEdit;
    return sumsOf(this.#definition, document, path).filter((key) =>
      liveEntries(document.state.root, [key]).some(({ stamp }) => mayHoldValue(stamp)),
    );
  }

  #hadSeenAll({ root }: DocumentState): boolean {
    return liveEntries(root, this.#operation.path).every(({ stamp }) => this.#hadSeen(stamp));
  }

  /** Only the client's last value has left its null. The results of its former values look like edits. */
  readonly #mayHaveArrived = (stamp: Stamp): boolean => {
    const client = this.#removal.writer.earlier?.client;
    if (client === undefined || this.#finding.arrived.length === 0) return false;
    return isOfClient(stamp, client) && this.#hadSeen(stamp);
  };

  /** Undefined if the writer had seen the keypath empty. */
  #cleared(versions: Versions): Cleared | undefined {
    if (this.#isGuessed) return { isCertain: false };
    const { kind, path, observed } = this.#operation;
    const { wasLive, arrived, replaced } = this.#finding;
    const { lastWrite, writer } = this.#removal;
    const hasHistory = versions.status() !== undefined;
    const isSightExact = observed !== undefined || replaced !== undefined;
    if (!isSightExact && lastWrite === 'seen') return undefined;
    let isCertain = true;
    let isVacant = false;
    // No stored state has a value that was moved within its own write.
    for (const state of hasHistory && arrived.length === 0 ? this.#formerStates(versions) : []) {
      const entries = valueAt(state, path) == null ? [] : liveEntries(state.root, path);
      if (isVacant && entries.some(({ stamp }) => this.#hadSeen(stamp))) return { state, isCertain };
      isVacant ||= entries.length === 0;
      const knowledge = isSightExact ? 'unseen' : knowledgeOf(this.#removal, state.lastStamp);
      if (knowledge === 'seen') return undefined;
      if (knowledge === 'unconfirmed') isCertain = false;
      // Only a spoke may know a later state without the transactions that led there.
      else if (spokeOf(writer.origin) === undefined) isCertain = true;
    }
    if (replaced) return { isCertain: true };
    // Only a site with history logs the removal of a missing value.
    return { isCertain: kind === 'remove' && (observed !== undefined || !(hasHistory || wasLive)) };
  }

  /** A sum may have come back to its former value, so only the history tells that another replica has done the work. */
  #isCompleted(versions: Versions): boolean {
    const [removal] = this.#versionsUpToRemoval(versions);
    return removal !== undefined && isCompleted(removal, this.#operation.path, versions);
  }

  /** Newest first. */
  #versionsUpToRemoval(versions: Versions): Iterable<DocumentVersion> {
    const [first] = versions.ofTransaction(this.#removal.transaction) ?? [];
    return first ? versions.ofDocument(this.#removal, first.firstNumber + first.documents) : [];
  }

  /** The states before the removal, newest first. */
  *#formerStates(versions: Versions): Generator<DocumentState> {
    let left: number = migrationLimits.migrateTrials;
    for (const version of this.#versionsUpToRemoval(versions)) {
      const state = version.stateBefore();
      if (state === undefined || left === 0) return;
      left -= 1;
      yield state;
    }
  }
}
