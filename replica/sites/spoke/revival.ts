/** Whether a node from the hub has an entry or an amount that was already removed at the spoke's cursor (S37). */

import type { Cell, Counter } from '../../crdt/counter.ts';
import type { DotName } from '../../crdt/delta.ts';
import type { DocumentNode, DocumentState } from '../../crdt/document-node.ts';
import { counterIsLive, isLive } from '../../crdt/node.ts';
import { compareDots, distinctDots, isAmong } from '../../crdt/observed.ts';
import type { Entry } from '../../crdt/stamp.ts';
import { copiedIn, movedIn, rewrittenIn } from '../migrated-entries.ts';

/** Whether the hub had this write at the spoke's cursor. */
type IsKnown = (dot: DotName) => boolean;

export function revives({ root, lastWriter }: DocumentState, own: DocumentNode | undefined, isKnown: IsKnown): boolean {
  const isMoved = movedIn(root, own);
  const copied = isKnown(lastWriter) ? undefined : copiedIn(root, own);
  return revivesAt(root, own, (dot) => isKnown(dot) && !isMoved(dot), copied);
}

/** @param copied the keys of the members to pass over */
function revivesAt(
  theirs: DocumentNode,
  own: DocumentNode | undefined,
  isKnown: IsKnown,
  copied?: ReadonlySet<string>,
): boolean {
  // A migration has turned the spoke's register into a map or a counter.
  if (theirs.registers.length === 0 && rewrittenIn(theirs, own).length > 0) return false;
  const { registers, map, counter } = theirs;
  const stamps = () => [...registers.map(({ stamp }) => stamp), ...(map?.presence ?? []), ...(counter?.presence ?? [])];
  if (!isLive(own) && stamps().some(isKnown)) return true;
  // A concurrent write may have outlived the removal, and keeps the spoke's node alive.
  if (own?.map?.hasPresence === false && map?.presence.some(isKnown)) return true;
  if (showsDropped(registers, own?.registers ?? [], isKnown)) return true;
  if (counterIsLive(counter) && countsReset(counter, own?.counter, isKnown)) return true;
  return [...(map ?? [])].some(([key, child]) => !copied?.has(key) && revivesAt(child, own?.map?.get(key), isKnown));
}

function showsDropped([shown]: readonly Entry<unknown>[], own: readonly Entry<unknown>[], isKnown: IsKnown): boolean {
  if (shown === undefined || !isKnown(shown.stamp)) return false;
  return !own.some(({ stamp }) => compareDots(stamp, shown.stamp) === 0);
}

const nameOfCell = ({ origin, birth }: Cell): string => `${origin} ${birth}`;

function countsReset({ bases, cells, presence }: Counter, own: Counter | undefined, isKnown: IsKnown): boolean {
  const ownDots = distinctDots(own?.presence ?? []);
  const ownCells = new Map(own?.cells.map((cell) => [nameOfCell(cell), cell]));
  const hasNewIncrement = presence.some((dot) => !isKnown(dot) && !isAmong(ownDots, dot));
  const knownOrigins = new Set(presence.filter(isKnown).map(({ origin }) => origin));
  const wasReset = (cell: Cell) => {
    const { origin, birth, up, down, upFloor, downFloor } = cell;
    const same = ownCells.get(nameOfCell(cell));
    if (same) return Math.min(same.upFloor, up) > upFloor || Math.min(same.downFloor, down) > downFloor;
    // M8. A new increment brings a dropped cell back under its old birth, but with floors.
    if ((upFloor + downFloor === 0 || !hasNewIncrement) && isKnown({ origin, number: birth })) return true;
    return knownOrigins.has(origin);
  };
  return showsDropped(bases, own?.bases ?? [], isKnown) || cells.some(wasReset);
}
