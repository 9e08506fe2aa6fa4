/** D42. Takes an earlier write's removal to where `migrate` has moved the value. docs/internals/migrations.md */
import { TransactionConflictError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { isEdit, isMoved } from '../replica/crdt/backfill.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { liveEntries } from '../replica/crdt/live-entries.ts';
import { nodeAt } from '../replica/crdt/node.ts';
import { distinctDots, isAmong } from '../replica/crdt/observed.ts';
import type { Stamp } from '../replica/crdt/stamp.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { SeenDocument } from '../replica/transaction.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, isOld, migrated, without } from './migrate.ts';
import { withMember } from './migrated-conflicts.ts';
import { memberAt } from './required.ts';

/** What the function makes of a node with the removed value, and without that value. */
interface Difference {
  readonly path: Path;
  readonly moved: Value | undefined;
  readonly left: Value | undefined;
}

export interface MigratedDocument {
  readonly definition: CollectionDefinition;
  /** As the write has found it, and after the write's own backfill. */
  readonly found: StoredDocument;
  readonly before: StoredDocument;
  readonly seen: SeenDocument;
  /** Whether the write itself says what a node becomes. */
  isNamed(path: Path): boolean;
}

const stampsIn = ({ state }: StoredDocument, path: Path): readonly Stamp[] =>
  liveEntries(state.root, path).map(({ stamp }) => stamp);

export class MovedRemovals {
  readonly #document: MigratedDocument;
  #clearedFields: Fields = new Map();
  /** Set if nothing tells what a removal meant. */
  refusal: TransactionConflictError | undefined;

  constructor(document: MigratedDocument) {
    this.#document = document;
  }

  /** @param cleared the keypaths that the write removes, or sets to null */
  follow(cleared: readonly { readonly path: Path; readonly value?: Value }[]): readonly UpdateOperation[] {
    const { definition, before } = this.#document;
    const keys = new Set(cleared.flatMap(({ path }) => path.slice(0, 1)));
    const isMigrated = (key: string) => stampsIn(before, [key]).some((stamp) => !isEdit(stamp));
    const migratedKeys = new Set([...keys].filter(isMigrated));
    const missing = cleared.filter(({ path }) => {
      const [key = ''] = path;
      return isOld(definition, key) || (migratedKeys.has(key) && valueAt(before.state, path) === undefined);
    });
    // Each trace reads the whole field.
    if (missing.filter(({ path }) => valueAt(before.state, path) == null).length > migrationLimits.migrateTrials) {
      this.#refuse(`a migration may have moved these values: remove at most ${migrationLimits.migrateTrials} at once`);
      return [];
    }
    this.#clearedFields = without(missing.flatMap(({ path }) => (path.length === 1 ? path : [])));
    return missing.flatMap(({ path, value }) =>
      this.#differences(path, value === null).map((difference) => operationFor(difference, value === null)),
    );
  }

