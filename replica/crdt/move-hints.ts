/**
 * A backdated write lists only the entries that it drops, so the log would show nothing for a keypath whose value
 * `migrate` has moved away. A hint is an operation that lists the moved entries whose sources the client had seen, so
 * that a replica with the function can complete the removal (D43). It is marked by a further dot with the sequence
 * number 0.
 */
import { migrationLimits } from '../../common/limits/migrations.ts';
import { isBlank } from '../values/blank.ts';
import { isWithin, type Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { isMoved } from './backfill.ts';
import type { DotName, WireOperation } from './delta.ts';
import type { DocumentNode } from './document-node.ts';
import { liveEntries } from './live-entries.ts';
import type { MapNode } from './map-node.ts';
import { nodeAt } from './node.ts';
import { distinctDots, isAmong, isSameDot } from './observed.ts';
import { shownValue } from './shown.ts';
import type { Arrival, Sight } from './sight.ts';
import type { Stamp } from './stamp.ts';

/** No transaction has this number. */
const hintNumber = 0;

export const isHint = ({ observed }: WireOperation): boolean =>
  observed?.some(({ number }) => number === hintNumber) ?? false;

/** Whether a hint lists no entry, and so says only that the state of its client is unknown. */
export const isEmptyHint = (operation: WireOperation): boolean => operation.observed?.length === 1 && isHint(operation);

export function hintOfArrival(arrival: Arrival): WireOperation {
  const observed = distinctDots([arrival, { origin: arrival.origin, number: hintNumber }]);
  return { observed, kind: 'remove', path: arrival.path, floors: [] };
}

export const mayBeSet = (map: MapNode): boolean => [...map].every(([, member]) => member.registers[0]?.value === true);

const stampsIn = (root: DocumentNode | undefined, path: Path): readonly Stamp[] =>
  liveEntries(root, path).map(({ stamp }) => stamp);

/**
 * The stamps of the nulls at a keypath. A value that was moved within its own write has left a null with its dot in the
 * old field.
 */
export function nullStampsOf(root: DocumentNode | undefined, path: Path): readonly Stamp[] {
  const registers = nodeAt(root, path.slice(0, 1))?.registers ?? [];
  return registers.filter(({ value }) => value === null).map(({ stamp }) => stamp);
}

/** Serves one document in one transaction. */
export class MoveHints {
  readonly #transaction: DotName;
  readonly #sight: Sight;
  readonly #moved: readonly DotName[];
  #movedBefore: readonly DotName[] | undefined;
  #unconfirmed: readonly DotName[] | undefined;
  #assignments = 0;

  /** @param moved the dots of the moved entries whose sources the client had seen */
  constructor(transaction: DotName, sight: Sight, moved: readonly DotName[]) {
    this.#transaction = transaction;
    this.#sight = sight;
    this.#moved = moved;
  }

  /** @param isRemoval a form also sends null or an empty map for an empty field, so these need the client's state */
  ofClearing(root: DocumentNode | undefined, path: Path, isRemoval: boolean): WireOperation | undefined {
    if (!this.#mayHaveMoved(root, path)) return undefined;
    const missed = isRemoval || !this.#isSeenBlank(root, path) ? this.#missed(root, path) : undefined;
    const arrived = this.#arrived(root, path);
    if (missed === undefined && arrived.length === 0) return undefined;
    const observed = this.#named([...(missed ?? []), ...arrived]);
    const isKnown = missed !== undefined && this.#moved.length > 0 && this.#seenRoot() !== undefined;
    if (isRemoval || isKnown) return { observed, kind: 'remove', path, floors: [] };
    return { observed, kind: 'assign', path, value: null, floors: [], isDefault: false };
  }

  /** The hints for the members of a cleared map that is still there. These come before the clearing. */
  ofMembers(root: DocumentNode | undefined, path: Path): readonly WireOperation[] {
    if (!nodeAt(root, path)?.map || !this.#mayHaveMoved(root, path)) return [];
    return [...this.#ofSeenMembers(root, path), ...this.#ofArrivedMembers(root, path)];
  }

  #ofArrivedMembers(root: DocumentNode | undefined, map: Path): readonly WireOperation[] {
    return (this.#sight.arrivals ?? [])
      .filter(({ path }) => path.length > map.length && isWithin(path, map))
      .filter((arrival) => isAmong(this.#unconfirmedIn(root), arrival))
      .map(hintOfArrival);
  }

  #ofSeenMembers(root: DocumentNode | undefined, path: Path): readonly WireOperation[] {
    const seen = nodeAt(this.#seenRoot(), path);
    // The hint of a set stands for its members, which may be many.
    const keys = seen?.map && !mayBeSet(seen.map) ? [...seen.map.keys()] : [];
    return keys.slice(0, migrationLimits.migrateTrials).flatMap((key) => {
      const member = [...path, key];
      return nodeAt(root, member) ? this.#ofSeenMembers(root, member) : (this.ofClearing(root, member, true) ?? []);
    });
  }

  /** The hints that come before an assignment, which then replaces their values. */
  ofAssignment(root: DocumentNode | undefined, path: Path, value: Value): readonly WireOperation[] {
    const hint = value ? this.#ofReplacement(root, path, value) : this.ofClearing(root, path, false);
    const members = this.ofMembers(root, path);
    return hint ? [...members, hint] : members;
  }

  #ofReplacement(root: DocumentNode | undefined, path: Path, value: Value): WireOperation | undefined {
    // Past this limit, the note of a late removal names only its document, so further hints would be useless.
    if (this.#sight.isWhole || this.#assignments > migrationLimits.migrateTrials) return undefined;
    const vacancy = this.#sight.vacancyOf?.(path[0] ?? '');
    const mayReplace = vacancy === 'yes' || (vacancy === 'unknown' && this.#moved.length > 0);
    const hint = mayReplace && this.ofClearing(root, path, false);
    if (!hint) return undefined;
    this.#assignments += 1;
    return { observed: hint.observed, kind: 'assign', path, value, floors: [], isDefault: false };
  }

  #named(dots: readonly DotName[]): readonly DotName[] {
    return distinctDots([...dots, { origin: this.#transaction.origin, number: hintNumber }]);
  }

  #seenRoot(): DocumentNode | undefined {
    return (this.#sight.stateThen() ?? this.#sight.seenVersion?.())?.root;
  }

  #mayHaveMoved(root: DocumentNode | undefined, path: Path): boolean {
    const [key] = path;
    if (this.#sight.isWhole || key === undefined) return false;
    const vacancy = this.#sight.vacancyOf?.(key) ?? 'no';
    const hasMoved = this.#moved.length > 0;
    if (!nodeAt(root, path)) return hasMoved || vacancy !== 'no';
    if (vacancy === 'no' || (vacancy === 'unknown' && !hasMoved)) return false;
    // If the transaction has written the value itself, this clearing comes from `migrate`, and not from a user.
    return !stampsIn(root, path).some((stamp) => isSameDot(stamp, this.#transaction));
  }

  /** A form sends its empty field again at each save. */
  #isSeenBlank(root: DocumentNode | undefined, path: Path): boolean {
    const node = nodeAt(root, path);
    return node !== undefined && isBlank(shownValue(node)) && stampsIn(root, path).some(this.#sight.has);
  }

  /** Undefined if the client had seen no value at the keypath, or if that value is still there. */
  #missed(root: DocumentNode | undefined, path: Path): readonly DotName[] | undefined {
    const sight = this.#sight;
    const present = stampsIn(root, path);
    const seenRoot = this.#seenRoot();
    const isReceived = (stamp: Stamp) => sight.has(stamp) && !sight.isUnconfirmed?.(stamp);
    if (seenRoot === undefined) {
      if (!present.some(isReceived)) return this.#moved;
      // The map may have had further members.
      return nodeAt(root, path)?.map && this.#moved.length > 0 ? [] : undefined;
    }
    const seenNode = nodeAt(seenRoot, path);
    if (seenNode === undefined || shownValue(seenNode) == null) return undefined;
    const presentDots = distinctDots(present);
    const gone = stampsIn(seenRoot, path).filter((stamp) => sight.has(stamp) && !isAmong(presentDots, stamp));
    if (present.length === 0) return [...gone, ...this.#moved];
    if (gone.length === 0) return undefined;
    // The client may have seen new parts beside the moved value.
    this.#movedBefore ??= distinctDots(stampsIn(seenRoot, []).filter(isMoved));
    const movedBefore = this.#movedBefore;
    return [...gone, ...this.#moved.filter((dot) => !isAmong(movedBefore, dot) && !isAmong(presentDots, dot))];
  }

  /**
   * The client's unconfirmed entries, if `migrate` may have moved a value of that client within the write that brought
   * it.
   */
  #arrived(root: DocumentNode | undefined, path: Path): readonly DotName[] {
    return nullStampsOf(root, path).some((stamp) => this.#isUnconfirmed(stamp)) ? this.#unconfirmedIn(root) : [];
  }

  #unconfirmedIn(root: DocumentNode | undefined): readonly DotName[] {
    this.#unconfirmed ??= distinctDots(stampsIn(root, []).filter((stamp) => this.#isUnconfirmed(stamp)));
    return this.#unconfirmed;
  }

  #isUnconfirmed(stamp: Stamp): boolean {
    return this.#sight.isUnconfirmed?.(stamp) === true && !isSameDot(stamp, this.#transaction);
  }
}
