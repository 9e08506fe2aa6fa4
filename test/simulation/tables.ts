/** The checkpoints on a simulated disk. */
import { MalformedBytesError } from '../../common/errors.ts';
import type { StoredKeyBlock } from '../../replica/codec/idempotency-codec.ts';
import type { Origin } from '../../replica/crdt/version.ts';
import { decodeRun, encodeRun } from '../../replica/log/run.ts';
import type {
  DocumentTable,
  LoadedTable,
  StoredState,
  TableChange,
  TableDocument,
  TableRun,
  Tables,
} from '../../replica/table/table.ts';
import { compareStrings, sortStrings } from '../../replica/values/value.ts';

export interface Checkpoints {
  readonly kept: KeptContents;
  /** The next checkpoint while it is being written. It replaces `kept` once it is complete. */
  readonly keptAnew: KeptContents | undefined;
}

/** A checkpoint. It is complete if `whole` says at which head it was taken. */
export interface KeptContents {
  /** Of all tables that there ever were on this disk. */
  readonly number: number;
  readonly whole: TableChange['whole'];
  readonly documents: ReadonlyMap<string, TableDocument>;
  readonly origins: ReadonlyMap<Origin, number>;
  readonly runs: readonly TableRun[];
  readonly keys: readonly StoredKeyBlock[];
  /** By number. */
  readonly indexRecords: ReadonlyMap<number, Uint8Array>;
  /** The last request to forget. */
  readonly forgotten: number;
}

export const nothingKept: KeptContents = {
  number: 0,
  whole: undefined,
  documents: new Map(),
  origins: new Map(),
  runs: [],
  keys: [],
  indexRecords: new Map(),
  forgotten: 0,
};

/** A process's way to its disk. */
interface DiskAccess {
  shown(): Checkpoints;
  read<Answer>(of: (contents: Checkpoints) => Answer): Promise<Answer>;
  change(of: (contents: Checkpoints) => Checkpoints): Promise<void>;
}

export class SimulatedTables implements Tables {
  readonly keepEntries = true;
  readonly #disk: DiskAccess;
  #newest: number;
  /** The number of the table that was begun last, unless `forget` has dropped that table. */
  #current: number;

  constructor(disk: DiskAccess) {
    this.#disk = disk;
    this.#newest = disk.shown().kept.number;
    this.#current = this.#newest;
  }

  get forgotten(): number {
    const { kept } = this.#disk.shown();
    return kept.number === this.#current ? kept.forgotten : 0;
  }

  load(): Promise<LoadedTable | undefined> {
    return this.#disk.read(({ kept }) => loadedTable(kept, new SimulatedTable(this.#disk, kept.number)));
  }

  begin(): DocumentTable {
    this.#newest += 1;
    this.#current = this.#newest;
    return new SimulatedTable(this.#disk, this.#newest);
  }

  forget(request: number, upTo: number): Promise<void> {
    this.#current = this.#disk.shown().kept.number;
    return this.#disk.change((contents) => {
      const kept = { ...contents.kept, runs: runsAfter(contents.kept.runs, upTo), forgotten: request };
      return { kept, keptAnew: undefined };
    });
  }
}

function runsAfter(runs: readonly TableRun[], position: number): readonly TableRun[] {
  return runs.flatMap((run) => {
    const [first, ...others] = decodeRun(run.bytes).filter(({ last }) => last > position);
    return first ? [{ ...run, bytes: encodeRun([first, ...others]) }] : [];
  });
}

