/**
 * Sites as far as merging goes: replicas that stage, append, apply, restart over a journal, save and load snapshots
 * chunk by chunk, hand on after their log was rolled back, and bridges between sites. Some documents, in two chunks.
 */

import { TypeMismatchError } from '../../../common/errors.ts';
import { type ChunkRecord, decodeChunk, encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { decodeDelta } from '../../../replica/codec/delta-codec.ts';
import type { Delta, Idempotency } from '../../../replica/crdt/delta.ts';
import { applyOperations, applyVoid } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { SeenPart } from '../../../replica/crdt/seen-part.ts';
import type { Context, LogId, Origin, Placed, Position } from '../../../replica/crdt/version.ts';
import { DeltaWriter, DraftWriter, ObservingWriter } from '../../../replica/crdt/writers.ts';
import { DocumentDraft } from '../../../replica/crdt/writes.ts';
import { contextAfter } from '../../../replica/names/spoke-names.ts';
import { encodeDelta } from '../encoders.ts';
import { isCounter, type Request } from './arbitraries.ts';
import { Client, type ClientWrite } from './clients.ts';
import type { Made } from './model.ts';

export const ids = ['a', 'b', 'c'] as const;
type Id = (typeof ids)[number];
const collection = 'things';

/** The chunks of a snapshot. */
const chunks = [0, 1] as const;
const chunkOf = (id: string): number => (id === 'c' ? 1 : 0);

type States = ReadonlyMap<string, DocumentState>;

/** The documents of one chunk at a position. */
interface Chunk {
  readonly label: Position;
  readonly bytes: Uint8Array;
}

export interface Write {
  readonly id: Id;
  readonly request: Request;
  /** Within a transaction that was made earlier. */
  readonly isAsOfNow?: boolean;
}

/** A transaction in a log, or on its way into one. Its context is cut anew for each log that it is handed on to. */
interface Carried {
  readonly made: Made;
  readonly delta: Delta;
  /** Of all with the same key, the first in a log counts. */
  readonly key: number | undefined;
}

interface LogEntry extends Carried {
  readonly place: Placed;
}

export interface View {
  readonly states: States;
  readonly history: ReadonlySet<Made>;
  /** The history without its void transactions. */
  readonly counted: ReadonlySet<Made>;
}

/** M26. The keys that came before, in the order of a log: says of each transaction whether it is void. */
class Keys {
  readonly #taken = new Set<number>();

  isVoid({ key }: Carried): boolean {
    if (key === undefined) return false;
    if (this.#taken.has(key)) return true;
    this.#taken.add(key);
    return false;
  }
}

export class Site {
  log: LogId;
  /** The transactions with which the log began. */
  base: ReadonlyMap<Made, LogEntry> = new Map();
  entries: LogEntry[] = [];
  /** The snapshot. Each chunk has a position of its own. */
  chunks: Chunk[] = chunks.map(() => ({ label: 0, bytes: encodeChunk([]) }));
  /** By position: the encoded state of the replicas there. All must be equal to the byte. */
  readonly heldAt = new Map<Position, string>();
  readonly replicas: Replica[] = [];
  readonly ancestry = new Map<LogId, ReadonlyMap<LogId, Position>>();
  /** S3. Whether its transactions also go to other sites. */
  readonly isLinked: boolean;

  constructor(log: LogId, isLinked: boolean) {
    this.log = log;
    this.isLinked = isLinked;
  }

  has(made: Made): boolean {
    return this.base.has(made) || this.entries.some((entry) => entry.made === made);
  }

  /** Whether it has all that the transaction saw, and not the transaction. */
  takes({ made }: Carried): boolean {
    return !this.has(made) && [...made.seen].every((seen) => this.has(seen));
  }

  append(carried: Carried): void {
    if (!this.takes(carried)) return;
    this.entries.push({ ...carried, place: { log: this.log, position: this.entries.length + 1 } });
  }
}

export class Replica {
  readonly site: Site;
  readonly name: string;
  origin: Origin;
  number = 0;
  /** The position up to which the site's log is applied. */
  position = 0;
  prefix: States = new Map();
  /** The transactions in the prefix. */
  applied = new Map<Made, LogEntry>();
  /** Transactions that this replica made or took over, and that have not come back through the log. */
  pending: Carried[] = [];
  restarts = 0;

  constructor(site: Site, name: string) {
    this.site = site;
    this.name = name;
    this.origin = `${name}.0`;
  }

  view(): View {
    let states = this.prefix;
    const keys = new Keys();
    const counted = new Set<Made>();
    for (const carried of this.applied.values()) if (!keys.isVoid(carried)) counted.add(carried.made);
    for (const carried of this.pending) {
      const isVoid = keys.isVoid(carried);
      if (!isVoid) counted.add(carried.made);
      states = this.#applied(states, carried, undefined, isVoid);
    }
    return { states, history: new Set([...this.applied.keys(), ...this.pending.map(({ made }) => made)]), counted };
  }

  /** @returns the drafts, by id */
  write(writes: readonly Write[], time: number, key: number | undefined, client?: ClientWrite) {
    const { states, history } = this.view();
    const number = this.number + 1;
    const { earlier, knowledge } = client ?? {};
    const writer = new DraftWriter(this.origin, number, time, earlier);
    const drafts = new Map<string, DocumentDraft>();
    for (const { id, request, isAsOfNow = false } of writes) {
      const sight = drafts.has(id) ? undefined : client?.sightOf(id);
      const seen = sight && new SeenPart(states.get(id), writer, sight);
      const draft = drafts.get(id) ?? new DocumentDraft(states.get(id), writer, seen);
      draft.isAsOfNow = isAsOfNow;
      ask(draft, request);
      drafts.set(id, draft);
    }
    const operations = [...drafts].flatMap(([id, draft]) =>
      draft.operations.length === 0 ? [] : [{ collection, id, operations: draft.operations }],
    );
    if (operations.length === 0) return drafts;
    const idempotency = key === undefined ? undefined : idempotencyOf(key);
    const observing = new ObservingWriter(this.origin, number, time);
    for (const touched of operations) applyOperations(states.get(touched.id), touched.operations, observing);
    const fields = { idempotency, earlier, observed: this.site.isLinked ? observing.observed : undefined };
    const delta = { origin: this.origin, number, context: this.#context(), time, operations, ...fields };
    this.number = number;
    // Peers receive the delta as bytes.
    const travelled = decodeDelta(encodeDelta(delta));
    const made = { delta: travelled, seen: history, knowledge };
    this.pending.push({ made, delta: travelled, key });
    return drafts;
  }

  /** Its oldest transaction that the log lacks. */
  get unsent(): Carried | undefined {
    return this.pending.find(({ made }) => !this.site.has(made));
  }

  append(): void {
    const { unsent } = this;
    if (unsent) this.site.append(unsent);
  }

  apply(): void {
    const entry = this.site.entries[this.position];
    if (entry === undefined) return;
    this.position += 1;
    const keys = new Keys();
    for (const carried of this.applied.values()) keys.isVoid(carried);
    this.prefix = this.#applied(this.prefix, entry, entry.place, keys.isVoid(entry));
    this.applied.set(entry.made, entry);
    this.pending = this.pending.filter(({ made }) => made !== entry.made);
  }

  /** Appends everything, and applies the whole log. */
  sync(): void {
    for (const carried of this.pending) this.site.append(carried);
    while (this.position < this.site.entries.length) this.apply();
  }

  /** Simulates a crash: the next process has a new origin and the old journal, and starts from the snapshot. */
  restart(): void {
    this.restarts += 1;
    this.origin = `${this.name}.${this.restarts}`;
    this.number = 0;
    this.#loadSnapshot();
  }

  /** Writes one chunk of the snapshot at its present position. */
  save(chunk: number): void {
    const records: ChunkRecord[] = [...this.prefix]
      .filter(([id]) => chunkOf(id) === chunk)
      .map(([id, state]) => ({ collection, id, state }));
    this.site.chunks[chunk] = { label: this.position, bytes: encodeChunk(records) };
  }

  /**
   * Loads the chunks, then the log from the oldest label on. Documents skip the entries that the label of
   * their chunk covers.
   */
  #loadSnapshot(): void {
    const { site } = this;
    const labels = site.chunks.map(({ label }) => label);
    let states: States = new Map(
      site.chunks.flatMap(({ bytes }) => decodeChunk(bytes)).map(({ id, state }) => [id, state]),
    );
    const keys = new Keys();
    for (const carried of site.base.values()) keys.isVoid(carried);
    for (const [index, entry] of site.entries.entries()) {
      const isVoid = keys.isVoid(entry);
      if (index < Math.min(...labels)) continue;
      states = this.#applied(states, entry, entry.place, isVoid, (id) => index >= (labels[chunkOf(id)] ?? 0));
    }
    this.prefix = states;
    this.position = site.entries.length;
    this.applied = new Map([...site.base, ...site.entries.map((entry) => [entry.made, entry] as const)]);
    this.pending = this.pending.filter(({ made }) => !this.applied.has(made));
  }

  /**
   * Takes over another replica's prefix at the beginning of a new log, and hands on the transactions
   * that the log lacks.
   */
  load(healer: Replica, closed: LogId, closedAt: Position, old: readonly LogEntry[]): void {
    const lacking = old.slice(closedAt);
    this.pending = [...lacking, ...this.pending.filter(({ made }) => !lacking.some((entry) => entry.made === made))]
      .filter(({ made }) => !healer.applied.has(made))
      .map((carried) => cut(carried, closed, closedAt, old));
    this.#loadSnapshot();
  }

  #context(): Context {
    const others = new Map<Origin, number>();
    for (const { delta } of this.pending)
      if (delta.origin !== this.origin) others.set(delta.origin, Math.max(others.get(delta.origin) ?? 0, delta.number));
    return { log: this.site.log, position: this.position, numberBefore: this.number, others };
  }

  /** @param isNew whether a document does not include this transaction yet */
  #applied(
    states: States,
    { delta }: Carried,
    place: Placed | undefined,
    isVoid: boolean,
    isNew: (id: string) => boolean = () => true,
  ): States {
    const writer = new DeltaWriter(delta, this.site.ancestry, place);
    const after = new Map(states);
    for (const { id, operations } of delta.operations) {
      if (!isNew(id)) continue;
      const state = (isVoid ? applyVoid : applyOperations)(after.get(id), operations, writer);
      if (state) after.set(id, state);
      else after.delete(id);
    }
    return after;
  }
}

