/** D43. Finds the moved values that a logged removal has missed. docs/internals/migrations.md */
import { migrationLimits } from '../common/limits/migrations.ts';
import { isMoved } from '../replica/crdt/backfill.ts';
import type { WireOperation } from '../replica/crdt/delta.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { DocumentState } from '../replica/crdt/document-node.ts';
import { liveEntries } from '../replica/crdt/live-entries.ts';
import { isAmong } from '../replica/crdt/observed.ts';
import type { Stamp } from '../replica/crdt/stamp.ts';
import { withoutFields } from '../replica/crdt/without-fields.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { knowledgeOf, type LateRemoval } from '../replica/migration/late-removals.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, isWithin, overlaps, type Path } from '../replica/values/keypath.ts';
import type { Versions } from '../replica/versions.ts';
import type { CollectionDefinition } from './definitions.ts';
import { isOld, migrated, without } from './migrate.ts';
import { differencesAt } from './migrated-differences.ts';
import { renamedDiscards, resultAt } from './migrated-inputs.ts';
import { MovedRemovals } from './migrated-removals.ts';
import { fieldBelow, rootOf } from './values.ts';

export interface MissedMove {
  /** The nodes that the removal should have taken. */
  readonly paths: readonly Path[];
  /** Whether a value stays that the writer may have meant. */
  readonly isInDoubt: boolean;
}

/** What the writer had at a keypath that it cleared. */
interface Cleared {
  readonly state?: DocumentState;
  /** False if the writer may have seen the keypath empty. */
  readonly isCertain: boolean;
}

const nothing: MissedMove = { paths: [], isInDoubt: false };

/** Serves one operation of a late removal. */
export class MissedMoves {
  readonly #definition: CollectionDefinition;
  readonly #removal: LateRemoval;
  readonly #operation: WireOperation;

  constructor(definition: CollectionDefinition, removal: LateRemoval, operation: WireOperation) {
    this.#definition = definition;
    this.#removal = removal;
    this.#operation = operation;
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
    const isMissed = (stamp: Stamp) => isMoved(stamp) && this.#hadSeen(stamp);
    // D38. A moved number has the stamp of its last count alone.
    const isReset = fieldBelow(rootOf(definition), path)?.kind === 'counter';
    if (!stampsAt([]).some(isReset ? isMoved : isMissed)) return nothing;
    const isDiscard =
      !isOld(definition, path[0] ?? '') && fieldBelow(rootOf(definition), path.slice(0, -1))?.kind === 'setOf';
    const cleared: Cleared | undefined = isDiscard ? { isCertain: true } : this.#cleared(versions);
    if (cleared === undefined) return nothing;

    const seen = { has: this.#hadSeen, isUnconfirmed: () => false, state: () => cleared.state };
    const moved = new MovedRemovals({ definition, found, before: found, seen, isNamed });
    const followed = isDiscard ? renamedDiscards(definition, found, [path]) : moved.follow([{ path }]);
    const due = followed
      .flatMap((target) => (replacement.length > 0 ? this.#leftOut(present, target) : target))
      .filter((target) => !isNamed(target.path) && stampsAt(target.path).some(isMissed));
    const isRequired = (target: Path) => definition.required?.some((required) => isWithin(required, target));
    const rewritten = new Set(followed.flatMap((target) => (target.kind === 'set' ? formatKeypath(target.path) : [])));
    const paths = due
      .filter(({ kind }) => cleared.isCertain && isIntact && kind === 'remove')
      .map((target) => target.path)
      .filter(
        (target) => stampsAt(target).every(isMissed) && !isRequired(target) && !rewritten.has(formatKeypath(target)),
      );
    return {
      paths,
      isInDoubt: paths.length < due.length || moved.refusal !== undefined || (isReset && moved.hasDoubts),
    };
  }

  /** Narrows a removal to what a replacement does not give again. The next backfill moves the new value (D46). */
  #leftOut(present: StoredDocument, target: UpdateOperation): readonly UpdateOperation[] {
    const { path } = target;
    const { fields } = migrated(this.#definition, present, without(path.slice(0, 1)));
    return differencesAt(path, valueAt(present.state, path), resultAt(fields, path) ?? undefined, 0)
      .filter(({ left }) => left === undefined)
      .map((difference) => ({ ...target, path: difference.path }));
  }

  readonly #hadSeen = (stamp: Stamp): boolean => {
    const { observed } = this.#operation;
    return observed ? isAmong(observed, stamp) : this.#removal.writer.covers(stamp);
  };

  /** Undefined if the writer had seen the keypath empty. */
  #cleared(versions: Versions): Cleared | undefined {
    const { kind, path, observed } = this.#operation;
    const hasHistory = versions.status() !== undefined;
    const { lastWrite } = this.#removal;
    if (!observed && lastWrite === 'seen') return undefined;
    let isCertain = true;
    for (const state of hasHistory ? this.#formerStates(versions) : []) {
      const entries = liveEntries(state.root, path);
      if (entries.some(({ stamp }) => this.#hadSeen(stamp))) return { state, isCertain };
      const knowledge = observed ? 'unseen' : knowledgeOf(this.#removal, state.lastStamp);
      if (knowledge === 'seen') return undefined;
      if (knowledge === 'unconfirmed') isCertain = false;
    }
    // H37. Only a site with history logs the removal of a missing value.
    return { isCertain: kind === 'remove' && (observed !== undefined || !hasHistory) };
  }

  /** The states before the removal, newest first. */
  *#formerStates(versions: Versions): Generator<DocumentState> {
    const [first] = versions.ofTransaction(this.#removal.transaction) ?? [];
    if (first === undefined) return;
    let left: number = migrationLimits.migrateTrials;
    for (const version of versions.ofDocument(this.#removal, first.firstNumber + first.documents)) {
      const state = version.stateBefore();
      if (state === undefined || left === 0) return;
      left -= 1;
      yield state;
    }
  }
}