  #refuse(message: string): void {
    this.refusal = new TransactionConflictError(message, { isLasting: true });
  }

  /** @param isNull whether the write sets null, as a form also does for a field that it showed empty */
  #differences(path: Path, isNull: boolean): readonly Difference[] {
    const { found, before, seen } = this.#document;
    if (path.length > 1 && valueAt(before.state, path) != null) return [];
    const value = valueAt(found.state, path);
    if (value != null) return this.#trace(found, path, value);
    const state = seen.state();
    const then = state && { ...found, state };
    const shown = state && valueAt(state, path);
    if (then && shown != null) return this.#trace(then, path, shown);
    // D33. The client's own value has moved at its arrival, and left a null.
    const isOwn = stampsIn(found, path.slice(0, 1)).some(seen.isUnconfirmed);
    return then && !isOwn ? [] : this.#guess(path, isNull);
  }

  /** The nodes to which a value has moved. None if the function leaves the value in its place. */
  #trace(document: StoredDocument, path: Path, value: Value, hidden: Fields = new Map()): readonly Difference[] {
    const { definition } = this.#document;
    const [key = '', ...below] = path;
    const stored = hidden.has(key) ? undefined : valueAt(document.state, [key]);
    const run = (member: Value | undefined, cleared: Fields = new Map()): Fields => {
      const given = new Map([...hidden, ...cleared, [key, withMember(stored, below, member)]]);
      return new Map([...given, ...migrated(definition, document, given).fields]);
    };
    const moved = run(value);
    if (memberAt(moved.get(key), below) != null) return [];
    const lacking = run(undefined);
    // A result may come from several of the cleared fields.
    const left = run(undefined, this.#clearedFields);
    const leftAt = (name: string) => (left.has(name) ? left.get(name) : valueAt(document.state, [name]));
    return [...moved]
      .filter(([name, result]) => !equalValues(result, lacking.get(name)))
      .flatMap(([name, result]) => differencesAt([name], result ?? undefined, leftAt(name) ?? undefined, path.length))
      .filter((difference) => this.#isMovedFrom(path, difference.path));
  }

  /** Whether a node has a value, and nothing that the client knows as an edit of that node. */
  #isMovedFrom(source: Path, path: Path): boolean {
    const { found, before, seen, isNamed } = this.#document;
    if (isNamed(path) || valueAt(before.state, path) == null) return false;
    const nulls = nodeAt(found.state.root, source.slice(0, 1))?.registers ?? [];
    const movers = distinctDots(nulls.map(({ stamp }) => stamp));
    return stampsIn(before, path).every((stamp) => !isEdit(stamp) || isAmong(movers, stamp) || !seen.has(stamp));
  }

  /** The former value is gone, so each migrated value stands in for it. Only a plain move gives that value again. */
  #guess(path: Path, isNull: boolean): readonly Difference[] {
    const { definition, before, seen } = this.#document;
    const old = Object.keys(definition.fields).filter((key) => key !== path[0] && isOld(definition, key));
    const isSeen = (difference: Difference) => stampsIn(before, difference.path).some(seen.has);
    const isStored = (difference: Difference) => equalValues(difference.moved, valueAt(before.state, difference.path));
    let isInDoubt = false;
    for (const { key, value } of this.#standIns(path)) {
      const hidden = without([key, ...path.slice(0, 1)]);
      const differences = this.#trace(before, path, value, hidden);
      if (!differences.some(isSeen)) continue;
      // The key of a member tells its place, whatever its value was.
      if (path.length > 1 && !isNull && differences.every((one) => one.path.length > 1)) return differences;
      const isOtherInput = (other: string) =>
        this.#trace(before, [other], value, hidden).some((difference) => difference.path[0] === key);
      if (!isNull && differences.every(isStored) && !old.some(isOtherInput)) return differences;
      isInDoubt = true;
    }
    if (isInDoubt || this.#isUntraceable(path, old))
      this.#refuse(`a migration has moved ${formatKeypath(path)}, and its former value is unknown: edit it again`);
    return [];
  }

  /** Whether the function reads an old field but takes none of its stand-ins, and a seen value has no other source. */
  #isUntraceable(path: Path, otherOldKeys: readonly string[]): boolean {
    const { definition, before, seen, isNamed } = this.#document;
    const [own = '', ...below] = path;
    if (!isOld(definition, own)) return false;
    const isSeenMove = (stamp: Stamp) => isMoved(stamp) && seen.has(stamp);
    const moved = Object.keys(definition.fields).filter(
      (key) => !isNamed([key]) && stampsIn(before, [key]).some(isSeenMove),
    );
    const isOrphan = (key: string) =>
      migrated(definition, before, without([key])).read.has(own) &&
      !otherOldKeys.some((other) => this.#resultsOf(other, valueAt(before.state, [key]) ?? null, key).includes(key));
    if (!moved.slice(0, migrationLimits.migrateTrials).some(isOrphan)) return false;
    return [...this.#standIns(path)].every(
      ({ key, value }) => this.#resultsOf(own, withMember(undefined, below, value), key).length === 0,
    );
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

  /** The migrated values at the depth of a keypath, each with the key of its field. A map gives one member. */
  *#standIns(path: Path): Generator<{ readonly key: string; readonly value: Value }> {
    const { definition, before } = this.#document;
    const [own = '', ...below] = path;
    const keys = isOld(definition, own) ? Object.keys(definition.fields) : [own];
    for (const key of keys.slice(0, migrationLimits.migrateTrials)) {
      const value = below.reduce(memberLike, valueAt(before.state, [key]));
      if (value == null) continue;
      yield { key, value };
      // The function may have converted the value too.
      if (typeof value === 'number') yield { key, value: String(value) };
    }
  }
}

const operationFor = ({ path, left }: Difference, isNull: boolean): UpdateOperation =>
  left === undefined && !isNull ? { kind: 'remove', path } : { kind: 'set', path, value: left ?? null, as: undefined };

const memberLike = (map: Value | undefined, key: string): Value | undefined =>
  isValueObject(map) ? (map[key] ?? Object.values(map)[0]) : map;

/** @param depth that of the removed node: the removal of a map's last member leaves the map */
function differencesAt(path: Path, moved: Value | undefined, left: Value | undefined, depth: number): Difference[] {
  if (equalValues(moved, left)) return [];
  const hasMembers = isValueObject(left) || (left === undefined && path.length < depth);
  if (!isValueObject(moved) || !hasMembers) return [{ path, moved, left }];
  return Object.entries(moved).flatMap(([key, member]) =>
    differencesAt([...path, key], member ?? undefined, memberAt(left, [key]) ?? undefined, depth),
  );
}
