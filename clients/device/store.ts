/** What a device shows: the confirmed rows, with the outbox replayed over them. */
import type { Predicate } from '../../replica/query/filters/filter.ts';
import { overlaps, type Path } from '../../replica/values/keypath.ts';
import type { EngineUpdate, QueuedOperation, RowUpdate } from './engine-types.ts';
import { ByDocument, entryOf } from './keyed.ts';
import { Layer, type Version } from './layer.ts';
import { Pace } from './pace.ts';
import { Changes, type IdRead, type Reads, type Scan } from './reads.ts';
import { ConfirmedRow, isGenerated, isPending, type Slot, showSame } from './row.ts';
import { Table } from './table.ts';

export interface Replaced extends IdRead {
  readonly path: Path;
}

export interface Effect {
  readonly replaced?: readonly Replaced[] | undefined;
  readonly reads: Reads;
  readonly writes: ByDocument<Slot>;
}

type Replay = (operation: QueuedOperation, over: Version) => Effect;

interface Replayed extends Pick<Effect, 'replaced'> {
  readonly operation: QueuedOperation;
  /** What the operation found by id, which includes all that it writes over. */
  readonly found: readonly (IdRead & { readonly slot: Slot })[];
  readonly scans: readonly Scan[];
  readonly writes: ByDocument<Slot>;
}

/** The views that are kept for repeated queries, besides those of watches. */
const idleViews = 32;

export class Store implements Version {
  readonly pace = new Pace();
  readonly #replay: Replay;
  readonly #tables = new Map<string, Table>();
  /** The confirmed rows of the documents that the outbox writes. */
  #beneath = new ByDocument<Slot>();
  #outbox: readonly Replayed[] = [];
  #mostViews = idleViews;

  constructor(replay: Replay) {
    this.#replay = replay;
  }

