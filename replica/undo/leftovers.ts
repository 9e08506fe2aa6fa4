/**
 * What undos have restored in the place of entries and increments that a concurrent removal had seen. The removal's
 * completion drops these (H35).
 */
import { minus, plus } from '../../common/amounts.ts';
import { type Cell, type Counter, counterValue, emptyCounter, raiseFloors } from '../crdt/counter.ts';
import type { DotName, Floor, WireOperation } from '../crdt/delta.ts';
import { stampsInNode } from '../crdt/document.ts';
import type { DocumentNode } from '../crdt/document-node.ts';
import { nodeAt } from '../crdt/node.ts';
import { distinctDots } from '../crdt/observed.ts';
import { isRestored, type Original } from '../crdt/originals.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Totals } from '../crdt/totals.ts';
import { nameOf } from '../names/event-id.ts';
import { type StoredDocument, storedRoot } from '../query/stored-document.ts';
import { isWithin, type Path } from '../values/keypath.ts';
import type { DocumentVersion } from '../versions.ts';
import { cellIn, type Growth, growth, type MaybeNode } from './restoration.ts';
import { originalOf } from './restored-stamps.ts';

export type HadOriginal = (restored: Stamp) => boolean;

export interface SeenByRemoval {
  readonly path: Path;
  readonly floors: readonly Floor[];
  covers(stamp: Stamp): boolean;
  /** Decides about a restored entry whose original was gone before the mistake. Without it, the entry goes. */
  readonly hadOriginal?: HadOriginal | undefined;
}

export type CompletingOperation = Exclude<WireOperation, { kind: 'increment' }> & {
  readonly observed: readonly DotName[];
  readonly original?: Original;
};

/** The nodes at one keypath before the undone transaction, after it, and after its undo. */
type Nodes = readonly [before: MaybeNode, mistaken: MaybeNode, restored: DocumentNode];

const keyOf = (path: Path, dot: DotName): string => JSON.stringify([nameOf(dot), path]);
const cellKey = (path: Path, { origin, birth }: Cell | Floor): string => keyOf(path, { origin, number: birth });

export class Leftovers {
  readonly #removal: SeenByRemoval;
  readonly #seenFloors: ReadonlyMap<string, Totals>;
  /** The removal's floors, raised by the opposites of the increments that it had seen. */
  readonly #floors: Map<string, Totals>;
  /** By keypath and dot: the entries that go. A counter's base has the part of its number that stays, if any. */
  readonly #entries = new Map<string, number | undefined>();
  /** The transactions that the removal had seen only through what replaced their entries. */
  readonly #seenDots = new Set<string>();