class SimulatedTable implements DocumentTable {
  readonly removals: DocumentTable['removals'] = {
    get: (collection, id) => this.#contents?.documents.get(`${collection} ${id}`)?.removed,
    ids: (collection, after, limit) => idsIn(this.#having('removed'), collection, after, limit),
    collections: () => collectionsIn(this.#having('removed')),
  };
  readonly #disk: DiskAccess;
  readonly #number: number;

  constructor(disk: DiskAccess, number: number) {
    this.#disk = disk;
    this.#number = number;
  }

  get(collection: string, id: string): Uint8Array | undefined {
    const state = this.#contents?.documents.get(`${collection} ${id}`)?.state;
    // As a checksum shows it.
    if (state?.length === 0) throw new MalformedBytesError(`the state of document ${id} is damaged`);
    return state;
  }

  ids(collection: string, after: string, limit: number): readonly string[] {
    return idsIn(this.#having('state'), collection, after, limit);
  }

  states(collection: string, after: string): readonly StoredState[] {
    return this.ids(collection, after, Number.POSITIVE_INFINITY).flatMap((id) => {
      const state = this.get(collection, id);
      return state === undefined ? [] : [[id, state] as const];
    });
  }

  collections(): readonly string[] {
    return collectionsIn(this.#having('state'));
  }

  indexRecord(number: number): Uint8Array | undefined {
    return this.#contents?.indexRecords.get(number);
  }

  indexRecords(from: number, limit: number): readonly number[] {
    const numbers = [...(this.#contents?.indexRecords.keys() ?? [])].filter((number) => number >= from);
    return numbers.sort((a, b) => a - b).slice(0, limit);
  }

  write(change: TableChange): Promise<void> {
    return this.#disk.change((contents) => withChange(contents, this.#number, change));
  }

  get #contents(): KeptContents | undefined {
    const { kept, keptAnew } = this.#disk.shown();
    return [kept, keptAnew].find((one) => one?.number === this.#number);
  }

  #having(part: 'state' | 'removed'): readonly TableDocument[] {
    return [...(this.#contents?.documents.values() ?? [])].filter((document) => document[part] !== undefined);
  }
}

function idsIn(
  documents: readonly TableDocument[],
  collection: string,
  after: string,
  limit: number,
): readonly string[] {
  const ids = documents.filter((document) => document.collection === collection).map(({ id }) => id);
  return sortStrings(ids.filter((id) => compareStrings(id, after) > 0)).slice(0, limit);
}

const collectionsIn = (documents: readonly TableDocument[]) => [
  ...new Set(documents.map(({ collection }) => collection)),
];

function withChange(contents: Checkpoints, number: number, change: TableChange): Checkpoints {
  const { kept, keptAnew } = contents;
  if (kept.number === number) return { ...contents, kept: changed(kept, change) };
  // A table that was begun before is nobody's any more.
  if (number < (keptAnew?.number ?? kept.number)) return contents;
  const next = changed(keptAnew?.number === number ? keptAnew : { ...nothingKept, number }, change);
  return change.whole ? { ...contents, kept: next, keptAnew: undefined } : { ...contents, keptAnew: next };
}

function changed(before: KeptContents, change: TableChange): KeptContents {
  const { number, whole, documents, origins, runs, keys } = before;
  const indexRecords = new Map(change.whole && !change.indexRecords ? [] : before.indexRecords);
  for (const record of change.indexRecords ?? [])
    if (record.bytes) indexRecords.set(record.number, record.bytes);
    else indexRecords.delete(record.number);
  const kept = new Map(documents);
  for (const document of change.documents) kept.set(`${document.collection} ${document.id}`, document);
  const { keptFrom = 0 } = change.whole ?? {};
  const blocks = new Map([...keys, ...(change.keys?.blocks ?? [])].map((block) => [block.number, block]));
  return {
    number,
    whole: change.whole ?? whole,
    documents: kept,
    origins: new Map([...origins, ...change.origins]),
    runs: [...runs.filter(({ last }) => last > keptFrom), ...change.runs],
    keys: [...blocks.values()].filter((block) => block.number >= (change.keys?.keptFrom ?? 0)),
    indexRecords,
    forgotten: before.forgotten,
  };
}

function loadedTable(kept: KeptContents, table: DocumentTable): LoadedTable | undefined {
  const { whole, origins, runs, keys } = kept;
  if (!whole) return undefined;
  return { ...whole, table, origins, runs, keys };
}
