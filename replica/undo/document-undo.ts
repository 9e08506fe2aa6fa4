/**
 * Decides what an undo writes to one document. The aim is the state that would exist if the undone transaction, the
 * mistake, had never happened (H24).
 *
 * A node gets its former content unless somebody who had seen the mistake has written it since, and so may rely on it.
 * An increment is undone by the opposite increment, so later ones stay. The history tells of logged writes. Staged and
 * journaled writes show as a difference from the logged document.
 */

import { millisecondsOf } from '../crdt/clock.ts';
import { listedConflicts, stampsInNode } from '../crdt/document.ts';
import { impliedMapAt, nodeToStore } from '../crdt/implied-sets.ts';
import { isLive, nodeAt, sameNode } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { isRestored } from '../crdt/originals.ts';
import { shownValue } from '../crdt/shown.ts';
import { hasSiblings, isRemnant, mayHaveConflicts } from '../crdt/unsettled.ts';
import { DraftWriter } from '../crdt/writers.ts';
import { DocumentDraft } from '../crdt/writes.ts';
import type { Write } from '../crdt/written-paths.ts';
import type { Steps } from '../environment/turns.ts';
import { asStored, type StoredDocument, storedRoot } from '../query/stored-document.ts';
import { formatKeypath, isWithin, type Path } from '../values/keypath.ts';
import { equalValues } from '../values/value.ts';
import type { ServerWrites } from '../versions.ts';
import { type DocumentVersion, emptyUndoKey } from '../versions.ts';
import { LaterWrites, Overwrites, reaches, wholeDocument } from './later-writes.ts';
import type { Lineages } from './lineage.ts';
import { type Merge, MergedUndo } from './merged-undo.ts';
import { backfilledFields, derivedPaths } from './migrations.ts';
import { MissedRemovals } from './missed-removals.ts';
import type { ReorderedVersion } from './reordered-removal.ts';
import {
  type Change,
  countedBetween,
  formerPresence,
  isUnreset,
  type MaybeNode,
  mapPresence,
  replacement,
  typeOf,
  withdrawal,
} from './restoration.ts';
import { type RivalCreation, rivalCreation } from './rival-creation.ts';
import type { Nodes } from './rivals.ts';

export type SkipReason =
  | 'WRITTEN_SINCE'
  | 'REMOVED_SINCE'
  | 'REFERRED_TO'
  | 'TARGET_MISSING'
  | 'EXPIRED'
  | 'REQUIRED'
  | 'CONFLICT'
  | 'UNCERTAIN';

/**
 * An operation that drops nothing, by which the history records the undo of a write that changed no value. That write
 * would otherwise keep blocking other undos.
 */
const emptyChange: Change = {
  path: [emptyUndoKey],
  wanted: undefined,
  intents: [{ observed: [], kind: 'remove', path: [emptyUndoKey], floors: [] }],
};

const valueIn = (node: MaybeNode) => node && shownValue(node);
/** H35. A completion leaves the increments that its removal had not seen as a restored base. */
const isOnlyCounted = (after: MaybeNode, present: MaybeNode): boolean =>
  (present?.counter?.bases ?? []).every(
    ({ stamp, value }) => isRestored(stamp) && value === after?.counter?.bases[0]?.value,
  );
/** A remnant is between a missing document and a whole document. */
const rankOf = (document: StoredDocument | undefined): number => (document ? (isRemnant(document.state) ? 1 : 2) : 0);

export class DocumentUndo {
  readonly version: ReorderedVersion;
  readonly before: StoredDocument | undefined;
  readonly after: StoredDocument | undefined;
  readonly present: StoredDocument | undefined;
  /** What the undo does to the document: `created` brings it back. */
  readonly kind: DocumentVersion['kind'];
  /** The document with all changes, if they merge with later writes. Otherwise they lead to the values of `before`. */
  merged: StoredDocument | undefined;
  changes: Change[] = [];
  skipped: { readonly path: Path; readonly reason: SkipReason }[] = [];
  #later: LaterWrites | undefined;
  /** Where only the later versions can tell what was written since. */
  readonly #doubts: Write[] = [];
  readonly #overwrites = new Overwrites();
  readonly #rival: RivalCreation | undefined;
  #merges: MergedUndo;
  #missedRemovals: MissedRemovals | undefined;
  #hasMerged = false;
  #backfilled: ReadonlySet<string | undefined> | undefined;
  readonly #server: ServerWrites;

