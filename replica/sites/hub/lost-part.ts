/**
 * Merges a spoke's copy of a document into the hub's, as operations. Entries keep their times, so they win and
 * lose as they did, and a second copy adds nothing that the first one has brought.
 */
import { sumOfAmounts } from '../../../common/amounts.ts';
import { isDerived } from '../../crdt/backfill.ts';
import { type Cell, type Counter, raiseFloors } from '../../crdt/counter.ts';
import type { DotName, WireOperation } from '../../crdt/delta.ts';
import { stampsInNode } from '../../crdt/document.ts';
import type { DocumentNode, DocumentState } from '../../crdt/document-node.ts';
import { floorsOf } from '../../crdt/floors.ts';
import { counterIsLive, emptyNode, mapIsLive } from '../../crdt/node.ts';
import { distinctDots, isAmong, naming } from '../../crdt/observed.ts';
import type { Stamp } from '../../crdt/stamp.ts';
import type { Totals } from '../../crdt/totals.ts';
import type { Origin, Time } from '../../crdt/version.ts';
import { amountIn, hasReached } from '../../crdt/voided.ts';
import { sha1 } from '../../log/sealed.ts';
import type { Path } from '../../values/keypath.ts';
import { copiedIn, hasDot, movedIn, rewrittenIn, surplusOf } from '../migrated-entries.ts';

export interface Histories {
  /** Whether the state of the hub that the spoke shows had this write. */
  isKnownToSpoke(dot: DotName): boolean;
  /** An `awaited` write is missing at the hub, but another spoke has it in its backlog. */
  fateOf(dot: DotName): 'logged' | 'lost' | 'awaited';
  /** Whether the hub's log has skipped some writes of an origin (P41). */
  hasGap(origin: Origin): boolean;
}

export interface LostOperation {
  readonly operation: WireOperation;
  /** Undefined for a removal, which leaves no time in a document. */
  readonly time: Time | undefined;
}

/** What tells a migration at one site from a removal at the other. */
interface Comparison extends Histories {
  /** Whether the copy has the newer spelling of the values that both sites have. */
  readonly isCopyAhead: boolean;
  /** The keys of the fields that only a migration at the hub has written. */
  readonly newFields: ReadonlySet<string>;
  /** Whether only a migration has given the copy an entry. */
  isMigrated(stamp: Stamp): boolean;
}

/** @param held the hub's document */
export function lostPart(
  copy: DocumentState | undefined,
  held: DocumentState | undefined,
  histories: Histories,
): Iterable<LostOperation> {
  const isMovedAtHub = movedIn(held?.root, copy?.root);
  const isUnchanged = held !== undefined && histories.isKnownToSpoke(held.lastWriter);
  return lostAt(copy?.root, held?.root, {
    ...histories,
    isKnownToSpoke: (dot) => histories.isKnownToSpoke(dot) && (isUnchanged || !isMovedAtHub(dot)),
    isCopyAhead: isUnchanged || surplusOf(copy?.root, held?.root).some(isDerived),
    newFields: isUnchanged ? new Set() : copiedIn(held?.root, copy?.root),
    isMigrated: movedIn(copy?.root, held?.root),
  });
}

function* lostAt(
  copy: DocumentNode = emptyNode,
  held: DocumentNode = emptyNode,
  histories: Comparison,
  path: Path = [],
): Generator<LostOperation> {
  const heldEntries = entriesAt(held, path);
  const entries = entriesAt(copy, path);
  const kept = distinctDots(entries.map(({ stamp }) => stamp));
  // Concurrent writes may have one time, so an entry that the copy has too stands for no other.
  const isBack = ({ stamp, part }: Entry) =>
    heldEntries.some((entry) => entry.part === part && entry.stamp.time === stamp.time && !isAmong(kept, entry.stamp));
  const rewritten = histories.isCopyAhead ? rewrittenIn(copy, held) : [];
  const isLost = ({ stamp }: Entry) =>
    histories.fateOf(stamp) === 'lost' ||
    isAmong(rewritten, stamp) ||
    (histories.isMigrated(stamp) && !hasDot(held, stamp));
  const lost = entries.filter((entry) => isLost(entry) && !isBack(entry));
  const droppedOf = (stamps: readonly Stamp[]) =>
    distinctDots(stamps.filter((stamp) => histories.isKnownToSpoke(stamp) && !isAmong(kept, stamp)));
  if (!mapIsLive(copy.map) && !kept.some((dot) => histories.fateOf(dot) === 'awaited')) {
    const floors = floorsOf(held, path, true).flatMap((floor) => {
      const cell = floor.path.length === path.length ? cellIn(copy.counter, floor) : undefined;
      if (cell === undefined) return histories.isKnownToSpoke(birthOf(floor)) ? floor : [];
      const isReset = hasReached(floorOf(cellIn(held.counter, cell) ?? cell), floorOf(cell));
      return isReset ? [] : { ...floor, ...floorOf(cell) };
    });
    // To remove the presence of a counter that lives on would reset the cells that have noted its dot.
    const dropped = droppedOf(counterIsLive(copy.counter) ? stampsBesidePresence(held) : stampsInNode(held));
    if (dropped.length + floors.length > 0)
      yield { operation: naming(dropped, { kind: 'remove', path, floors }), time: lost[0]?.stamp.time };
  }
  for (const { stamp, operation, part } of lost) {
    const dropped = part === 'map' || part === 'counter' ? droppedOf(heldEntries.map((entry) => entry.stamp)) : [];
    const former = isAmong(rewritten, stamp) ? [stamp] : [];
    yield { operation: naming(distinctDots([...dropped, ...former]), operation), time: stamp.time };
  }
  if (counterIsLive(copy.counter)) yield* lostIncrements(copy.counter, held.counter, histories, path);
  if (!mapIsLive(copy.map)) return;
  // A map without a presence entry is a remnant (R1): it has only the writes that outlived its removal.
  const creations = copy.map.hasPresence ? [] : droppedOf(held.map?.presence ?? []);
  if (creations.length > 0)
    yield { operation: naming(creations, { kind: 'remove', path, floors: [] }), time: undefined };
  // The members of a register that has become a map have its dot.
  const below = {
    ...histories,
    isMigrated: (stamp: Stamp) => isAmong(rewritten, stamp) || histories.isMigrated(stamp),
  };
  for (const key of new Set([...copy.map, ...(held.map ?? [])].map(([name]) => name)))
    if (path.length > 0 || !histories.newFields.has(key))
      yield* lostAt(copy.map.get(key), held.map?.get(key), below, [...path, key]);
}