const idempotencyOf = (key: number): Idempotency => ({
  key: String(key).padStart(32, '0'),
  fingerprint: '00000000',
  results: undefined,
});

function ask(draft: DocumentDraft, request: Request): void {
  try {
    if (request.kind === 'update') draft.update(request.operation, isCounter);
    else if (request.kind === 'upsert') draft.upsert(request.fields, request.strategy, isCounter);
    else draft.remove();
  } catch (error) {
    if (!(error instanceof TypeMismatchError)) throw error;
  }
}

/** Cuts a context at the end of a closed log: it names by origin what the transaction had seen beyond. */
function cut(carried: Carried, closed: LogId, closedAt: Position, old: readonly LogEntry[]): Carried {
  const { context } = carried.delta;
  if (context.log !== closed || context.position <= closedAt) return carried;
  const others = new Map(context.others);
  for (const { delta: seen } of old.slice(closedAt, context.position)) {
    if (seen.origin === carried.delta.origin) continue;
    others.set(seen.origin, Math.max(others.get(seen.origin) ?? 0, seen.number));
  }
  return { ...carried, delta: { ...carried.delta, context: { ...context, log: closed, position: closedAt, others } } };
}

export class World {
  readonly sites: readonly Site[];
  readonly replicas: readonly Replica[];
  readonly clients = [new Client('a'.repeat(16)), new Client('b'.repeat(16)), new Client(undefined)] as const;

