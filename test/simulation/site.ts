/** A simulated site for tests: named replicas, and virtual time that passes while a test awaits. */
import { conflictsOf, documentValue } from '../../replica/crdt/document.ts';
import { type FormatRange, readableFormats } from '../../replica/log/formats.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter, EarlierWrite, RequestResult } from '../../replica/transaction.ts';
import { jsonFromValue, objectFromJson } from '../../replica/values/json.ts';
import type { Machine } from './machine.ts';
import { type SnapshotTiming, World } from './world.ts';

interface Document {
  readonly _id: string;
  readonly [field: string]: unknown;
}

export type Request = (writer: DocumentWriter) => RequestResult;

const noCounters = () => false;

/** A replica on its machine, across restarts of its process. */
export class SimulatedReplica {
  readonly machine: Machine;
  readonly #world: World;

  constructor(world: World, machine: Machine) {
    this.#world = world;
    this.machine = machine;
  }

  get replica(): Replica {
    const { running } = this.machine;
    if (!running) throw new Error(`${this.machine.name} does not run`);
    return running.replica;
  }

  /** Sends a mutation; no time passes. @returns its token */
  send(...requests: readonly Request[]): Promise<string> {
    return this.sendEarlier(undefined, ...requests);
  }

  async sendEarlier(earlier: EarlierWrite | undefined, ...requests: readonly Request[]): Promise<string> {
    const transaction = this.replica.begin(earlier);
    try {
      for (const request of requests) transaction.request(request);
      return (await this.replica.commit(transaction)).token;
    } finally {
      transaction.close();
    }
  }

  upsert(collection: string, document: Document): Promise<string> {
    return this.#world.until(this.send(upserting(collection, document)));
  }

  increment(collection: string, id: string, by: number): Promise<string> {
    const operation = { kind: 'increment', path: ['n'], by } as const;
    return this.#world.until(this.send((writer) => writer.update(collection, id, [operation], noCounters)));
  }

  waitFor(token: string): Promise<void> {
    return this.#world.until(this.replica.waitFor(token, 5_000));
  }

  /** A document as JSON, without `_id`; undefined where it is not shown. */
  read(collection: string, id: string): unknown {
    using view = this.replica.read();
    const document = view.get(collection, id);
    return document && JSON.parse(JSON.stringify(jsonFromValue(documentValue(document.state))));
  }

  /** The siblings in a document that are not shown. */
  conflicts(collection: string, id: string): readonly unknown[] {
    using view = this.replica.read();
    const document = view.get(collection, id);
    return (document ? conflictsOf(document.state) : []).flatMap(({ retained }) => retained.map(({ value }) => value));
  }

  start(): void {
    this.#world.start(this.machine);
  }

  crash(): void {
    this.#world.crash(this.machine);
  }

  /** Cuts the replica off from Redis, and waits until it has noticed. */
  async cutOff(): Promise<void> {
    this.#world.cut(this.machine);
    await this.#world.run(() => this.machine.running?.replica.status.connected === false, 5_000);
  }

  mend(): void {
    this.#world.mend(this.machine);
  }
}

/** Starts a replica without a disk: it has only what Redis has. */
export async function fresh(world: World, reads = readableFormats): Promise<SimulatedReplica> {
  const replica = new SimulatedReplica(world, world.addMachine({ disk: false }));
  replica.machine.reads = reads;
  replica.start();
  await world.run(() => replica.machine.serving?.replica.status.connected === true, 10_000);
  return replica;
}

export const upserting =
  (collection: string, { _id, ...fields }: Document) =>
  (writer: DocumentWriter) =>
    writer.upsert(collection, _id, objectFromJson(fields, 'document'), 'MERGE', noCounters);

export const evicting = (collection: string, id: string) => (writer: DocumentWriter) =>
  writer.evict(collection, id) ? ['evicted'] : [];

export interface SiteOptions {
  readonly seed: number;
  /** Whether the replicas have disks; true by default. */
  readonly disks?: boolean;
  readonly snapshots?: SnapshotTiming;
  /** P83. The formats that the version of the replicas reads. */
  readonly reads?: FormatRange;
  /** Whether disks hold checkpoints beside journals; true by default. */
  readonly keepsPrefix?: boolean;
  /** P34. Whether Redis is not known to be durable; false by default. */
  readonly isRedisVolatile?: boolean;
  /** Whether the world keeps its trace, which has the warnings of the replicas. */
  readonly isTraced?: boolean;
}

/** Starts a site of two replicas without faults, and waits until they are ready. */
export async function simulate({
  seed,
  disks = true,
  snapshots = {},
  keepsPrefix = true,
  reads = readableFormats,
  isRedisVolatile = false,
  isTraced = false,
}: SiteOptions) {
  const world = new World({ seed, isTraced });
  world.snapshotTiming = snapshots;
  world.keepsPrefix = keepsPrefix;
  world.isRedisVolatile = isRedisVolatile;
  const a = new SimulatedReplica(world, world.addMachine({ disk: disks }));
  const b = new SimulatedReplica(world, world.addMachine({ disk: disks }));
  for (const replica of [a, b]) {
    replica.machine.reads = reads;
    replica.start();
  }
  await world.run(() => world.machines.every(({ serving }) => serving?.replica.status.connected), 10_000);
  return {
    world,
    a,
    b,
    /** Lets time pass. */
    pass: (milliseconds: number) => world.run(() => false, milliseconds),
    /** Lets time pass until all replicas have the whole log. @throws {Error} they do not within a minute */
    settle: async () => {
      if (!(await world.run(() => world.isQuiet, 60_000))) throw new Error('not at rest within a minute');
    },
  };
}
