/**
 * Edits maps while operations are applied. Trees are immutable values; but one run of operations (a transaction, or a
 * draft between two reads of its state) copies a map once and then writes into its own copy, so a transaction that
 * writes many keys costs one step for each.
 * Source: transients, as in Clojure's persistent collections.
 */

import type { Value } from '../values/value.ts';
import { type Backfill, isFill } from './backfill.ts';
import { backfillStamp } from './backfill-stamp.ts';
import { resetSeen } from './counter.ts';
import type { DocumentNode, DocumentState, Liveness } from './document-node.ts';
import { MapNode } from './map-node.ts';
import { livenessOf, nodeOf } from './node.ts';
import { isSameDot } from './observed.ts';
import type { Original } from './originals.ts';
import { dropStamps, makeStamp, type Stamp } from './stamp.ts';
import { CounterNode, RegisterNode } from './tree.ts';
import type { Writer } from './version.ts';
import { NarrowWriter } from './writers.ts';

/** One run of operations by one writer. No other code may hold a node that it created until end() is called. */
export class Edit {
  /** The writer of the operation that is being applied. */
  writer: Writer;
  readonly #transaction: Writer;
  /** The map copied or created last; it may be written into. */
  #own: MapNode | undefined;
  /** The maps copied or created before. */
  #others: Set<MapNode> | undefined;
  /** Whether one of these maps has gained keys. */
  #hasGrown = false;
  /** The entry put last into a map, if its stamp is the writer's own. */
  #entry: Stamp | undefined;
  #stamp: Stamp | undefined;
  #defaultStamp: Stamp | undefined;
  #earlierStamp: Stamp | undefined;
  #original: Original | undefined;
  /** The last backfill, and the stamp that its first operation found. */
  #judged: { readonly backfill: Backfill; readonly stamp: Stamp | undefined } | undefined;
  #inherited: Stamp | undefined;

  constructor(writer: Writer) {
    this.writer = writer;
    this.#transaction = writer;
  }