  constructor(replicasBySite: readonly number[]) {
    this.sites = replicasBySite.map((_, index) => new Site(`log-${index}`, replicasBySite.length > 1));
    this.replicas = this.sites.flatMap((site, index) =>
      Array.from({ length: replicasBySite[index] ?? 0 }, (_, at) => {
        const replica = new Replica(site, `${'xyz'[index]}${at}`);
        site.replicas.push(replica);
        return replica;
      }),
    );
  }

  replicaOf(index: number): Replica {
    const replica = this.replicas[index % this.replicas.length];
    if (replica === undefined) throw new Error('a world has replicas');
    return replica;
  }

  siteOf(index: number): Site {
    const site = this.sites[index % this.sites.length];
    if (site === undefined) throw new Error('a world has sites');
    return site;
  }

  /** Continues until every replica has every transaction. */
  settle(): void {
    for (;;) {
      const before = this.#progress();
      for (const replica of this.replicas) {
        replica.append();
        replica.apply();
      }
      for (const from of this.sites) for (const to of this.sites) this.bridge(from, to, 0);
      if (this.#progress() === before) return;
    }
  }

  #progress(): number {
    const entries = this.sites.reduce((sum, site) => sum + site.entries.length, 0);
    return this.replicas.reduce((sum, { position }) => sum + position, entries);
  }

  /** The entries that another log lacks and may take now, according to causality. */
  bridgeable(from: Site, to: Site): readonly LogEntry[] {
    if (from === to) return [];
    return [...from.base.values(), ...from.entries].filter((entry) => to.takes(entry));
  }

  /** S3. The other log gets it without a position. @param choice selects one of the bridgeable entries */
  bridge(from: Site, to: Site, choice: number): void {
    const all = this.bridgeable(from, to);
    const next = all[choice % all.length];
    if (next) to.append({ ...next, delta: { ...next.delta, context: contextAfter(next.delta.context.numberBefore) } });
  }

  /** The site loses its log, and this replica begins another one with its applied state. */
  heal(healer: Replica): void {
    const { site, position } = healer;
    const { log: closed, entries: old } = site;
    site.log = `${closed}+`;
    site.entries = [];
    site.heldAt.clear();
    site.base = new Map(healer.applied);
    site.ancestry.set(site.log, new Map([...(site.ancestry.get(closed) ?? []), [closed, position]]));
    const standing = new Map(site.replicas.map((replica) => [replica, replica.position]));
    healer.position = 0;
    for (const chunk of chunks) healer.save(chunk);
    for (const replica of site.replicas) replica.load(healer, closed, position, old.slice(0, standing.get(replica)));
  }
}