  constructor(removal: SeenByRemoval) {
    this.#removal = removal;
    this.#seenFloors = new Map(removal.floors.map((floor) => [cellKey(floor.path, floor), floor]));
    this.#floors = new Map(this.#seenFloors);
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  areIn(document: StoredDocument | undefined): boolean {
    return !this.operationsOn(storedRoot(document)).next().done;
  }

  /** Takes the undos of a document oldest first. @param spared the keypaths whose restored entries stay */
  add(undo: DocumentVersion, undone: DocumentVersion, spared: readonly Path[] = []): void {
    const before = undone.stateBefore();
    const mistaken = undone.stateAfter();
    const restored = undo.stateAfter();
    if (!restored) return;
    const [dot, mistake] = [restored.lastStamp, mistaken?.lastStamp];
    const hasSeenMistake = !!mistake && (this.#removal.covers(mistake) || this.#seenDots.has(nameOf(mistake)));
    const visit = (path: Path, node: MaybeNode): void => {
      if (node === undefined || spared.some((above) => isWithin(path, above))) return;
      const nodes: Nodes = [nodeAt(before?.root, path), nodeAt(mistaken?.root, path), node];
      this.#addRestored(path, nodes, dot, { hasSeenMistake, isRedo: undone.undoes !== undefined });
      for (const [key, child] of node.map ?? []) visit([...path, key], child);
    };
    visit(this.#removal.path, nodeAt(restored.root, this.#removal.path));

    const counted = undo.writes.filter(({ kind, path }) => kind === 'increment' && isWithin(path, this.#removal.path));
    const former = counted.length > 0 ? undo.stateBefore() : undefined;
    for (const { path } of counted) {
      const increment = growth(nodeAt(before?.root, path), nodeAt(mistaken?.root, path));
      const opposite = growth(nodeAt(former?.root, path), nodeAt(restored.root, path));
      if (!mistake || !increment || !opposite || this.#hasSeen(path, opposite.cell)) continue;
      if (!this.#hasSeen(path, increment.cell) && !this.#entries.has(keyOf(path, mistake))) continue;
      this.#raise(path, opposite);
      this.#entries.set(keyOf(path, dot), undefined);
    }
  }

  /** The operations name dots and floors, so they take no other write, and a second application changes nothing. */
  *operationsOn(root: MaybeNode, path = this.#removal.path): Generator<CompletingOperation> {
    const node = nodeAt(root, path);
    if (node === undefined) return;
    const presence = this.#going(path, node.map?.presence ?? []);
    if (presence.length > 0) {
      // A removal that named the dots would drop their members too. Each operation covers its own dot (M29).
      yield { observed: presence, kind: 'makeMap', path, isDefault: false };
      yield { observed: [], kind: 'remove', path, floors: [] };
    }
    const registers = this.#going(path, stampsOf(node.registers));
    if (registers.length > 0) yield { observed: registers, kind: 'remove', path, floors: [] };
    if (node.counter) yield* this.#operationsOnCounter(path, node.counter);
    for (const key of node.map?.keys() ?? []) yield* this.operationsOn(root, [...path, key]);
  }

  *#operationsOnCounter(path: Path, { presence, bases, cells }: Counter): Generator<CompletingOperation> {
    const floors = cells.flatMap((cell): Floor[] => {
      const { up = 0, down = 0 } = this.#floors.get(cellKey(path, cell)) ?? {};
      const rises = Math.min(up, cell.up) > cell.upFloor || Math.min(down, cell.down) > cell.downFloor;
      return rises ? [{ path, origin: cell.origin, birth: cell.birth, up, down }] : [];
    });
    const goes = (stamp: Stamp) => this.#entries.has(keyOf(path, stamp));
    const base = stampsOf(bases).find(goes);
    const rest = base && this.#entries.get(keyOf(path, base));
    const isEmptied = this.#uncovered(path, cells).length === 0 && stampsOf(bases).every(goes);
    // A counter without presence would hide the increments that stay.
    const mayDrop = rest === undefined && (isEmptied || !presence.every(goes));
    const going = this.#going(path, [...presence, ...stampsOf(bases)]);
    const observed = mayDrop ? going : [];
    if (observed.length + floors.length > 0) yield { observed, kind: 'remove', path, floors };
    if (base && !mayDrop)
      yield {
        original: originalOf([base]),
        observed: going,
        kind: 'makeCounter',
        path,
        base: rest ?? 0,
        isDefault: false,
      };
  }

  #addRestored(path: Path, nodes: Nodes, dot: Stamp, undone: { hasSeenMistake: boolean; isRedo: boolean }): void {
    const [before, mistaken, restored] = nodes;
    const isOwn = (stamp: Stamp) => nameOf(stamp) === nameOf(dot);
    const base = restored.counter?.bases.find(({ stamp }) => isOwn(stamp));
    if (!base && !stampsAt(restored).some((stamp) => isOwn(stamp) && isRestored(stamp))) return;
    // A hub lacks the originals of a spoke's undo if it had removed them before the mistake arrived.
    const originals = stampsAt(before).filter((stamp) => !hasDot(restored, stamp));
    if (originals.length === 0 && undone.isRedo && !base) return;
    const { hadOriginal } = this.#removal;
    // The root's presence has the undo's time, so the entries below it answer for it.
    if (originals.length === 0 && hadOriginal && !stampsInNode(restored).filter(isOwn).some(hadOriginal)) return;
    const isSeen = (stamp: Stamp) => this.#removal.covers(stamp) || (undone.hasSeenMistake && !hasDot(mistaken, stamp));
    for (const stamp of originals) if (!isRestored(stamp) && isSeen(stamp)) this.#seenDots.add(nameOf(stamp));
    const unseen = originals.filter((stamp) => !isSeen(stamp));
    // Only the latest base counts, so a restored base that the undo had not seen joins the undo's own.
    const rivals = stampsOf(base && before?.counter?.bases).filter((one) => isRestored(one) && hasDot(restored, one));
    const rest = base && this.#restOfCounter(path, nodes, [...unseen, ...rivals], undone.hasSeenMistake);
    // A counter that has counted nothing consists of its presence.
    if (base?.value === 0 && rest === undefined && before?.counter?.presence.every(isSeen) === false) return;
    const goes = base
      ? rest !== base.value || rivals.length > 0
      : unseen.every((stamp) => this.#entries.has(keyOf(path, stamp)));
    if (goes) for (const stamp of [dot, ...rivals]) this.#entries.set(keyOf(path, stamp), rest);
  }

  /** The unseen part of what an undo has joined into one number. Undefined if there is none. */
  #restOfCounter(path: Path, nodes: Nodes, unseen: readonly Stamp[], hasSeenMistake: boolean): number | undefined {
    const [before = emptyCounter, mistaken, restored] = nodes.map((node) => node?.counter);
    const bases = before.bases.flatMap(({ stamp, value }) => {
      const rest = this.#entries.has(keyOf(path, stamp)) ? this.#entries.get(keyOf(path, stamp)) : value;
      return rest !== undefined && unseen.some((one) => nameOf(one) === nameOf(stamp)) ? { stamp, value: rest } : [];
    });
    const cells = this.#uncovered(path, hasSeenMistake ? keptIn(mistaken, before.cells) : before.cells);
    const kept = counterValue({ ...emptyCounter, cells: keptIn(restored, cells) });
    const rest = minus(counterValue({ ...emptyCounter, bases, cells }), kept);
    return bases.length === 0 && rest === 0 && (cells.length === 0 || kept !== 0) ? undefined : rest;
  }

  #raise(path: Path, { cell, up, down }: Growth): void {
    const key = cellKey(path, cell);
    const { up: lowUp = 0, down: lowDown = 0 } = this.#floors.get(key) ?? {};
    this.#floors.set(key, {
      up: plus(Math.max(lowUp, cell.upFloor), up),
      down: plus(Math.max(lowDown, cell.downFloor), down),
    });
  }

  #hasSeen(path: Path, cell: Cell): boolean {
    const seen = this.#seenFloors.get(cellKey(path, cell));
    return seen !== undefined && seen.up >= cell.up && seen.down >= cell.down;
  }

  #uncovered(path: Path, cells: readonly Cell[]): readonly Cell[] {
    return cells.flatMap((cell) => above(cell, this.#floors.get(cellKey(path, cell)) ?? { up: 0, down: 0 }));
  }

  #going(path: Path, stamps: readonly Stamp[]): readonly DotName[] {
    return distinctDots(stamps.filter((stamp) => this.#entries.has(keyOf(path, stamp))));
  }
}

const stampsOf = (entries: readonly { readonly stamp: Stamp }[] = []): Stamp[] => entries.map(({ stamp }) => stamp);

/** A counter's presence is left out: it passes from one increment to the next, whatever they count. */
const stampsAt = (node: MaybeNode): readonly Stamp[] => [
  ...stampsOf(node?.registers),
  ...(node?.map?.presence ?? []),
  ...stampsOf(node?.counter?.bases),
];

const hasDot = (node: MaybeNode, dot: DotName): boolean => stampsAt(node).some((one) => nameOf(one) === nameOf(dot));

const above = (cell: Cell, floor: Totals): readonly Cell[] => raiseFloors([cell], cell.origin, cell.birth, floor);

/** The parts of former cells that still count in a later counter. */
const keptIn = (later: Counter | undefined, cells: readonly Cell[]): readonly Cell[] =>
  cells.flatMap((cell) => {
    const kept = cellIn(later, cell);
    return kept ? above(cell, { up: kept.upFloor, down: kept.downFloor }) : [];
  });