interface Entry {
  readonly stamp: Stamp;
  readonly part: 'register' | 'map' | 'counter' | 'base';
  /** Makes the entry. */
  readonly operation: WireOperation;
}

/** The live entries of the node itself. */
function entriesAt({ registers, map, counter }: DocumentNode, path: Path): readonly Entry[] {
  const entries: Entry[] = [];
  const at = ({ time }: Stamp) => ({ path, isDefault: time === 0 });
  for (const { stamp, value } of registers)
    entries.push({ stamp, part: 'register', operation: { kind: 'assign', value, floors: [], ...at(stamp) } });
  for (const stamp of map?.presence ?? [])
    entries.push({ stamp, part: 'map', operation: { kind: 'makeMap', ...at(stamp) } });
  if (!counterIsLive(counter)) return entries;
  for (const { stamp, value } of counter.bases)
    entries.push({ stamp, part: 'base', operation: { kind: 'makeCounter', base: value, ...at(stamp) } });
  for (const stamp of counter.presence)
    entries.push({ stamp, part: 'counter', operation: { kind: 'makeCounter', base: undefined, ...at(stamp) } });
  return entries;
}

const stampsBesidePresence = ({ registers, map, counter }: DocumentNode): readonly Stamp[] => [
  ...stampsInNode({ registers, map, counter: undefined }),
  ...(counter?.bases ?? []).map(({ stamp }) => stamp),
];

type CellName = Pick<Cell, 'origin' | 'birth'>;

const birthOf = ({ origin, birth }: CellName): DotName => ({ origin, number: birth });

const cellIn = (counter: Counter | undefined, { origin, birth }: CellName): Cell | undefined =>
  counter?.cells.find((cell) => cell.origin === origin && cell.birth === birth);

const floorOf = ({ upFloor, downFloor }: Cell): Totals => ({ up: upFloor, down: downFloor });

const countedIn = ({ up, down, upFloor, downFloor, voided }: Cell): Totals => ({
  up: sumOfAmounts([up, -upFloor, -amountIn(voided?.up ?? [])]),
  down: sumOfAmounts([down, -downFloor, -amountIn(voided?.down ?? [])]),
});

/** The birth of the cells that stand in for a lost cell, whichever origin writes them. */
const standInBirth = ({ origin, birth }: CellName): number =>
  Number.parseInt(sha1(`${origin} ${birth}`).slice(0, 12), 16);

function* lostIncrements(copy: Counter, held: Counter | undefined, histories: Histories, path: Path) {
  for (const cell of copy.cells) {
    const same = cellIn(held, cell);
    if (!hasLost(cell, same, histories)) continue;
    const birth = standInBirth(cell);
    const remaining = raiseFloors(same ? [same] : [], cell.origin, cell.birth, floorOf(cell));
    const present = [...remaining, ...(held?.cells ?? []).filter((other) => other.birth === birth)].map(countedIn);
    const before = {
      up: sumOfAmounts(present.map(({ up }) => up)),
      down: sumOfAmounts(present.map(({ down }) => down)),
    };
    const counted = countedIn(cell);
    if (hasReached(before, counted)) continue;
    const after = { up: Math.max(before.up, counted.up), down: Math.max(before.down, counted.down) };
    const operation = naming([], { kind: 'increment', path, birth, before, after, isDefault: false });
    yield { operation, time: copy.presence[0]?.time };
  }
}

/** A cell that the hub once had, and lacks now, was reset. Floors in the copy show that increments outlived a reset. */
function hasLost(cell: Cell, held: Cell | undefined, histories: Histories): boolean {
  if (held === undefined && cell.upFloor + cell.downFloor === 0) return histories.fateOf(birthOf(cell)) === 'lost';
  if (held !== undefined && hasReached(held, cell)) return histories.hasGap(cell.origin);
  return histories.fateOf({ origin: cell.origin, number: Number.POSITIVE_INFINITY }) === 'lost';
}
