/**
 * Applies a backdated write's removal at the place to which `migrate` has moved the value (D43).
 *
 * The function is called with and without the removed value, and each node in which the results differ gets the result
 * without it, as far as the client had seen that node. If the value is unknown, the values of other fields stand in for
 * it. If that leaves a doubt, the write is refused, so that the user can repeat the edit. A guessed value is never
 * deleted for a written null, because a form also sends null for a field that was always empty.
 */
import { TransactionConflictError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { isDerived, isEdit, isMoved } from '../replica/crdt/backfill.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { type LiveEntry, liveEntries, stampsAt } from '../replica/crdt/live-entries.ts';
import { nodeAt, sameNode } from '../replica/crdt/node.ts';
import { distinctDots, isAmong, isSameDot } from '../replica/crdt/observed.ts';
import { byArrival, type Stamp } from '../replica/crdt/stamp.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { SeenDocument } from '../replica/transaction.ts';
import { isBlank } from '../replica/values/blank.ts';
import { formatKeypath, isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, migrated, without } from './migrate.ts';
import type { Given } from './migrated-clearings.ts';
import {
  type Difference,
  differencesAt,
  memberLike,
  operationsOf,
  sumsOf,
  tooManyRemovals,
} from './migrated-differences.ts';
import { isInMovableMember, isMovable, movableMembersOf, sampleOf } from './moved-fields.ts';
import { memberAt, withMember } from './required.ts';
import { fieldBelow, rootOf } from './values.ts';

/** A value to call the function with, and the key of the field that has it. */
interface StandIn {
  readonly key: string;
  readonly value: Value;
}

/** A moved value that a write may have meant to take. */
interface Doubt {
  readonly source: Path;
  readonly path: Path;
}

export interface MigratedDocument {
  readonly definition: CollectionDefinition;
  /** As the write has found it, and after the write's own backfill. */
  readonly found: StoredDocument;
  readonly before: StoredDocument;
  readonly seen: SeenDocument;
  /**
   * Whether an edit may really be a value that `migrate` moved within its own write, although the null in the old field
   * is gone.
   */
  mayHaveArrived?(stamp: Stamp): boolean;
  /** Whether the write itself says what a node becomes. */
  isNamed(path: Path): boolean;
}

const kindsWithParts = new Set<string | undefined>(['map', 'mapOf', 'setOf', 'counter']);

const stampsIn = ({ state }: StoredDocument, path: Path): readonly Stamp[] =>
  liveEntries(state.root, path).map(({ stamp }) => stamp);

export class MovedRemovals {
  readonly #document: MigratedDocument;
  #clearedFields: Fields = new Map();
  readonly #doubts: Doubt[] = [];
  /** The cleared fields from which the function moves real values, although it leaves a sample. */
  #vacatedKeys: ReadonlySet<string> = new Set();
  /** The last of the moved entries to enter the log, in a list that is empty if there is none. */
  #lastMoved: readonly Stamp[] | undefined;
  /** Set if nothing tells what a removal meant. */
  refusal: TransactionConflictError | undefined;

  constructor(document: MigratedDocument) {
    this.#document = document;
  }

  /** @param cleared see clearingsOf */
  follow(cleared: readonly Given[]): readonly UpdateOperation[] {
    const { definition, found, before } = this.#document;
    const keys = new Set(cleared.flatMap(({ path }) => path.slice(0, 1)));
    this.#vacatedKeys = new Set(
      [...keys].slice(0, migrationLimits.migrateTrials).filter((key) => this.#isVacated(key)),
    );
    const isMigrated = (key: string) => stampsIn(before, [key]).some((stamp) => !isEdit(stamp));
    const migratedKeys = new Set([...keys].filter(isMigrated));
    const candidates = cleared.filter(({ path }) => {
      const [key = ''] = path;
      if (this.#isMovable(key) || isInMovableMember(definition, path)) return true;
      return migratedKeys.has(key) && valueAt(before.state, path) === undefined;
    });
    if (candidates.length === 0) return [];
    const tried = candidates.slice(0, migrationLimits.migrateTrials);
    const mayHaveBackfill =
      stampsIn(before, []).some((stamp) => this.#isBackfilled(stamp)) ||
      tried.some(({ path }) => sumsOf(definition, before, path).length > 0);
    // A value that was moved within its own write has left a blank value in the old field.
    const mayHaveMoved = (path: Path) => mayHaveBackfill || nodeAt(before.state.root, path.slice(0, 1)) !== undefined;
    const mayTake = (path: Path) =>
      valueAt(found.state, path) != null || (mayHaveMoved(path) && !this.hadSeenEmpty(path));
    const missing = candidates.filter(({ path, value }) => value === undefined || mayTake(path));
    // Each trace reads the whole field.
    if (missing.filter(({ path }) => valueAt(before.state, path) == null).length > migrationLimits.migrateTrials) {
      this.refusal = tooManyRemovals();
      return [];
    }
    this.#clearedFields = without(missing.flatMap(({ path }) => (path.length === 1 ? path : [])));
    for (const clearing of tried) this.#doubtEdits(clearing);
    return missing.flatMap((clearing) =>
      this.#differences(clearing).flatMap((difference) => operationsOf(definition, clearing, difference)),
    );
  }

  /**
   * Refuses the write if a value in doubt is left, and the write has not given that value again.
   * @param written with the write, and without its results
   */
  checkOutcome(written: StoredDocument, after: StoredDocument): void {
    const { definition, before } = this.#document;
    const results = new Map<string, Value | undefined>();
    const left = this.#doubts.find(({ path }) => {
      const [key = '', ...below] = path;
      if (!sameNode(nodeAt(before.state.root, path), nodeAt(after.state.root, path))) return false;
      if (!results.has(key)) results.set(key, migrated(definition, written, without([key])).fields.get(key));
      return !equalValues(valueAt(after.state, path), memberAt(results.get(key), below));
    });
    if (left) this.#refuseUnknown(left.source);
  }

  /** Whether `follow` may have missed a value. */
  get hasDoubts(): boolean {
    return this.#doubts.length > 0;
  }

  /** Whether the client is known to have seen no value at a keypath. */
  hadSeenEmpty(path: Path): boolean {
    const { found, seen } = this.#document;
    if (this.#hasOwnWrite(path)) return false;
    const state = seen.state();
    if (state) return valueAt(state, path) == null;
    const field = path.slice(0, 1);
    if (!isBlank(valueAt(found.state, field))) return false;
    // A blank value that the function itself has left keeps a stamp from before the move.
    this.#lastMoved ??= stampsIn(found, []).filter(isMoved).sort(byArrival).slice(-1);
    const isAfterMove = (stamp: Stamp) => this.#lastMoved?.every((moved) => byArrival(moved, stamp) < 0);
    return stampsIn(found, field).some((stamp) => isEdit(stamp) && seen.hasReceived?.(stamp) && isAfterMove(stamp));
  }

  #isMovable(key: string): boolean {
    return isMovable(this.#document.definition, key) || this.#vacatedKeys.has(key);
  }

  /** A known value tells whether the function moves it. Otherwise the log tells whether any document has lost one. */
  #isVacated(key: string): boolean {
    const { definition, found, before, seen } = this.#document;
    if (isMovable(definition, key) || !stampsIn(before, []).some(isDerived)) return false;
    const state = valueAt(found.state, [key]) == null ? seen.state() : found.state;
    const value = state && valueAt(state, [key]);
    if (state === undefined || value == null) return seen.isVacated?.(key) ?? false;
    return this.#effects({ ...found, state }, [key], value).length > 0;
  }

  /**
   * Whether the client has written this keypath before. Its value was moved within that write, so no stored state shows
   * it there.
   */
  #hasOwnWrite(path: Path): boolean {
    const { found, seen } = this.#document;
    return stampsIn(found, path.slice(0, 1)).some(seen.isUnconfirmed);
  }

  /** The defaults of a new document have the dot of its creation. */
  #isBackfilled(stamp: Stamp): boolean {
    const creations = this.#document.before.state.root.map?.presence ?? [];
    return isDerived(stamp) || (stamp.isDefault && !creations.some((creation) => isSameDot(creation, stamp)));
  }

  #refuseUnknown(path: Path): void {
    const message = `a migration has moved ${formatKeypath(path)}, and its former value is unknown: edit it again`;
    this.refusal = new TransactionConflictError(message, { isLasting: true });
  }

  #differences(clearing: Given): readonly Difference[] {
    const { found, before, seen } = this.#document;
    const { path } = clearing;
    const present = valueAt(before.state, path);
    if (path.length > 1 && !isBlank(present)) return [];
    const value = valueAt(found.state, path);
    if (value != null) {
      const differences = this.#traceKnown(found, path, value);
      // A write of an unchanged value causes no results.
      if (differences.length > 0 && equalValues(value, present) && equalValues(value, clearing.value)) return [];
      if (differences.length > 0 || !isBlank(value)) return this.#noting(path, differences);
    }
    const state = seen.state();
    const shown = state && valueAt(state, path);
    if (state && shown != null) {
      const differences = this.#traceKnown({ ...found, state }, path, shown);
      if (differences.length > 0 || !isBlank(shown)) return this.#noting(path, differences);
    }
    if (!this.#hasOwnWrite(path)) return state || this.hadSeenEmpty(path) ? [] : this.#guess(clearing, seen.has);
    // The client had seen no value, or has replaced that already. So only its own values can be left.
    return this.#guess(clearing, state || value != null ? seen.isUnconfirmed : seen.has);
  }

  /** Notes the moved values that a write with this client's sight may miss. */
  #noting(source: Path, differences: readonly Difference[]): readonly Difference[] {
    const { definition, before, seen } = this.#document;
    const kind = fieldBelow(rootOf(definition), source)?.kind;
    if (differences.length === 0 || !kindsWithParts.has(kind) || this.hadSeenEmpty(source)) return differences;
    // A value that was made of several parts has the stamp of the last part alone.
    const isJoined = (path: Path) => path.length === 1 || nodeAt(before.state.root, path)?.counter !== undefined;
    for (const difference of differences)
      this.#doubt(source, difference.path, ({ path, stamp }) => isMoved(stamp) && !seen.has(stamp) && isJoined(path));
    // The results of the client's former writes look like its edits of the new field.
    const keys = source.length === 1 && this.#hasOwnWrite(source) ? differences.map(({ path }) => path[0] ?? '') : [];
    for (const key of new Set(keys)) this.#doubt(source, [key], ({ stamp }) => seen.isUnconfirmed(stamp));
    return differences;
  }

  #doubt(source: Path, target: Path, isInDoubt: (entry: LiveEntry) => boolean): void {
    const { state } = this.#document.before;
    for (const { path } of liveEntries(state.root, target).filter(isInDoubt)) {
      const value = valueAt(state, path);
      if (value != null && !isValueObject(value)) this.#doubts.push({ source, path });
    }
  }

  /** Notes the edits of new fields that may hold a cleared value which no state shows. */
  #doubtEdits({ path, value: given, isImplied }: Given): void {
    const { definition, found, before, seen, isNamed } = this.#document;
    if (isImplied || !isBlank(valueAt(found.state, path))) return;
    // A member that was moved within its own write has left nothing in its map.
    for (const { key, value } of isInMovableMember(definition, path) ? this.#standIns(path, given) : [])
      for (const target of this.#effects(before, path, value, without([key])))
        if (!isNamed(target.path))
          this.#doubt(path, target.path, ({ stamp }) => isEdit(stamp) && seen.isUnconfirmed(stamp));
    const sums = sumsOf(definition, before, path).filter((key) => !isNamed([key]));
    if (sums.length === 0 || seen.state() || this.hadSeenEmpty(path)) return;
    if (sums.some((key) => stampsIn(before, [key]).some(isEdit))) this.#refuseUnknown(path);
  }

  /** A known value also leaves a sum, whatever its stamp, if nothing else has changed that sum. */
  #traceKnown(document: StoredDocument, source: Path, value: Value): readonly Difference[] {
    const { definition, before, isNamed } = this.#document;
    const sums = sumsOf(definition, document, source);
    return this.#effects(document, source, value).flatMap((difference) => {
      const { path, moved, left } = difference;
      if (!sums.includes(path[0] ?? '') || isNamed(path)) return this.#movedPartsOf(source, difference);
      const present = valueAt(before.state, path);
      if (equalValues(present, moved)) return [difference];
      if (present != null && !equalValues(present, left)) this.#refuseUnknown(source);
      return [];
    });
  }

  #trace(document: StoredDocument, path: Path, value: Value, hidden: Fields): readonly Difference[] {
    return this.#effects(document, path, value, hidden).flatMap((difference) => this.#movedPartsOf(path, difference));
  }

  /** The nodes to which a value moves. None if the function leaves the value in its place. */
  #effects(document: StoredDocument, path: Path, value: Value, hidden: Fields = new Map()): readonly Difference[] {
    const { definition } = this.#document;
    const [key = '', ...below] = path;
    const stored = hidden.has(key) ? undefined : valueAt(document.state, [key]);
    const run = (member: Value | undefined, cleared: Fields = new Map()): Fields => {
      const given = new Map([...hidden, ...cleared, [key, withMember(stored, below, member)]]);
      return new Map([...given, ...migrated(definition, document, given).fields]);
    };
    const moved = run(value);
    const rest = memberAt(moved.get(key), below);
    if (isBlank(value) ? rest != null : !isBlank(rest)) return [];
    const lacking = run(undefined);
    // A result may come from several of the cleared fields.
    const left = run(undefined, this.#clearedFields);
    const leftAt = (name: string) => (left.has(name) ? left.get(name) : valueAt(document.state, [name]));
    return [...moved]
      .filter(([name, result]) => !equalValues(result, lacking.get(name)))
      .flatMap(([name, result]) => differencesAt([name], result ?? undefined, leftAt(name) ?? undefined, path.length));
  }

  /** A map can have moved members beside edited members. */
  #movedPartsOf(source: Path, difference: Difference): readonly Difference[] {
    const { path, moved, left } = difference;
    if (this.#isMovedFrom(source, path)) return [difference];
    if (!isValueObject(moved) || left !== undefined) return [];
    return Object.entries(moved).flatMap(([key, member]) =>
      this.#movedPartsOf(source, { path: [...path, key], moved: member, left }),
    );
  }

  /** Whether a node has a value, and nothing that the client knows as an edit of that node. */
  #isMovedFrom(source: Path, path: Path): boolean {
    const { found, before, seen, isNamed, mayHaveArrived } = this.#document;
    if (isNamed(path) || valueAt(before.state, path) == null) return false;
    const node = nodeAt(found.state.root, source.slice(0, 1));
    const nulls = (node?.registers ?? []).map(({ stamp }) => stamp);
    const own = this.#isMovable(source[0] ?? '') ? stampsAt(node).filter(seen.isUnconfirmed) : [];
    const movers = distinctDots([...nulls, ...own]);
    const hasArrived = (stamp: Stamp) => isAmong(movers, stamp) || mayHaveArrived?.(stamp);
    return stampsIn(before, path).every((stamp) => !isEdit(stamp) || hasArrived(stamp) || !seen.has(stamp));
  }

  /** The former value is gone, so each migrated value stands in for it. Only a plain move gives that value again. */
  #guess({ path, value: given }: Given, wasShown: SeenDocument['has']): readonly Difference[] {
    const { definition, before } = this.#document;
    const old = Object.keys(definition.fields).filter((key) => key !== path[0] && isMovable(definition, key));
    const isSeen = (difference: Difference) => stampsIn(before, difference.path).some(wasShown);
    const isStored = (difference: Difference) => equalValues(difference.moved, valueAt(before.state, difference.path));
    const isRemoval = given === undefined;
    const standIns = [...this.#standIns(path, given)];
    const targets = new Map<string, Path>();
    for (const { key, value } of standIns) {
      const hidden = without([key, ...path.slice(0, 1)]);
      const differences = this.#noting(path, this.#trace(before, path, value, hidden));
      if (!differences.some(isSeen)) continue;
      // The key of a member tells its place, whatever its value was.
      if (path.length > 1 && isRemoval && differences.every((one) => one.path.length > 1)) return differences;
      const isOtherInput = (other: string) =>
        this.#trace(before, [other], value, hidden).some((difference) => difference.path[0] === key);
      if (isRemoval && differences.every(isStored) && !old.some(isOtherInput)) return differences;
      for (const difference of differences) targets.set(formatKeypath(difference.path), difference.path);
    }
    const inDoubt = targets.size > 0 ? [...targets.values()] : this.#untraceable(path, old, standIns);
    if (given == null && inDoubt.length > 0) this.#refuseUnknown(path);
    for (const target of inDoubt)
      this.#doubt(path, target, ({ stamp }) => wasShown(stamp) && (isEdit(stamp) || this.#isBackfilled(stamp)));
    return [];
  }

  /** The seen values without another source, if the function reads an old field but takes none of its stand-ins. */
  #untraceable(path: Path, otherOldKeys: readonly string[], standIns: readonly StandIn[]): readonly Path[] {
    const { definition, before, seen, isNamed } = this.#document;
    const [own = '', ...below] = path;
    if (!this.#isMovable(own)) return [];
    const isSeenMove = (stamp: Stamp) => isMoved(stamp) && seen.has(stamp);
    const moved = Object.keys(definition.fields).filter(
      (key) =>
        !isNamed([key]) &&
        !equalValues(valueAt(before.state, [key]), emptyObject()) &&
        stampsIn(before, [key]).some(isSeenMove),
    );
    const isOrphan = (key: string) =>
      migrated(definition, before, without([key])).read.has(own) &&
      !otherOldKeys.some((other) => this.#resultsOf(other, valueAt(before.state, [key]) ?? null, key).includes(key));
    const orphans = moved.slice(0, migrationLimits.migrateTrials).filter(isOrphan);
    const isTaken = ({ key, value }: StandIn) =>
      this.#resultsOf(own, withMember(undefined, below, value), key).length > 0;
    return orphans.length === 0 || standIns.some(isTaken) ? [] : orphans.map((key) => [key]);
  }

  /** The keys of the fields that follow from a value of an old field, while another field is hidden. */
  #resultsOf(source: string, value: Value, hidden: string): readonly string[] {
    const { definition, before } = this.#document;
    const empty = without([hidden, source]);
    const lacking = migrated(definition, before, empty).fields;
    const { fields } = migrated(definition, before, new Map([...empty, [source, value]]));
    return [...fields].flatMap(([key, result]) =>
      result === null || equalValues(result, lacking.get(key)) ? [] : key,
    );
  }

  /** The migrated values at the depth of a keypath. A map gives one member, and a replacement adds a sample. */
  *#standIns(path: Path, given: Value | undefined): Generator<StandIn> {
    const { definition, before } = this.#document;
    const [own = ''] = path;
    const oldMember = movableMembersOf(definition).find((member) => isWithin(path, member));
    const below = path.slice(oldMember?.length ?? 1);
    const keys = oldMember || this.#isMovable(own) ? Object.keys(definition.fields) : [own];
    for (const key of keys.slice(0, migrationLimits.migrateTrials)) {
      const value = below.reduce(memberLike, valueAt(before.state, [key]));
      if (value == null) continue;
      yield { key, value };
      // The function may have converted the value too.
      if (typeof value === 'number') yield { key, value: String(value) };
    }
    if (given != null)
      yield { key: own, value: isBlank(given) ? sampleOf(fieldBelow(rootOf(definition), path)) : given };
  }
}