  constructor(version: ReorderedVersion, present: StoredDocument | undefined, server: ServerWrites) {
    this.#server = server;
    this.version = version;
    this.before = version.before();
    this.after = version.after();
    this.present = present;
    this.#merges = new MergedUndo(storedRoot(present));
    const isCreation = version.kind === 'created' && version.undoes === undefined && rankOf(this.after) === 2;
    this.#rival = isCreation ? rivalCreation(storedRoot(this.after), storedRoot(present), server) : undefined;
    const rise = rankOf(this.before) - rankOf(this.after);
    this.kind = rise > 0 ? 'created' : rise < 0 && !this.#rival ? 'removed' : 'updated';
  }

  /** @param isAlone whether the transaction is the only member of its lineage */
  *plan(lineages: Lineages, isAlone: boolean): Steps<void> {
    this.#missedRemovals = new MissedRemovals(this.version, lineages.versions);
    yield* this.#plan(lineages, isAlone);
    if (this.#isEmpty) return;
    // Where it is unknown what a concurrent writer had seen, the undo reports the field instead of guessing.
    const listed = new Set(this.skipped.map(({ path }) => formatKeypath(path)));
    for (const path of [...this.#merges.uncertain, ...this.#missedRemovals.uncertain])
      if (!listed.has(formatKeypath(path))) this.#leave(path, 'UNCERTAIN');
  }

  *#plan(lineages: Lineages, isAlone: boolean): Steps<void> {
    // The entries of a document mostly show what was written since, and a busy document has many versions.
    const isUpdate = this.kind === 'updated';
    if (isUpdate) {
      this.#decide();
      if (this.version.isIdle || (this.#isEmpty && !this.#hasMerged)) {
        const [undo] = lineages.versions.undosOf(this.version.transaction);
        if (undo === undefined) this.changes.push(emptyChange);
        return;
      }
    }
    if (!isAlone && (yield* this.#isWhollyUndone(lineages))) return;
    for (const path of yield* this.#overwrites.inDoubt(this.version, lineages, this.#server))
      this.#doubts.push({ kind: 'assign', path });
    if (isUpdate && isAlone && this.#doubts.length === 0) return;
    const asked = isUpdate ? this.#doubts : wholeDocument;
    const mayPass = isAlone && !this.#hasNewRival();
    this.#later = yield* LaterWrites.since(this.version, lineages, this.#server, mayPass ? asked : undefined);
    const migrated = this.#server.migrated(this.before);
    this.#merges = new MergedUndo(storedRoot(this.present), this.#later, storedRoot(this.before), migrated);
    this.#decide();
    if (!this.#hasMerged) return;
    if (isAlone && this.#isEmpty) this.changes.push(emptyChange);
    if (isUpdate) this.merged = this.#withChanges();
  }

  get #isEmpty(): boolean {
    return this.changes.length + this.skipped.length === 0;
  }

  #withChanges(): StoredDocument | undefined {
    // No restored entry gets a later time than its writer's.
    const time = Number.MAX_SAFE_INTEGER;
    const writer = new DraftWriter('', 0, time, { time, client: undefined });
    const draft = new DocumentDraft(this.present && asStored(this.present).state, writer);
    for (const { intents } of this.changes) for (const intent of intents) draft.redo(intent);
    return this.version.documentOf(draft.state);
  }

  /**
   * Whether a conflict may come from a later write to the keypaths in doubt, which an earlier undo had not seen. No
   * versions may be skipped then.
   */
  #hasNewRival(): boolean {
    const after = storedRoot(this.after);
    const present = this.present && asStored(this.present).state;
    if (present === undefined || !mayHaveConflicts(present)) return false;
    if (this.kind !== 'updated' || after?.map?.presence.length !== present.root.map?.presence.length) return true;
    return [...new Set(this.#doubts.flatMap(({ path }) => path.slice(0, 1)))].some((key) => {
      const [was, field] = [after?.map?.get(key), present.root.map?.get(key)];
      if (field === undefined || !hasSiblings(field)) return false;
      const known = distinctDots(was ? stampsInNode(was) : []);
      return stampsInNode(field).some((stamp) => !isRestored(stamp) && !isAmong(known, stamp));
    });
  }

  *#isWhollyUndone(lineages: Lineages): Steps<boolean> {
    const undo = yield* lineages.onlyUndoOf(this.version);
    const written = [...this.changes, ...this.skipped].map(({ path }): Write => ({ kind: 'increment', path }));
    if (undo === undefined || (this.kind === 'updated' && this.present && !reaches(undo, written))) return false;
    [this.changes, this.skipped] = [[], []];
    return true;
  }

  /** Whether the transaction wrote a field only to migrate it. */
  isBackfilled([key]: Path): boolean {
    this.#backfilled ??= backfilledFields(this.version, this.#server);
    return this.#backfilled.has(key);
  }

  /** Gives up the changes that concern a keypath. */
  skip(path: Path, reason: SkipReason): void {
    const concerns = (change: Change) => isWithin(change.path, path) || isWithin(path, change.path);
    const first = this.changes.find(concerns);
    if (first === undefined) return;
    this.skipped.push({ path: path.slice(0, first.path.length), reason });
    this.changes = this.changes.filter((change) => !concerns(change));
  }

  #decide(): void {
    this.#missedRemovals?.uncertain.clear();
    [this.changes, this.skipped] = [[], []];
    const before = storedRoot(this.before);
    const after = storedRoot(this.after);
    const present = storedRoot(this.present);
    if ((this.kind !== 'updated' || present === undefined) && this.#later?.isUndone([])) return;
    if (this.#rival) {
      this.#merge([], { before, after, present }, { kind: 'changes', changes: this.#rival.changes });
      for (const key of this.#rival.keys) this.#revert([key], undefined, after?.map?.get(key), present?.map?.get(key));
    } else if (this.kind === 'updated') {
      if (present) this.#revertMembers([], before, after, present);
      else this.#leave([], 'REMOVED_SINCE');
      if (present && !sameNode(after, present)) this.#revertDerived({ before, after, present });
    } else if (this.kind === 'created') {
      if (this.#isBackFromHub()) return;
      if (this.#later?.isRemoved || rankOf(this.present) === 2) this.#leave([]);
      else this.#fill([], before, after, present);
    } else if (present) {
      if (this.#later?.isEdited || !sameNode(present, this.#later?.logged)) this.#leave([]);
      else this.#replace([], before);
    }
    this.#noteLostConflicts();
  }

  /** A refresh does not say that it brings an undo, but only an undo creates a document of old values (H24). */
  #isBackFromHub(): boolean {
    const { present, version } = this;
    if (!this.#later?.hasRefreshes || present === undefined || isRemnant(present.state)) return false;
    return stampsInNode(present.state.root).some(
      ({ isEarlier, time }) => isEarlier && millisecondsOf(time) <= version.time,
    );
  }

  #revertMembers(path: Path, before: MaybeNode, after: MaybeNode, present: MaybeNode): void {
    for (const key of new Set([...(before?.map?.keys() ?? []), ...(after?.map?.keys() ?? [])]))
      this.#revert([...path, key], before?.map?.get(key), after?.map?.get(key), present?.map?.get(key));
  }

  #revert(path: Path, before: MaybeNode, after: MaybeNode, present: MaybeNode): void {
    if (sameNode(before, after) || !(isLive(before) || isLive(after))) return;
    if (this.#revertImplied(path, before, after, present)) return;
    const nodes = { before, after, present };
    if (this.#merge(path, nodes, this.#merges.inConflict(path, nodes))) return;
    const isMap = typeOf(after) === 'MAP' && typeOf(present) === 'MAP';
    if (isMap && typeOf(before) === 'MAP' && before?.registers.length === after?.registers.length) {
      const { length } = this.changes;
      this.#revertMembers(path, before, after, present);
      const first = this.changes[length];
      if (first)
        this.changes[length] = {
          ...first,
          intents: [...formerPresence(path, before, after, present), ...first.intents],
        };
      return;
    }
    if (typeOf(before) === 'MAP' && !isLive(after) && this.#isDivided(path, present)) {
      this.#revertMembers(path, before, after, present);
      return;
    }
    if (this.#later?.isUndone(path)) return;
    const counted = countedBetween(before, after);
    const by = counted ? -counted : undefined;
    // The opposite of a fraction may miss the former value by a rounding error.
    const isExact = Number.isInteger(by) && typeOf(before) === 'COUNTER' && Number.isInteger(valueIn(before));
    if (!isExact && this.#isIntact(path, after, present)) this.#revertIntact(path, nodes, by);
    else if (by !== undefined && (isUnreset(before, after, present) || this.#stillCounts(path, after, present)))
      this.changes.push({
        path,
        wanted: undefined,
        by,
        intents: [{ kind: 'increment', path, by }, ...formerPresence(path, before, after, present)],
      });
    // Others have added to a map that the transaction made, such as a set.
    else if (isMap && (valueIn(before) ?? null) === null) this.#revertMembers(path, undefined, after, present);
    else this.#revertWritten(path, nodes);
  }

  #revertIntact(path: Path, nodes: Nodes, by: number | undefined): void {
    const node = isLive(nodes.before) || by !== undefined ? undefined : this.#missedRemovals?.takenAt(path);
    if (isLive(node)) this.#merge(path, nodes, { kind: 'replace', node });
    else this.#replace(path, nodes.before, by);
  }

  /** What a migration has computed from the transaction's values goes with them. */
  #revertDerived(roots: Nodes): void {
    const migrated = { before: this.#server.migrated(this.before), after: this.#server.migrated(this.after) };
    if (migrated.before === roots.before && migrated.after === roots.after) return;
    for (const path of derivedPaths(roots, migrated)) {
      const after = nodeAt(roots.after, path);
      const present = nodeAt(roots.present, path);
      if (!sameNode(after, present) && !this.#later?.isUndone(path))
        this.#revertWritten(path, { before: after, after, present });
    }
  }

  /** Only the later versions tell whether the undo must yield to what was written since. */
  #revertWritten(path: Path, nodes: Nodes): void {
    if (this.#server.isStamp(path) || this.isBackfilled(path)) return;
    if (!this.#later) this.#overwrites.add(path);
    const merge = this.#overwrites.isCertain(path) ? undefined : this.#merges.overWrites(path, nodes);
    if (!this.#merge(path, nodes, merge)) this.#leave(path);
  }

  /** @returns false if there is no merge */
  #merge(path: Path, { before, present }: Nodes, merge: Merge | undefined): boolean {
    if (merge === undefined) return false;
    this.#hasMerged = true;
    this.#doubts.push({ kind: 'assign', path });
    if (merge.kind === 'replace') this.#replace(path, merge.node);
    else this.changes.push(...merge.changes.filter(({ intents }) => intents.length > 0));
    if (merge.kind === 'members') this.#revertMembers(path, before, undefined, present);
    return true;
  }

  /**
   * An implied map or set is there even while it stores nothing, so it comes back member by member.
   * @returns false if the keypath has no such map
   */
  #revertImplied(path: Path, before: MaybeNode, after: MaybeNode, present: MaybeNode): boolean {
    const states = [this.before?.state, this.after?.state, this.present?.state];
    const field = states.map((state) => impliedMapAt(state, path)).find((found) => found !== undefined);
    if (field === undefined) return false;
    const shown = states.map((state) => nodeAt(state?.root, path));
    if (shown.some((node) => typeOf(node) !== 'MAP')) return false;
    const whole: Write = { kind: 'assign', path };
    if (reaches(this.version, [whole]) && !this.#later?.isUndone(path) && this.#isIntact(path, after, present)) {
      // The field follows its default again. Only the history shows the later discard of a missing member.
      this.#doubts.push(whole);
      this.#replace(path, before);
    } else if (field.members.length > 0) this.#revertMembers(path, before, after, present);
    else if (field.isSet || isLive(present)) this.#revertMembers(path, shown[0], shown[1], shown[2]);
    else return false;
    return true;
  }

  /** A removed map comes back member by member if others have only removed some of its members since. */
  #isDivided(path: Path, present: MaybeNode): boolean {
    const later = this.#later;
    if (later === undefined || later.isReplaced(path)) return false;
    return later.isUndone(path) ? !present?.map?.hasPresence : !isLive(present) && later.isWritten(path);
  }

  #isIntact(path: Path, after: MaybeNode, present: MaybeNode): boolean {
    if (!equalValues(valueIn(after), valueIn(present))) return false;
    const stored = this.#storedAt(path);
    if (this.#later) return !this.#later.isWritten(path) && sameNode(stored, nodeAt(this.#later.logged, path));
    // The later removal of a value that the transaction had taken, such as a former map's member, changes no entry.
    const mayHideRemoval = !isLive(after) || typeOf(nodeAt(storedRoot(this.before), path)) === 'MAP';
    if (mayHideRemoval || !sameNode(after, stored)) this.#doubts.push({ kind: 'assign', path });
    return true;
  }

  #storedAt(path: Path): MaybeNode {
    return nodeAt(storedRoot(this.present), path);
  }

  /** Whether the transaction's increments still count, or a reset has taken them away already. */
  #stillCounts(path: Path, after: MaybeNode, present: MaybeNode): boolean {
    const known = this.#later ? nodeAt(this.#later.logged, path) : after;
    const counts = typeOf(known) === 'COUNTER' && countedBetween(known, present) !== undefined;
    if (!counts) this.#doubts.push({ kind: 'increment', path });
    return counts && !this.#later?.isReplaced(path);
  }

  /** Brings a removed document back around the writes that were concurrent with its removal. */
  #fill(path: Path, before: MaybeNode, after: MaybeNode, present: MaybeNode): void {
    const type = typeOf(before);
    if (type === undefined) return;
    if (!isLive(present)) this.#replace(path, before);
    else if (type === 'MAP' && typeOf(present) === 'MAP') {
      if (before?.map?.hasPresence)
        this.changes.push({ path, wanted: undefined, intents: [mapPresence(path, before)] });
      for (const [key, child] of before?.map ?? [])
        this.#fill([...path, key], child, after?.map?.get(key), present?.map?.get(key));
    } else if (type === 'COUNTER' && typeOf(present) === 'COUNTER' && isOnlyCounted(after, present)) {
      const by = Number(valueIn(before)) - (typeOf(after) === 'COUNTER' ? Number(valueIn(after)) : 0);
      this.changes.push({
        path,
        wanted: undefined,
        by,
        intents: [{ kind: 'makeCounter', path, base: by + (present?.counter?.bases[0]?.value ?? 0), isDefault: false }],
      });
    } else if (!equalValues(valueIn(before), valueIn(present))) this.#revertWritten(path, { before, after, present });
  }

  #replace(path: Path, former: MaybeNode, by?: number): void {
    const present = this.#storedAt(path);
    const wanted = nodeToStore(this.present?.state, path, former);
    const withdrawn = withdrawal(path, present, wanted);
    if (withdrawn) this.changes.push({ path, wanted: undefined, intents: [withdrawn] });
    else this.changes.push({ path, wanted, by, intents: replacement(path, present, wanted) });
  }

  #leave(path: Path, reason: SkipReason = 'WRITTEN_SINCE'): void {
    if (!this.#server.isStamp(path)) this.skipped.push({ path, reason });
  }

  /** One transaction cannot write siblings, so only the value that was shown comes back. */
  #noteLostConflicts(): void {
    if (this.before === undefined || !mayHaveConflicts(this.before.state)) return;
    for (const { path } of listedConflicts(this.before.state))
      if (this.changes.some((change) => change.wanted && isWithin(path, change.path))) this.#leave(path, 'CONFLICT');
  }
}