  stamp(isDefault: boolean): Stamp {
    if (this.#inherited) return this.#inherited;
    if (this.#original) return this.#make(isDefault);
    if (this.writer !== this.#transaction) {
      if (isDefault) return this.#make(true);
      this.#earlierStamp ??= this.#make(false);
      return this.#earlierStamp;
    }
    if (!isDefault) {
      this.#stamp ??= this.#make(false);
      return this.#stamp;
    }
    this.#defaultStamp ??= this.#make(true);
    return this.#defaultStamp;
  }

  /** Applies an operation of an undo, whose entry gets the time and mark of its original (H24). */
  restoring<Result>(original: Original, apply: () => Result): Result {
    this.#original = original;
    const result = apply();
    this.#original = undefined;
    return result;
  }

  /**
   * Applies an operation of a backfill, unless concurrent writes have overtaken it (M39).
   * @returns the new root
   */
  backfilling(
    root: DocumentNode | undefined,
    backfill: Backfill,
    apply: () => DocumentNode | undefined,
  ): DocumentNode | undefined {
    const transaction = this.#transaction;
    if (this.#judged?.backfill !== backfill)
      this.#judged = { backfill, stamp: backfillStamp(root, backfill, transaction) };
    const { stamp } = this.#judged;
    if (stamp === undefined) return root;
    const keepsSiblings = backfill.kind === 'rewrite' || backfill.kind === 'add';
    this.#inherited = stamp;
    // `covers` is called first, so that a spoke records the dot in `observed` for a hub that skips backfills (S3).
    const applied = this.narrowed((dot) => (transaction.covers(dot) && !keepsSiblings) || isSameDot(dot, stamp), apply);
    this.#inherited = undefined;
    return applied;
  }

  /** Drops the fills at the node and below it, whether the writer had seen them or not. */
  dropFills(node: DocumentNode): DocumentNode | undefined {
    if (this.#inherited) return node;
    const { writer } = this;
    this.writer = new NarrowWriter(writer, isFill);
    const kept = this.dropNode(node);
    this.writer = writer;
    return kept;
  }

  /**
   * Applies an operation that covers only the listed dots and its own (M29). Its entries get the backdated time and the
   * client (M30).
   */
  narrowed<Result>(covers: Writer['covers'], apply: () => Result): Result {
    const transaction = this.#transaction;
    const { origin, number } = transaction;
    this.writer = new NarrowWriter(
      transaction,
      (dot) => (dot.number === number && dot.origin === origin) || covers(dot),
    );
    const result = apply();
    this.writer = transaction;
    // The record of the document's last write keeps the transaction's own time, from which replicas learn the newest
    // time in the log.
    this.#entry = undefined;
    return result;
  }

  /** @param stamp the stamp of its presence */
  newMap(stamp: Stamp): MapNode {
    return this.#take(MapNode.present(stamp));
  }

  /** The map with its presence replaced. */
  withPresence(map: MapNode | undefined, presence: readonly Stamp[]): MapNode {
    const [stamp] = presence;
    if (map === undefined) return this.#take(MapNode.empty(stamp ?? this.stamp(false), presence));
    const own = this.#ownMap(map);
    own.setPresence(presence);
    return own;
  }

  /**
   * The map with one child replaced; undefined removes the child.
   * @param was the liveness of the former child, from before anything below it was changed in place
   */
  withChild(map: MapNode | undefined, key: string, child: DocumentNode | undefined, was: Liveness): MapNode {
    const own = map === undefined ? this.#take(MapNode.empty(this.stamp(false), [])) : this.#ownMap(map);
    if (child === undefined) {
      this.#entry = undefined;
      own.deleteChild(key, was);
      return own;
    }
    this.#entry = this.#isEntry(child) ? child : undefined;
    const size = own.size;
    own.setChild(key, child, was, livenessOf(child));
    this.#hasGrown ||= own.size > size;
    return own;
  }

  /**
   * The fast path of an assignment. Undefined if the key holds something that the writer has not seen, or that needs
   * the general path.
   */
  withRegister(map: MapNode, key: string, value: Value): MapNode | undefined {
    const place = map.placeFor(key, this.writer);
    if (place < 0) return undefined;
    const own = this.#ownMap(map);
    this.#hasGrown ||= place === own.size;
    this.#entry = own.putRegister(key, place, this.stamp(false), value);
    return own;
  }

  /** Drops all covered entries in the map and below it, bases included. Cells stay. */
  dropMap(map: MapNode | undefined): MapNode | undefined {
    if (map === undefined) return undefined;
    const presence = dropStamps(map.presence, this.writer);
    const own = MapNode.empty(map, presence);
    let changed = presence.length !== map.presence.length;
    for (const [key, child] of map) {
      const kept = this.dropNode(child);
      changed ||= kept !== child;
      if (kept !== undefined) own.setChild(key, kept, 0, livenessOf(kept));
    }
    if (!changed) return map;
    this.#take(own);
    this.#entry = undefined;
    this.#hasGrown = true;
    return own;
  }

  /** Drops all covered entries at the node and below it, bases included. Cells stay. */
  dropNode(node: DocumentNode): DocumentNode | undefined {
    const { writer } = this;
    if (node instanceof RegisterNode) return writer.covers(node.stamp) ? undefined : node;
    const { counter: former } = node;
    const registers = node.registers.filter(({ stamp }) => !writer.covers(stamp));
    const map = this.dropMap(node.map);
    const counter = former && {
      presence: dropStamps(former.presence, writer),
      bases: former.bases.filter(({ stamp }) => !writer.covers(stamp)),
      cells: resetSeen(former.cells, writer),
    };
    const unchanged =
      registers.length === node.registers.length &&
      map === node.map &&
      counter?.presence === former?.presence &&
      counter?.bases.length === former?.bases.length &&
      counter?.cells === former?.cells;
    return unchanged ? node : nodeOf(registers, map, counter);
  }

  /**
   * Ends the edit: returns the document state with this root. From now on the nodes are immutable.
   * @param lastStamp the stamp of the last touch, if that is not the writer's own
   */
  end(root: DocumentNode | undefined, lastStamp = this.#entry ?? this.stamp(false)): DocumentState | undefined {
    const document = root?.map && this.#ownMap(root.map);
    document?.setLastWriter(lastStamp);
    if (this.#hasGrown) {
      this.#own?.compact();
      for (const own of this.#others ?? []) own.compact();
    }
    this.#own = undefined;
    this.#others = undefined;
    this.#entry = undefined;
    this.#hasGrown = false;
    return document;
  }

  #isEntry(child: DocumentNode): child is RegisterNode | CounterNode {
    return (
      (child instanceof RegisterNode || child instanceof CounterNode) &&
      child.number === this.writer.number &&
      !child.isEarlier &&
      child.origin === this.writer.origin
    );
  }

  #make(isDefault: boolean): Stamp {
    const { log, position, origin, number, time, earlier } = this.#transaction;
    if (earlier === undefined) return makeStamp(log, position, origin, number, time, isDefault);
    const by = { client: this.#original?.mark ?? earlier.client, isEarlier: this.writer !== this.#transaction };
    const earlierTime = this.#original ? Math.min(this.#original.time, time) : earlier.time;
    return makeStamp(log, position, origin, number, by.isEarlier ? earlierTime : time, isDefault, by);
  }

  #ownMap(map: MapNode): MapNode {
    return map === this.#own || this.#others?.has(map) ? map : this.#take(map.copy());
  }

  #take(made: MapNode): MapNode {
    if (this.#own !== undefined) {
      this.#others ??= new Set();
      this.#others.add(this.#own);
    }
    this.#own = made;
    return made;
  }
}