  rows(collection: string): Table {
    return entryOf(this.#tables, collection, () => new Table(this.pace));
  }

  confirmed(collection: string, id: string): Slot {
    const beneath = this.#beneath.in(collection);
    return beneath.has(id) ? beneath.get(id) : this.rows(collection).get(id);
  }

  writtenIds(collection: string): Iterable<string> {
    return this.#beneath.in(collection).keys();
  }

  /** @param isAllStale whether the scopes have changed @returns the changes of the shown rows */
  update({ rows = [], operations }: EngineUpdate, isAllStale: boolean): Changes {
    const [shown, dirty] = [new Changes(), new Changes()];
    for (const table of this.#tables.values()) table.beginUpdate();
    for (const row of rows) this.#confirm(row, shown, dirty);
    const outbox = operations ?? this.#outbox.map(({ operation }) => operation);
    const layer = new Layer(this);
    const start = this.#outbox.findIndex(({ operation }) => operation === outbox[0]);
    const [left, kept] = start < 0 ? [this.#outbox, []] : [this.#outbox.slice(0, start), this.#outbox.slice(start)];
    for (const replayed of left) addEffect(dirty, replayed);
    const isUntouched = ({ operation, scans, found }: Replayed, place: number) =>
      operation === outbox[place] && (dirty.isEmpty || !dirty.touches(scans, found));
    // Mostly, operations leave at the front and join at the end, and those between have nothing to do with the changes.
    if (!isAllStale && kept.every(isUntouched)) {
      this.#outbox = [...kept, ...this.#exchanged(left, outbox.slice(kept.length), layer)];
    } else {
      layer.put(this.#beneath);
      this.#outbox = this.#rebased(outbox, isAllStale ? [] : kept, layer, dirty);
      this.#beneath = this.#confirmedBeneath(this.#outbox);
    }
    layer.writes.each((collection, id, slot) => {
      const before = this.rows(collection).get(id);
      if (areAlike(before, slot) && isPending(before) === isPending(slot)) return;
      this.rows(collection).set(id, slot);
      shown.add(collection, id, before, slot);
    });
    return shown;
  }

  /** The oldest operation that shows its own value at one of these keypaths, whatever the confirmed row has. */
  hiderOf(replaced: readonly Replaced[]): QueuedOperation | undefined {
    const paths = new ByDocument<Path[]>();
    const written = replaced.filter(({ collection, id }) => this.#beneath.in(collection).has(id));
    for (const { collection, id, path } of written) entryOf(paths.in(collection), id, () => []).push(path);
    const hides = ({ collection, id, path }: Replaced) =>
      paths
        .in(collection)
        .get(id)
        ?.some((one) => overlaps(one, path));
    return written.length === 0 ? undefined : this.#outbox.find((one) => one.replaced?.some(hides))?.operation;
  }

  /** The confirmed rows that the outbox reads by id or writes over. */
  rowsOfOutbox(): readonly IdRead[] {
    return this.#outbox.flatMap(({ found }) => found.filter(({ collection, id }) => this.confirmed(collection, id)));
  }

  /** Drops the views that no watch reads, once there are many. */
  sweep(watched: Iterable<Reads>): void {
    if (this.#viewCount() > this.#mostViews) this.dropIdleViews(watched);
  }

  dropIdleViews(watched: Iterable<Reads>): void {
    const used = new Set<Predicate>();
    for (const reads of watched) reads.addScansTo(used);
    for (const { views } of this.#tables.values())
      for (const [key, { matches }] of views) if (!used.has(matches.isMatch)) views.delete(key);
    this.#mostViews = this.#viewCount() + idleViews;
  }

  #viewCount(): number {
    return [...this.#tables.values()].reduce((sum, { views }) => sum + views.size, 0);
  }

  #confirm([collection, id, synced]: RowUpdate, shown: Changes, dirty: Changes): void {
    const row = synced && new ConfirmedRow(collection, id, synced);
    const before = dirty.isFull ? undefined : this.confirmed(collection, id);
    // A row comes again when it enters or leaves a further scope.
    if (synced && before instanceof ConfirmedRow && before.isOf(synced)) return;
    const beneath = this.#beneath.in(collection);
    (beneath.has(id) ? beneath : this.rows(collection)).set(id, row);
    // Beneath a queued write, a row matters only to coverage, which reads by id.
    if (beneath.has(id)) shown.add(collection, id);
    else shown.add(collection, id, before, row);
    dirty.add(collection, id, before, row);
  }

  /** Takes back the writes of some operations, and runs others. */
  #exchanged(left: readonly Replayed[], joined: readonly QueuedOperation[], layer: Layer): readonly Replayed[] {
    layer.put(this.#confirmedBeneath(left));
    const added = joined.map((operation) => this.#run(operation, layer));
    const confirmed = this.#confirmedBeneath(added);
    for (const { writes } of left) writes.each((collection, id) => this.#beneath.in(collection).delete(id));
    confirmed.each((collection, id, slot) => this.#beneath.in(collection).set(id, slot));
    return added;
  }

  #confirmedBeneath(outbox: readonly Replayed[]): ByDocument<Slot> {
    const beneath = new ByDocument<Slot>();
    for (const { writes } of outbox)
      writes.each((collection, id) => beneath.in(collection).set(id, this.confirmed(collection, id)));
    return beneath;
  }

  /** @param dirty gathers each row that an operation may find or miss, unlike in its last run */
  #rebased(
    operations: readonly QueuedOperation[],
    former: readonly Replayed[],
    layer: Layer,
    dirty: Changes,
  ): readonly Replayed[] {
    const places = new Map(former.map(({ operation }, place) => [operation, place]));
    let next = 0;
    return operations.map((operation) => {
      const place = places.get(operation) ?? -1;
      const last = place >= next ? former[place] : undefined;
      if (last) {
        for (const dropped of former.slice(next, place)) addEffect(dirty, dropped);
        next = place + 1;
        if (holds(last, layer, dirty)) {
          layer.put(last.writes);
          return last;
        }
        addEffect(dirty, last);
      }
      const replayed = this.#run(operation, layer);
      addEffect(dirty, replayed);
      return replayed;
    });
  }

  #run(operation: QueuedOperation, layer: Layer): Replayed {
    const { reads, writes, replaced } = this.#replay(operation, layer);
    const ids = new ByDocument<Slot>();
    for (const { collection, id } of reads.ids) ids.in(collection).set(id, layer.rows(collection).get(id));
    const found: Replayed['found'][number][] = [];
    ids.each((collection, id, slot) => found.push({ collection, id, slot }));
    layer.put(writes);
    return { operation, found, scans: reads.scans, writes, replaced };
  }
}

const areAlike = (a: Slot, b: Slot): boolean => showSame(a, b) && isGenerated(a) === isGenerated(b);

/** Rows are compared by value: when the server confirms one write of a document, the later ones need no replay. */
const holds = ({ found, scans }: Replayed, layer: Layer, dirty: Changes): boolean =>
  found.every(({ collection, id, slot }) => areAlike(layer.rows(collection).get(id), slot)) && !dirty.touches(scans);

function addEffect(dirty: Changes, { found, writes }: Replayed): void {
  for (const { collection, id, slot } of found)
    if (writes.in(collection).has(id)) dirty.add(collection, id, slot, writes.in(collection).get(id));
}
