/**
 * What a spoke stores about its link, as documents. So it is rolled back together with the other documents, and is a
 * part of checkpoints, snapshots and backups. See docs/internals/formats.md, "System collections".
 */

import { MalformedBytesError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { ChunkRecord } from '../codec/chunk-codec.ts';
import { decodeDelta, encodeDelta } from '../codec/delta-codec.ts';
import type { Delta, DocumentName, Numbers, WireOperation } from '../crdt/delta.ts';
import { applyOperations, documentValue, valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Head, Origin } from '../crdt/version.ts';
import { DraftWriter } from '../crdt/writers.ts';
import { atOnce } from '../environment/turns.ts';
import { hubCollection } from '../values/collections.ts';
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import type { Answer } from './questions.ts';

export const backlogCollection = '__backlog';
export const incomingCollection = '__incoming';

export interface StateReader {
  state(collection: string, id: string): DocumentState | undefined;
}

/** The documents with a number for each origin. `previous` has the last numbers in the backlog. */
export type NumbersName = 'confirmed' | 'seen' | 'previous';
export type RecordName = NumbersName | 'link' | 'backlog';

const recordNames: readonly RecordName[] = ['backlog', 'confirmed', 'link', 'previous', 'seen'];

/** What refreshes set. The bridge decides all of it. */
export type Settings = {
  readonly name: string;
  readonly shared: readonly string[];
  readonly writable: readonly string[];
  /** As `filtersText` gives them. */
  readonly filters: string;
  /** The hub's last answers about tokens (S19). */
  readonly answers: readonly Answer[];
  /** Shared collections that may still have documents from before they were shared. */
  readonly adopting: readonly string[];
  readonly cursor: readonly [log: string, position: number, mark: string, scope: string] | null;
  /**
   * `__hubMarks` has the hub's chain hashes after this position, for as long as the cursor has this chain hash (S19).
   */
  readonly marks: readonly [after: number, cursorMark: string] | null;
  /** S10. The last comparison, and the documents in which it found a difference without a cause. */
  readonly comparedAt: number;
  readonly differences: number;
  /** S37. The filters of that comparison, if the scope has changed since. */
  readonly comparedFilters: string | null;
  /** The number of pages in `__incoming`, of a refresh that is not complete yet. */
  readonly stored: number;
  /** The pages in `__incoming` that are not installed yet. */
  readonly placing: readonly [next: number, count: number] | null;
  /**
   * The serial number of the last record that left the backlog, and since when the records up to each serial number are
   * confirmed.
   */
  readonly dropped: number;
  readonly confirmedAt: readonly (readonly [milliseconds: number, count: number])[];
  /**
   * Whether the spoke's log voids the retry of a request that the hub has run. Set once the site has format 6: replicas
   * that do not read it would apply such a retry, and so diverge.
   */
  readonly voidsSecondRuns?: true;
};

export const noSettings: Settings = {
  name: '',
  shared: [],
  writable: [],
  filters: '[]',
  answers: [],
  adopting: [],
  cursor: null,
  marks: null,
  comparedAt: 0,
  differences: 0,
  comparedFilters: null,
  stored: 0,
  placing: null,
  dropped: 0,
  confirmedAt: [],
};

export interface BacklogRecord {
  readonly delta: Delta;
  readonly bytes: Uint8Array;
  /** Whether it was void at the spoke. The hub judges it anew. */
  readonly wasVoid: boolean;
  /** Of all records that ever came before it. */
  readonly bytesBefore: number;
}

/** The records never merge, so one writer serves for all. */
const writer = new DraftWriter('hub', 1, 1);
const countDigits = 12;
const recordPath = ['record'];

const settingsByState = new WeakMap<DocumentState, Settings>();

export class HubRecords {
  readonly #states: StateReader;

  constructor(states: StateReader) {
    this.#states = states;
  }

  /** Names the last refresh that counted; empty if the site was never linked. */
  get revision(): string {
    return String(this.#field('link', 'revision') ?? '');
  }

  get settings(): Settings {
    const state = this.document('link');
    if (state === undefined) return noSettings;
    // Only bridges of this site write them.
    return settingsByState.getOrInsertComputed(state, () => ({ ...noSettings, ...documentValue(state) }) as Settings);
  }

  get cursor(): Head | undefined {
    const { cursor } = this.settings;
    return cursor ? { log: cursor[0], position: cursor[1], mark: cursor[2] } : undefined;
  }

  /** The count of the last record of the backlog. */
  get newest(): number {
    return Number(this.#field('backlog', 'newest') ?? 0);
  }

  /** All records up to this count are confirmed. */
  get settled(): number {
    return Number(this.#field('backlog', 'settled') ?? 0);
  }

  /** Of all records that there ever were. */
  get bytes(): number {
    return Number(this.#field('backlog', 'bytes') ?? 0);
  }

  get unsettledBytes(): number {
    return Number(this.#field('backlog', 'unsettledBytes') ?? 0);
  }

  /** S19. The origins that wrote to the backlog last, the newest first. */
  get latest(): readonly Origin[] {
    const origins = this.#field('backlog', 'latest');
    return Array.isArray(origins) ? origins : [];
  }

  number(name: NumbersName, origin: Origin): number {
    return Number(this.#field(name, origin) ?? 0);
  }

  numbers(name: NumbersName): Numbers {
    const state = this.document(name);
    return new Map(Object.entries(state ? documentValue(state) : {}).map(([origin, at]) => [origin, Number(at)]));
  }

  /** S15. Whether one of these numbers of the hub is lower than the one that it has confirmed. */
  goesBack(confirmed: Numbers): boolean {
    return [...confirmed].some(([origin, number]) => number < this.number('confirmed', origin));
  }

  document(name: RecordName): DocumentState | undefined {
    return this.#states.state(hubCollection, name);
  }

  /**
   * All these records, for a snapshot. It must have them as of its beginning, or a loader would take the refreshes that
   * it replays for void.
   */
  all(): readonly ChunkRecord[] {
    return recordNames.flatMap((id) => {
      const state = this.document(id);
      return state ? [{ collection: hubCollection, id, state }] : [];
    });
  }

  /** Undefined if it is dropped. @throws {MalformedBytesError} @throws {UnknownFormatError} */
  record(count: number): BacklogRecord | undefined {
    const { collection, id } = backlogKey(count);
    const value = recordIn(this.#states.state(collection, id));
    if (value === undefined) return undefined;
    const [text, wasVoid, bytesBefore]: readonly Value[] = Array.isArray(value) ? value : [];
    if (typeof text !== 'string' || typeof wasVoid !== 'boolean' || typeof bytesBefore !== 'number')
      throw new MalformedBytesError(`the record ${id} of the backlog is damaged`);
    const bytes = Buffer.from(text, 'base64');
    return { delta: decodeDelta(bytes), bytes, wasVoid, bytesBefore };
  }

  #field(name: RecordName, key: string): Value | undefined {
    const state = this.document(name);
    return state && valueAt(state, [key]);
  }
}

const idOf = (count: number): string => count.toString(16).padStart(countDigits, '0');

export const backlogKey = (count: number): DocumentName => ({ collection: backlogCollection, id: idOf(count) });

export const incomingKey = (page: number): DocumentName => ({ collection: incomingCollection, id: idOf(page) });

export const recordIn = (state: DocumentState | undefined): Value | undefined => state && valueAt(state, recordPath);

export const recordDocument = (record: Value): DocumentState => withFields(undefined, [['record', record]]);

export function backlogDocument(delta: Delta, wasVoid: boolean, bytesBefore: number) {
  const bytes = Buffer.from(atOnce(encodeDelta(delta)));
  return { state: recordDocument([bytes.toString('base64'), wasVoid, bytesBefore]), bytes: bytes.length };
}

/** The operations that make a document, and set some of its fields. */
export function assigning(fields: Iterable<readonly [string, Value]>): readonly WireOperation[] {
  const operations: WireOperation[] = [{ kind: 'makeMap', path: [], isDefault: false }];
  for (const [key, value] of fields)
    operations.push({ kind: 'assign', path: [key], value, floors: [], isDefault: false });
  return operations;
}

export function withFields(state: DocumentState | undefined, fields: Iterable<readonly [string, Value]>) {
  const changed = applyOperations(state, assigning(fields), writer);
  invariant(changed !== undefined, 'a map leaves a document');
  return changed;
}

/** Stores each value whole. Without a state to begin with, the result is a remnant. */
export const withValuesAt = (state: DocumentState | undefined, values: Iterable<readonly [Path, Value]>) =>
  applyOperations(
    state,
    Array.from(values, ([path, value]) => ({ kind: 'assign', path, value, floors: [], isDefault: false })),
    writer,
  );
