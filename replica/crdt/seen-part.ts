/**
 * The part of a document that the client of a backdated write had seen. Its writes are drafted against this part, as at
 * a disconnected replica, and drop nothing else (M29). So an unseen change of type does not fail the write, and
 * `UPDATE_DIFFERENT` compares only with what the client saw.
 */
import { TransactionConflictError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import { applyEffect, applyOperation } from './apply.ts';
import { isFill, isMoved } from './backfill.ts';
import { type Cell, type Counter, compareCells, counterValue } from './counter.ts';
import type { DotName, Floor, WireOperation } from './delta.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { floorsOf } from './floors.ts';
import { Edit } from './map.ts';
import { MoveHints } from './move-hints.ts';
import { isLive, nodeAt, sameNode } from './node.ts';
import { distinctDots, isAmong, naming } from './observed.ts';
import { isRestored } from './originals.ts';
import type { Sight } from './sight.ts';
import { byArrival, Stamp } from './stamp.ts';
import { RegisterNode } from './tree.ts';
import type { Writer } from './version.ts';
import { NarrowWriter } from './writers.ts';

const presentRoot: WireOperation = { kind: 'makeMap', path: [], isDefault: false };

export class SeenPart {
  /** Undefined for a document that the transaction creates. */
  readonly hints: MoveHints | undefined;
  readonly #writer: Writer;
  readonly #sight: Sight;
  /** The dots of which the client had not seen every entry: an operation drops a dot's entries, or none of them. */
  readonly #unseen: readonly DotName[];
  /** H24. An undo's entries stand for those of many dots, so each is judged alone. */
  #hasUnseenRestored = false;
  /** Undefined while the client had seen the whole document. */
  #part: { root: DocumentNode | undefined; readonly edit: Edit } | undefined;

  constructor(state: DocumentState | undefined, writer: Writer, sight: Sight) {
    this.#writer = writer;
    this.#sight = sight;
    const unseen: DotName[] = [];
    const moved: DotName[] = [];
    if (state !== undefined && !sight.isWhole)
      forEachStamp(state.root, (stamp) => {
        if (sight.has(stamp)) {
          if (isMoved(stamp)) moved.push(stamp);
        } else if (isRestored(stamp)) this.#hasUnseenRestored = true;
        else unseen.push(stamp);
      });
    this.#unseen = distinctDots(unseen);
    this.hints = state && new MoveHints(writer, sight, distinctDots(moved));
    this.restart(state);
  }

  get isWhole(): boolean {
    return this.#unseen.length === 0 && !this.#hasUnseenRestored && this.#sight.isUnseenAt === undefined;
  }

  /**
   * Whether the client may have entries at a linked site that have not arrived. If so, a removal is written even where
   * nothing is shown, and the hub applies it to those entries.
   */
  get mayLackOwn(): boolean {
    return this.#sight.mayLackOwn === true;
  }

  /** Begins again with a state that the transaction had before. */
  restart(state: DocumentState | undefined): void {
    if (this.isWhole || state === undefined) return;
    const unseen = new NarrowWriter(this.#writer, (dot) => this.#isUnseen(dot));
    const root = new Edit(unseen).dropNode(state.root);
    const edit = new Edit(this.#writer);
    // R2. A document that is here is not created a second time, even if the client had seen nothing of it.
    this.#part = { root: isLive(state.root) ? applyEffect(root, presentRoot, edit) : root, edit };
  }

  /** @param whole the root of the whole document */
  rootIn(whole: DocumentNode | undefined): DocumentNode | undefined {
    return this.#part ? this.#part.root : whole;
  }

  /** Applies an operation that the whole document has got as of now. */
  follow(operation: WireOperation): void {
    const apply = operation.backfill ? applyOperation : applyEffect;
    if (this.#part) this.#part.root = apply(this.#part.root, operation, this.#part.edit);
  }

  /**
   * Applies an operation to the whole document, so that it drops only what the client had seen.
   * @returns the new root, and the operation as it travels
   */
  apply(whole: DocumentNode | undefined, drafted: WireOperation, edit: Edit) {
    const isReset = !this.isWhole && 'floors' in drafted;
    const operation = isReset ? { ...drafted, floors: this.#seenFloors(whole, drafted.floors) } : drafted;
    const dropped: DotName[] = [];
    const surplus = this.#surplusPresence(whole, operation);
    const kept = this.#keptBy(whole, operation);
    const drops = (dot: DotName) => (!isAmong(kept, dot) || isAmong(surplus, dot)) && dropped.push(dot) > 0;
    const root = edit.narrowed(drops, () => applyEffect(whole, operation, edit));
    this.follow(operation);
    return { root, operation: naming(distinctDots(dropped), operation) };
  }

  /**
   * Splits an operation that must keep some entries of an undo, which all have one dot (H24). The returned operations
   * come first, and drop the entries of that dot which the client had seen.
   */
  partsOf(whole: DocumentNode | undefined, operation: WireOperation): readonly WireOperation[] {
    const { path } = operation;
    const map = !this.isWhole && 'floors' in operation && nodeAt(whole, path)?.map;
    if (!map) return [];
    const kept = this.#keptBy(whole, operation);
    const isHeldUp = (stamp: Stamp) => isAmong(kept, stamp) && !this.#isUnseen(stamp);
    const parts: WireOperation[] = map.presence.some(isHeldUp) ? [{ kind: 'makeMap', path, isDefault: false }] : [];
    for (const [key, child] of map)
      if (stampsOf(child).some(isHeldUp)) parts.push({ kind: 'remove', path: [...path, key], floors: [] });
    return parts;
  }

  /**
   * A removal that lists what the client had seen at a path that others have written since. If an undo restores those
   * entries, they are removed again (H35).
   */
  removalOfReplaced(whole: DocumentNode | undefined, path: Path, hint?: WireOperation): WireOperation | undefined {
    const then = !this.#sight.isWhole && nodeAt(this.#sight.seenVersion?.()?.root, path);
    if (!then || sameNode(then, nodeAt(whole, path))) return undefined;
    const [stamps, kept] = [stampsOf(then), this.#keptBy(whole, { kind: 'remove', path, floors: [] })];
    const seen = stamps.filter((stamp) => this.#sight.has(stamp) && !isAmong(kept, stamp));
    const floors = seen.length === stamps.length ? floorsOf(then, path, true) : [];
    return { observed: distinctDots([...seen, ...(hint?.observed ?? [])]), kind: 'remove', path, floors };
  }

  /** H24. @throws {TransactionConflictError} it is not known whether the client had seen a restored entry */
  checkOriginals(whole: DocumentNode | undefined, path: Path): void {
    const node = this.#hasUnseenRestored && nodeAt(whole, path);
    if (!node || !stampsOf(node).some((stamp) => this.#isUnseen(stamp) && this.#sight.isInDoubt?.(stamp))) return;
    throw new TransactionConflictError(
      `an undo has restored ${nameOf(path)}, and too many writes hide what this removal had seen: base it on a newer token`,
      { isLasting: true },
    );
  }

  /** H24. @throws {TransactionConflictError} an undo has made one number of seen and unseen increments */
  checkReset(whole: DocumentNode | undefined, path: Path): void {
    const { map, counter } = (this.#hasUnseenRestored && nodeAt(whole, path)) || {};
    for (const key of map?.keys() ?? []) this.checkReset(whole, [...path, key]);
    if (!counter?.bases.some(({ stamp }) => isRestored(stamp) && this.#isUnseen(stamp))) return;
    const then = this.#sight.stateThen();
    if (then && !nodeAt(then.root, path)?.counter) return;
    throw new TransactionConflictError(
      `an undo has restored ${nameOf(path)} with counts that this removal had not seen: base it on a newer token`,
      { isLasting: true },
    );
  }

  /** @throws {TransactionConflictError} a part of the node has too many concurrent entries */
  checkSiblings(whole: DocumentNode | undefined, path: Path): void {
    const { registers = [], map, counter } = (!this.isWhole && nodeAt(whole, path)) || {};
    const most = Math.max(registers.length, map?.presence.length ?? 0, counter?.presence.length ?? 0);
    if (most <= documentLimits.siblings) return;
    throw new TransactionConflictError(
      `${nameOf(path)} has ${documentLimits.siblings} writes that this one had not seen: base it on a newer token, and name its client`,
      { isLasting: true },
    );
  }

  /** The counter at a path, if it has counted something that the client had not seen. */
  countedUnseen(whole: DocumentNode | undefined, path: Path): Counter | undefined {
    const counter = this.isWhole ? undefined : nodeAt(whole, path)?.counter;
    const isUnseen = counter?.cells.length && counter.presence.some((stamp) => this.#isUnseen(stamp));
    return isUnseen ? counter : undefined;
  }

  /** Whether the reset of a counter with unseen increments takes all that the client had seen of it. */
  resetsExactly(former: DocumentState | undefined, path: Path): boolean {
    const presence = nodeAt(former?.root, path)?.counter?.presence ?? [];
    return this.#sight.stateThen() !== undefined && !presence.some((stamp) => this.#sight.isUnconfirmed?.(stamp));
  }

  /** The value of a counter without the increments after the client's token. */
  valueThen(counter: Counter, path: Path): number {
    const cells = counter.cells.map((cell) => {
      const { up = 0, down = 0 } = this.#cellThen(path, cell) ?? {};
      return { ...cell, up: Math.max(up, cell.upFloor), down: Math.max(down, cell.downFloor) };
    });
    return counterValue({ ...counter, cells });
  }

  /**
   * The unseen presence that an operation drops to stay within the limit. Presence has no value, and the oldest
   * says nothing that the rest does not: whoever has seen a later entry of the log has seen it, too.
   */
  #surplusPresence(whole: DocumentNode | undefined, { kind, path }: WireOperation): readonly DotName[] {
    // The root's presence entries identify the document's creators (R2), so they are left as they are.
    const node = this.isWhole || path.length === 0 ? undefined : nodeAt(whole, path);
    const part = kind === 'increment' ? node?.counter : kind === 'makeMap' ? node?.map : undefined;
    if (part === undefined || part.presence.length < documentLimits.siblings) return [];
    const unseen = part.presence.filter((stamp) => this.#isUnseen(stamp));
    return distinctDots(unseen.sort(byArrival).slice(0, 1 - documentLimits.siblings));
  }

  #isUnseen(dot: DotName): boolean {
    if (dot instanceof Stamp && isRestored(dot)) return this.#hasUnseenRestored && !this.#sight.has(dot);
    return isAmong(this.#unseen, dot) && !isFill(dot);
  }

  /** The dots that have an unseen entry within the reach of an operation. */
  #keptBy(whole: DocumentNode | undefined, operation: WireOperation): readonly DotName[] {
    const node = !this.isWhole && nodeAt(whole, operation.path);
    if (!node) return [];
    const isKept = (stamp: Stamp) => this.#isUnseen(stamp) || this.#sight.isUnseenAt?.(stamp, operation.path);
    return distinctDots(stampsOf(node, 'floors' in operation).filter(isKept));
  }

  /** A cell has the increments of all clients of its replica, so only its former totals tell them apart. */
  #seenFloors(whole: DocumentNode | undefined, floors: readonly Floor[]): readonly Floor[] {
    return floors.flatMap((floor) => {
      if (!this.countedUnseen(whole, floor.path) && !this.#isHiddenUnseen(nodeAt(whole, floor.path))) return floor;
      const then = this.#cellThen(floor.path, floor);
      return then ? { ...floor, up: then.up, down: then.down } : [];
    });
  }

  /** A write that hid a counter has dropped its presence, which told of unseen increments. */
  #isHiddenUnseen(node: DocumentNode | undefined): boolean {
    if (node === undefined) return false;
    const hiding = [...node.registers.map(({ stamp }) => stamp), ...(node.map?.presence ?? [])];
    return hiding.some((stamp) => this.#isUnseen(stamp));
  }

  #cellThen(path: Path, cell: Pick<Cell, 'origin' | 'birth'>): Cell | undefined {
    return nodeAt(this.#sight.stateThen()?.root, path)?.counter?.cells.find((then) => compareCells(then, cell) === 0);
  }
}

const nameOf = (path: Path): string => (path.length === 0 ? 'the document' : JSON.stringify(formatKeypath(path)));

function stampsOf(node: DocumentNode, isDeep = true): readonly Stamp[] {
  const stamps: Stamp[] = [];
  forEachStamp(node, (stamp) => stamps.push(stamp), isDeep);
  return stamps;
}

/** Visits every stamp that an operation may be asked about: those of hidden bases and of void resets, too. */
export function forEachStamp(node: DocumentNode, visit: (stamp: Stamp) => void, isDeep = true): void {
  if (node instanceof RegisterNode) {
    visit(node);
    return;
  }
  const { registers, map, counter } = node;
  for (const { stamp } of registers) visit(stamp);
  map?.presence.forEach(visit);
  if (isDeep) for (const [, child] of map ?? []) forEachStamp(child, visit);
  if (counter === undefined) return;
  counter.presence.forEach(visit);
  for (const { stamp } of counter.bases) visit(stamp);
  for (const { voided } of counter.cells) for (const { stamp } of voided?.resets ?? []) visit(stamp);
}
