/**
 * The tables of a data folder, on LMDB: documents, origins, removed documents and entries of the log, and one record
 * that says up to which position they are complete. The record exists only while they are. There are two places for a
 * table: one is written beside the whole one, and replaces it in one transaction (P33).
 */

import { StoreUnavailableError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import type { StoredKeyBlock } from '../codec/idempotency-codec.ts';
import type { Origin, Position } from '../crdt/version.ts';
import { atOnce, type Steps, type Turns } from '../environment/turns.ts';
import { isLogId, isMark, isOrigin } from '../log/ids.ts';
import type { RemovedDocument } from '../log/log.ts';
import { decodeBesideHead } from '../log/manifest.ts';
import { parseNumber, seal, unseal } from '../log/sealed.ts';
import type {
  DocumentTable,
  LoadedTable,
  RecordsByDocument,
  StateVisitor,
  StoredState,
  TableChange,
  TableDocument,
  TableEnd,
  Tables,
} from '../table/table.ts';
import { copyRecords, tableToCopy } from './copy-records.ts';
import { fillingPages } from './gaps.ts';
import {
  documentKey,
  documentOfKey,
  endOfCollection,
  keyToLookUp,
  numberKey,
  numberOfKey,
  rangeAfter,
} from './keys.ts';
import {
  besideSuffix,
  clear,
  droppingEntries,
  indexesMarkKey,
  type Place,
  placesIn,
  tablesIn,
  wholeKeyOf,
} from './place.ts';
import { rewrite } from './rewrite.ts';
import { malformed, sealRecord, unsealRecord, unsealState, viewFrom } from './sealed-records.ts';
import { walkStates } from './state-walk.ts';
import type { Store, Write } from './store.ts';
import type { Table } from './table.ts';

const format = 3;
const forgottenKey = Buffer.from('forgotten');
const forgottenIn = (meta: Table): number => parseNumber(meta.get(forgottenKey)?.toString('latin1')) ?? 0;
/** Of the documents that are sealed in one step: some dozen small ones. */
const bytesPerStep = 8_192;

export class LmdbTables implements Tables {
  readonly keepEntries: boolean;
  /** As the file has it. Each heartbeat asks for it. */
  #forgotten: number;
  readonly #store: Store;
  readonly #meta: Table;
  readonly #turns: Turns;
  readonly #places: readonly [Place, Place];
  /** The table that is written beside the whole one. */
  #begun: LmdbTable | undefined;
  #whole: LmdbTable | undefined;
  #position: Position;

  constructor(store: Store, meta: Table, keepEntries: boolean, turns: Turns) {
    this.#store = store;
    this.#meta = meta;
    this.#forgotten = forgottenIn(this.#meta);
    this.#turns = turns;
    this.keepEntries = keepEntries;
    this.#places = placesIn(store);
    this.#position = this.#wholePosition();
  }

  /** Where the whole table stands; 0 if there is none. */
  get position(): Position {
    return this.#position;
  }

  async load(): Promise<LoadedTable | undefined> {
    const place = this.#wholePlace;
    const bytes = place && this.#meta.get(place.wholeKey);
    if (place === undefined || bytes === undefined) return undefined;
    const { head, ...beside } = decodeWhole(bytes);
    const origins = new Map<Origin, number>();
    for (const { key, value } of place.origins.getRange()) {
      const origin = key.toString('latin1');
      const number = parseNumber(value.toString('latin1'));
      if (!isOrigin(origin) || number === undefined) throw malformed(`the number of origin ${origin}`);
      origins.set(origin, number);
    }
    // Earlier versions write documents, but not their indexes.
    const [isIndexed] = place.indexes.getKeys({ limit: 1 });
    if (isIndexed && place.indexes.get(indexesMarkKey)?.toString('latin1') !== head.mark) await clear([place.indexes]);
    const runs = Array.from(place.runs.getRange(), ({ key, value }) => ({ last: numberOfKey(key), bytes: value }));
    const table = new LmdbTable(place, false, (change) => this.#write(table, place, change));
    this.#whole = table;
    return { ...beside, table, head, origins, runs, keys: keysIn(place) };
  }

  begin(): DocumentTable {
    const place = this.#freePlace;
    if (this.#begun) this.#begun.use.isOver = true;
    const table = new LmdbTable(place, true, (change) => this.#write(table, place, change));
    this.#begun = table;
    return table;
  }

  /**
   * Begins a table with the documents, removals and indexes of another store's whole one, as bytes.
   * @throws {StoreUnavailableError} @throws {MalformedBytesError} a record of an index is damaged
   */
  async beginWith(source: LmdbTables, signal: AbortSignal): Promise<DocumentTable> {
    const [from, to, table] = [source.#wholePlace, this.#freePlace, this.begin()];
    invariant(from !== undefined, 'only a whole table is copied');
    const suffix = from === source.#places[0] ? '' : besideSuffix;
    const named = (name: string) => tableToCopy(source.#store, `kept-${name}${suffix}`);
    // The first write clears the place.
    await table.write({ documents: [], origins: new Map(), runs: [], whole: undefined });
    await copyRecords(named('states'), this.#store, to.states, signal);
    await copyRecords(named('removed'), this.#store, to.removed, signal);
    await copyRecords(named('indexes'), this.#store, to.indexes, signal, (key, value) => {
      if (!key.equals(indexesMarkKey)) unsealRecord(value, () => 'a record of the copied indexes');
    });
    for (const name of ['states', 'removed', 'indexes'] as const)
      invariant(to[name].getCount() === from[name].getCount(), 'a copied table has all records');
    return table;
  }

  get forgotten(): number {
    return this.#begun ? 0 : this.#forgotten;
  }

  async forget(request: number, upTo: Position, signal: AbortSignal): Promise<void> {
    const [store, whole, place] = [this.#store, this.#whole, this.#wholePlace];
    invariant(place !== undefined, 'a replica forgets after a checkpoint');
    // A load that was given up has left its documents in the other place.
    if (this.#begun) this.#begun.use.isOver = true;
    this.#begun = undefined;
    await store.inTurn(() => clear(tablesIn(this.#freePlace)));
    const dropSome = async () => {
      const writes = this.#whole === whole ? droppingEntries(place, upTo) : [];
      await store.commit(writes);
      return writes.length > 0;
    };
    while (await store.inTurn(dropSome));
    await rewrite(store, this.#turns, signal, () => {
      // A load clears a place, and the new file would miss that.
      if (this.#begun || this.#whole !== whole) throw new StoreUnavailableError('the state is being loaded anew');
      return [[this.#meta, forgottenKey, Buffer.from(`${request}`)]];
    });
    // A load may have deleted the number again.
    this.#forgotten = forgottenIn(this.#meta);
  }

  /** Drops all entries of the log, which an embedded site keeps in its own. */
  async dropEntries(): Promise<void> {
    await this.#store.inTurn(() => clear(this.#places.map(({ runs }) => runs)));
  }

  get #freePlace(): Place {
    const [one, other] = this.#places;
    return this.#wholePlace === one ? other : one;
  }

  get #wholePlace(): Place | undefined {
    return this.#places.find(({ wholeKey }) => this.#meta.doesExist(wholeKey));
  }

  #wholePosition(): Position {
    const bytes = this.#wholePlace && this.#meta.get(this.#wholePlace.wholeKey);
    // `load` reports a record that does not decode.
    return parseNumber(bytes?.toString('latin1').split('\n', 3)[2]) ?? 0;
  }

  #write(table: LmdbTable, place: Place, change: TableChange): Promise<void> {
    return this.#store.inTurn(async () => {
      if (table.use.isOver) return;
      if (table.use.isFresh) {
        // A loaded state may bring back erased bytes, so this file must be rewritten again (X28).
        if (this.#meta.doesExist(forgottenKey)) await this.#store.commit([[this.#meta, forgottenKey, undefined]]);
        this.#forgotten = 0;
        await clear(tablesIn(place));
      }
      const other = this.#places.find((one) => one !== place && this.#meta.doesExist(one.wholeKey));
      const steps = this.#writesOf(place, other, change);
      // Clients may wait for a run, and it takes no time to prepare.
      const isRun = change.runs.length > 0 && change.documents.length === 0;
      await this.#store.commit(isRun ? atOnce(steps) : await this.#turns.inBackground(steps));
      table.use.isFresh = false;
      if (change.whole === undefined) return;
      this.#position = change.whole.head.position;
      if (this.#whole !== table) this.#takesPlace(table);
      // If this fails, it is cleared before it is written to again.
      if (other) await clear(tablesIn(other)).catch(() => undefined);
    });
  }

  #takesPlace(table: LmdbTable): void {
    if (this.#whole) this.#whole.use.isOver = true;
    this.#whole = table;
    this.#begun = undefined;
  }

  *#writesOf(place: Place, other: Place | undefined, change: TableChange): Steps<readonly Write[]> {
    const { documents, origins, runs, keys, indexRecords, whole } = change;
    const writes = yield* writesOfDocuments(place, documents);
    for (const [origin, number] of origins) writes.push([place.origins, Buffer.from(origin), Buffer.from(`${number}`)]);
    for (const { last, bytes } of runs) writes.push([place.runs, numberKey(last), bufferOf(bytes)]);
    if (keys) {
      for (const { number, bytes } of keys.blocks) writes.push([place.keys, numberKey(number), bufferOf(bytes)]);
      for (const key of place.keys.getKeys({ end: numberKey(keys.keptFrom) }))
        writes.push([place.keys, key, undefined]);
    }
    for (const { number, bytes } of indexRecords ?? [])
      writes.push([place.indexes, numberKey(number), bytes && sealRecord(bytes)]);
    if (whole) {
      if (indexRecords) writes.push([place.indexes, indexesMarkKey, Buffer.from(whole.head.mark)]);
      for (const key of place.runs.getKeys({ end: numberKey(whole.keptFrom + 1), limit: turnLimits.keysPerTurn }))
        writes.push([place.runs, key, undefined]);
      writes.push([this.#meta, place.wholeKey, encodeWhole(whole)]);
      if (other) writes.push([this.#meta, other.wholeKey, undefined]);
    }
    // To hand them to LMDB is a step of its own.
    yield;
    return writes;
  }
}

function* writesOfDocuments(place: Place, documents: readonly TableDocument[]): Steps<Write[]> {
  const states: Write[] = [];
  const writes: Write[] = [];
  const [anyRemoval] = place.removed.getKeys({ limit: 1 });
  let bytes = 0;
  for (const { collection, id, state, removed } of documents) {
    const key = documentKey(collection, id);
    states.push([place.states, key, state && sealRecord(state)]);
    if (removed) writes.push([place.removed, key, Buffer.from(`${removed.position}\n${removed.time}`)]);
    else if (anyRemoval && place.removed.doesExist(key)) writes.push([place.removed, key, undefined]);
    bytes += key.length + (state?.length ?? 0);
    if (bytes < bytesPerStep) continue;
    bytes = 0;
    yield;
  }
  return [...fillingPages(place.states, states), ...writes];
}

/** Whether a table may be read. */
interface Use {
  /** Nothing was written to it yet: what stands in its place is another one's. */
  isFresh: boolean;
  /** Another table took its place, or was begun in it. */
  isOver: boolean;
}

function isWritten({ isFresh, isOver }: Use): boolean {
  invariant(!isOver, 'a table is read only until another takes its place');
  return !isFresh;
}

type Decode<Content> = (bytes: Uint8Array, collection: string, id: string) => Content;

class LmdbRecords<Content> implements RecordsByDocument<Content> {
  readonly use: Use;
  readonly #records: Table;
  readonly #decode: Decode<Content>;

  constructor(records: Table, use: Use, decode: Decode<Content>) {
    this.use = use;
    this.#records = records;
    this.#decode = decode;
  }

  get(collection: string, id: string): Content | undefined {
    if (!isWritten(this.use)) return undefined;
    const key = keyToLookUp(collection, id);
    const bytes = key && this.#records.getBinaryFast(key);
    return bytes && this.#decode(bytes, collection, id);
  }

  ids(collection: string, after: string, limit: number): readonly string[] {
    if (!isWritten(this.use)) return [];
    return Array.from(
      this.#records.getKeys({ ...rangeAfter(collection, after), limit }),
      (key) => documentOfKey(key).id,
    );
  }

  collections(): readonly string[] {
    const names: string[] = [];
    if (!isWritten(this.use)) return names;
    for (let start: Buffer = Buffer.alloc(0); ;) {
      const [first] = this.#records.getKeys({ start, limit: 1 });
      if (first === undefined) return names;
      const { collection } = documentOfKey(first);
      names.push(collection);
      start = endOfCollection(collection);
    }
  }
}

class LmdbTable extends LmdbRecords<Uint8Array> implements DocumentTable {
  readonly removals: RecordsByDocument<RemovedDocument>;
  readonly write: (change: TableChange) => Promise<void>;
  readonly #place: Place;

  constructor(place: Place, isFresh: boolean, write: (change: TableChange) => Promise<void>) {
    super(place.states, { isFresh, isOver: false }, unsealState);
    this.removals = new LmdbRecords(place.removed, this.use, decodeRemoval);
    this.write = write;
    this.#place = place;
  }

  states(collection: string, after: string, bytes: number): readonly StoredState[] {
    const states: StoredState[] = [];
    let left = bytes;
    this.walk(collection, after, (id, state) => {
      states.push([id, state.slice()]);
      left -= state.length;
      return left > 0;
    });
    return states;
  }

  walk(collection: string, after: string, visit: StateVisitor, skips?: (state: Uint8Array) => boolean): void {
    if (!isWritten(this.use)) return;
    walkStates(this.#place.statesInPlace, collection, after, visit, skips);
  }

  indexRecord(number: number): Uint8Array | undefined {
    const bytes = isWritten(this.use) ? this.#place.indexes.getBinaryFast(numberKey(number)) : undefined;
    return bytes && unsealRecord(bytes, () => `record ${number} of the indexes`);
  }

  indexRecords(from: number, limit: number): readonly number[] {
    if (!isWritten(this.use)) return [];
    return Array.from(this.#place.indexes.getKeys({ start: numberKey(from), limit }), numberOfKey);
  }
}

/** Where the whole table of a store stands, which another process may hold. @throws {MalformedBytesError} */
export function checkpointIn(meta: Table): Omit<TableEnd, 'keptFrom'> | undefined {
  const bytes = meta.get(wholeKeyOf('')) ?? meta.get(wholeKeyOf(besideSuffix));
  return bytes && decodeWhole(bytes);
}

function* keysIn({ keys }: Place): Generator<StoredKeyBlock> {
  for (const { key, value } of keys.getRange()) yield { number: numberOfKey(key), bytes: value };
}

function decodeRemoval(bytes: Uint8Array, collection: string, id: string): RemovedDocument {
  const [position, time] = bufferOf(viewFrom(bytes, 0)).toString('latin1').split('\n').map(parseNumber);
  if (position === undefined || time === undefined) throw malformed(`where ${JSON.stringify(id)} was removed`);
  return { collection, id, position, time };
}

/** A view, as copying large values takes time. */
const bufferOf = ({ buffer, byteOffset, byteLength }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, byteLength);

function encodeWhole({ head, closedLogs, skipped, documentFormat, newestTime }: TableEnd): Buffer {
  const beside = Buffer.from(JSON.stringify({ closedLogs, skipped, documentFormat, newestTime }));
  return seal(format, [head.log, head.position, head.mark], beside);
}

function decodeWhole(bytes: Buffer): Omit<TableEnd, 'keptFrom'> {
  const { fields, body } = unseal('the state in DATA_DIR', format, 3, bytes);
  const [log, positionText, mark] = fields;
  const position = parseNumber(positionText);
  if (!isLogId(log) || position === undefined || !isMark(mark)) throw malformed('where it stands');
  return { head: { log, position, mark }, ...decodeBesideHead(body) };
}
