/** All parts of a simulated site, and the methods by which schedules and tests act on it. */

import { ConfigurationError, UnknownFormatError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Logger } from '../../common/logger.ts';
import { baseFormat } from '../../replica/log/formats.ts';
import type { ReplicaTiming } from '../../replica/options.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import { openReplica } from '../../replica/running/running-replica.ts';
import { memoryTables } from '../../replica/table/memory.ts';
import type { BucketOperator } from './bucket-operator.ts';
import { Connection, goodConditions } from './connection.ts';
import { Disk, type DiskContents, emptyDisk, SimulatedJournal } from './disk.ts';
import { eventsOn, Ledger } from './ledger.ts';
import { lateDocumentsIn, problemOf } from './log-messages.ts';
import { Machine, MachineClock, type Running } from './machine.ts';
import { Observer } from './observer.ts';
import { attendTo } from './operator.ts';
import { eventCollection, type Oracle, type OracleObserver } from './oracle.ts';
import { durable, portsOver, volatile } from './ports.ts';
import { Process } from './process.ts';
import { Random } from './random.ts';
import type { ReaderThatLeft } from './returning-reader.ts';
import { Scheduler } from './scheduler.ts';
import { type SavedServer, Server } from './server.ts';
import { type Sizes, sizesOf } from './sizes.ts';
import { Trace } from './trace.ts';
import { indexes } from './workload.ts';

/** The site violated an invariant: it showed, lost or left over something that it must not. */
export class InvariantError extends Error {}

export interface WorldOptions {
  readonly seed: number;
  /** Whether the trace is kept as text. */
  readonly isTraced: boolean;
}

export type SnapshotTiming = Partial<Omit<ReplicaTiming, 'heartbeatMilliseconds' | 'contextMilliseconds'>>;

/** Log messages that a replica writes only after an unforeseen error. */
const bugs: ReadonlySet<string> = new Set([
  'handing on transactions failed',
  'an append failed',
  'the log cannot be loaded',
  'the log cannot be loaded: trying again',
  'writing a snapshot failed',
]);

/** Time for a process to stop cleanly. After that it is killed. */
const stopMilliseconds = 5_000;
const heartbeatMilliseconds = 1_000;
/** Time until the supervisor restarts a process that ended. */
const restartMilliseconds = 500;

export class World {
  readonly random: Random;
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  /** All servers of Redis. After a split there are two masters for a while. */
  readonly servers = new Set<Server>();
  /** The master that stays after a split; before that, either. */
  server: Server;
  readonly ledger: Ledger;
  readonly machines: Machine[] = [];
  /** Live queries that every replica has open, beside those that check invariants. */
  queries: readonly LiveQueryDefinition[] = [];
  readonly readersThatLeft: ReaderThatLeft[] = [];
  readonly cameBack = { toTheChange: 0, toTheWhole: 0 };
  /** How many replicas had stopped taking part, and were given a fresh disk. */
  renewed = 0;
  /** Whether clients still act. */
  hasClients = true;
  /** Whether clients write large documents, so that one append cannot carry all waiting transactions. */
  isHeavy = false;
  /** Whether replicas with a disk write checkpoints. */
  keepsPrefix = true;
  /** P34. Whether Redis is not known to be durable. Replicas without checkpoints have REDIS_IS_DURABLE all the same. */
  isRedisVolatile = false;
  /** When snapshots are due, and how long new logs, leases and old chunks are kept. */
  snapshotTiming: SnapshotTiming = {};
  /** Undefined if the site never has a bucket. */
  bucketOperator: BucketOperator | undefined;
  /** How long a transaction waits for its causal context before it is overdue. */
  contextMilliseconds: number = logLimits.contextMilliseconds;
  /** Called in the turn in which a replica becomes ready. */
  onReady: (machine: Machine) => void = () => {};
  /** Whether the log was wiped or set back. */
  wasRolledBack = false;
  /** The documents of the transactions that a replica has reported as late, as `collection id`. */
  readonly reportedLate = new Set<string>();
  readonly sizes: Sizes;
  #violations: string[] = [];

  constructor({ seed, isTraced }: WorldOptions) {
    this.random = new Random(seed);
    this.sizes = sizesOf(seed);
    this.scheduler = new Scheduler(() => this.#check());
    this.trace = new Trace(isTraced, () => this.scheduler.now);
    this.ledger = new Ledger(
      () => [...this.servers].map(({ oracle }) => oracle),
      (problem) => this.violation('ledger', problem),
    );
    this.server = this.#newServer('redis');
  }

  /** The oracle of `server`. */
  get oracle(): Oracle {
    return this.server.oracle;
  }

  violation(who: string, problem: string): void {
    this.trace.add(who, () => `VIOLATION: ${problem}`);
    this.#violations.push(`${who}: ${problem}`);
  }

  addMachine(options: { readonly disk: boolean; readonly rate?: number; readonly replicaName?: string }): Machine {
    const name = `m${this.machines.length + 1}`;
    const clock = new MachineClock(this.scheduler, options.rate ?? 1);
    const disk = options.disk ? new Disk() : undefined;
    const link = { server: this.server, isUp: true, conditions: goodConditions() };
    const machine = new Machine(name, options.replicaName ?? name, clock, link, disk);
    this.machines.push(machine);
    return machine;
  }

  /** P34. Whether the replica of a machine flushes each write before it answers. */
  flushesAt({ disk }: Machine): boolean {
    return this.isRedisVolatile && this.keepsPrefix && disk !== undefined;
  }

  /** P34. Call it when a replica has answered the write of an event. */
  checkFlushed(machine: Machine, event: string): void {
    if (!machine.disk || !this.flushesAt(machine) || this.ledger.isLost(event)) return;
    if (!eventsOn(machine.disk.contents).includes(event))
      this.violation(machine.name, `has answered ${event}, and its disk lacks it`);
  }

  start(machine: Machine): Running {
    if (machine.running) throw new Error(`${machine.name} runs already`);
    const { scheduler, random, ledger, sizes } = this;
    const { link, name, clock } = machine;
    machine.generation += 1;
    const process = new Process(name, scheduler, clock, () => this.#died(machine, running), sizes);
    const connection = new Connection({ scheduler, random, link, process });
    const journal =
      machine.disk && new SimulatedJournal(machine.disk, process, scheduler, random, () => this.#checkDisks());
    const replica = openReplica({
      name: machine.replicaName,
      ...portsOver(connection, machine.reads, this.flushesAt(machine) ? volatile : durable),
      ...this.bucketOperator?.optionsOf(process),
      journal,
      tables: (this.keepsPrefix && journal?.tables) || memoryTables,
      ...{ timers: process.timers, turns: process.turns },
      random: (bytes) => random.bytes(bytes),
      logger: this.#loggerOf(machine, process),
      indexes,
      ...sizes.documents,
      timing: {
        heartbeatMilliseconds,
        contextMilliseconds: this.contextMilliseconds,
        ...sizes.timing,
        ...this.snapshotTiming,
      },
    });
    const observer = new Observer({
      name: machine.name,
      replica,
      ledger,
      oracle: () => link.server.oracle,
      isAlive: () => process.isAlive,
      wasRolledBack: () => this.wasRolledBack,
      trimmedUpTo: () => link.server.redis.trimmedUpTo,
      clockJumped: () => machine.clock.hasJumped,
      eviction: ({ collection, id, state }) =>
        machine.eviction({ collection, id, lastWriter: state.lastWriter }, this.wasRolledBack),
      violation: (problem) => this.violation(machine.name, problem),
    });
    const running: Running = { process, connection, journal, replica, observer, isReady: false, isStopping: false };
    machine.running = running;
    this.trace.add(machine.name, () => `starts as ${replica.id}${machine.disk ? '' : ', without a disk'}`);
    replica.ready.then(
      () => process.deliver(() => this.#ready(machine, running)),
      (error: unknown) => process.deliver(() => this.#notReady(machine, error)),
    );
    return running;
  }

  /** Kills the process. All data that was not flushed is lost. */
  crash(machine: Machine): void {
    const { running } = machine;
    if (!running) return;
    running.process.die();
    this.#died(machine, running);
  }

  /** Asks the process to stop, and kills it if it takes too long. */
  async stop(machine: Machine): Promise<void> {
    const { running } = machine;
    if (!running || running.isStopping) return;
    running.isStopping = true;
    this.trace.add(machine.name, () => 'is told to stop');
    const ended = running.replica.close().then(
      () => 'stops',
      (error: unknown) => `stops, and could not close: ${String(error)}`,
    );
    const how = await Promise.race([ended, running.process.sleep(stopMilliseconds).then(() => 'is killed: too slow')]);
    if (!running.process.isAlive) return;
    this.trace.add(machine.name, () => how);
    running.process.die();
    this.#died(machine, running);
  }

  /** Sets Redis back to an earlier copy, or to an empty one. */
  rollBack(saved: SavedServer): void {
    this.wasRolledBack = true;
    const { head } = saved.contents;
    this.trace.add('redis', () => (head ? `is rolled back to ${head.position} of ${head.log}` : 'is empty'));
    this.server.stop();
    this.server.setBack(saved);
    this.#reassess();
    this.server.start();
  }

  /** All machines die at one moment, and Redis comes back with an earlier copy of its data. */
  losePower(saved: SavedServer): void {
    for (const machine of this.machines) this.crash(machine);
    this.rollBack(saved);
  }

  /** Splits Redis into two masters with the same contents. @param goes whether a machine uses the new one */
  split(goes: (machine: Machine) => boolean): void {
    this.wasRolledBack = true;
    const other = this.#newServer('other redis');
    other.setBack(this.server.save());
    for (const machine of this.machines) if (goes(machine)) this.#move(machine, other);
    this.trace.add('redis', () => `is two: ${this.machines.filter(goes).map(({ name }) => name)} have the other`);
  }

  /** Ends the split: one master stays, and the data that only the other had is lost. */
  unite(staying: Server): void {
    this.trace.add('redis', () => `is one again: ${staying === this.server ? 'the one' : 'the other'} stays`);
    for (const server of [...this.servers]) {
      if (server === staying) continue;
      server.stop();
      this.servers.delete(server);
    }
    this.server = staying;
    for (const machine of this.machines) if (machine.link.server !== staying) this.#move(machine, staying);
    this.#reassess();
  }

  #move(machine: Machine, server: Server): void {
    if (machine.running) machine.running.connection.moveTo(server);
    else machine.link.server = server;
  }

  #newServer(name: string): Server {
    const observer: OracleObserver = {
      logged: (transaction, isRepeated, missing) => {
        const { delta, position, isVoid } = transaction;
        this.trace.add(name, () => `appends ${delta.origin} ${delta.number} at ${position}${isVoid ? ', void' : ''}`);
        this.ledger.logged(transaction, isRepeated, missing);
      },
    };
    const server = new Server(this.scheduler, observer, () => this.bucketOperator?.checks);
    this.servers.add(server);
    return server;
  }

  /** Finds the events that no machine has any more, after a log or a disk was lost. */
  #reassess(): void {
    for (const machine of this.machines) machine.mayRollBack(machine.running?.observer.evicted ?? []);
    const onDisks = new Set(this.machines.flatMap(({ disk }) => (disk ? eventsOn(disk.contents) : [])));
    const isShown = (event: string) =>
      this.machines.some(({ running }) => running?.isReady && running.observer.shown.has(event));
    this.ledger.reassess((event) => onDisks.has(event) || isShown(event));
  }

  /** Replaces the disk by an empty one or an earlier copy. Transactions that neither it nor the log has are lost. */
  replaceDisk(machine: Machine, contents: DiskContents): void {
    const { disk } = machine;
    if (!disk || machine.running) return;
    const kept = new Set(contents.transactions.map(({ origin, number }) => `${origin} ${number}`));
    const gone = disk.contents.transactions.filter(({ origin, number }) => !kept.has(`${origin} ${number}`));
    for (const event of this.ledger.lose(gone)) machine.shown.delete(event);
    machine.useDisk(contents);
    if (this.wasRolledBack) this.#reassess();
    this.trace.add(machine.name, () =>
      contents === emptyDisk ? 'loses its disk' : 'is given an earlier copy of its disk',
    );
  }

  cut(machine: Machine): void {
    machine.link.isUp = false;
    machine.running?.connection.mayFallSilent();
    this.trace.add(machine.name, () => 'is cut off');
  }

  mend(machine: Machine): void {
    machine.link.isUp = true;
    this.trace.add(machine.name, () => 'is connected again');
  }

  /** @returns whether `done` returned true within the given virtual time */
  run(done: () => boolean, milliseconds: number): Promise<boolean> {
    return this.scheduler.run(done, milliseconds);
  }

  /** Lets time pass until a promise settles. @throws {Error} it does not within a minute */
  async until<Result>(promise: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const settled = () => {
      isSettled = true;
    };
    promise.then(settled, settled);
    if (!(await this.run(() => isSettled, 60_000))) throw new Error('not settled within a minute');
    return promise;
  }

  /** Whether every running replica is at the end of the log, and has no unsent transactions or open requests. */
  get isQuiet(): boolean {
    if ([...this.servers].some(({ onTheWay }) => onTheWay > 0)) return false;
    const head = this.server.redis.head();
    return this.machines.every(({ running }) => {
      if (!running) return true;
      const { version, unsent, waiting } = running.replica.status;
      const [at] = version;
      const isThere = at?.log === head?.log && at?.position === head?.position;
      return running.isReady && isThere && unsent === 0 && waiting === 0 && running.connection.inFlight === 0;
    });
  }

  #ready(machine: Machine, running: Running): void {
    const { replica, observer } = running;
    // The process was asked to stop before the replica was ready.
    if (!replica.status.ready) return;
    running.isReady = true;
    this.trace.add(machine.name, () => `is ready as ${replica.id} at ${replica.status.version[0]?.position}`);
    observer.open(this.queries);
    const missing = [...machine.shown].find((event) => !observer.shown.has(event));
    // A replica that starts without its site may lack newer events.
    if (missing !== undefined && !this.wasRolledBack && replica.status.connected)
      this.violation(machine.name, `showed ${missing} before it was started again, and does not now`);
    this.onReady(machine);
  }

  #notReady(machine: Machine, error: unknown): void {
    const problem = error instanceof Error ? error.message : String(error);
    this.trace.add(machine.name, () => `cannot start: ${problem}`);
    const isTooOld = error instanceof UnknownFormatError && machine.reads[1] < this.server.redis.format;
    const isTooNew = error instanceof ConfigurationError && this.machines.some(({ reads }) => reads[1] < baseFormat);
    if (isTooOld || isTooNew) machine.refusal = problem;
    else if (!machine.disk?.isFailing) this.violation(machine.name, `cannot start: ${problem}`);
    this.crash(machine);
    this.scheduler.after(restartMilliseconds, () => {
      if (!machine.running) this.start(machine);
    });
  }

  #died(machine: Machine, running: Running): void {
    if (machine.running !== running) return;
    machine.mayRollBack(running.observer.evicted);
    machine.running = undefined;
    machine.generation += 1;
    running.connection.close();
    running.journal?.lose();
    for (const event of running.observer.shown.keys()) machine.shown.add(event);
    if (!machine.disk) machine.forgetEvictions();
    if (this.wasRolledBack) this.#reassess();
    this.#checkDisks();
    this.trace.add(machine.name, () => 'is gone');
  }

  #checkDisks(): void {
    this.ledger.checkDisks(this.machines.flatMap(({ disk }) => (disk ? [disk.contents.transactions] : [])));
  }

  #check(): void {
    for (const { running } of this.machines) if (running?.isReady) running.observer.check();
    const [first] = this.#violations;
    if (first !== undefined) throw new InvariantError(first);
  }

  #loggerOf(machine: Machine, process: Process): Logger {
    const say = (fields: object, message: string) => {
      if (process.isAlive) this.trace.add(machine.name, () => `says: ${message}${problemOf(fields)}`);
    };
    return {
      info: () => {},
      warn: say,
      error: (fields, message) => {
        for (const name of lateDocumentsIn(fields)) {
          this.reportedLate.add(name);
          if (name.startsWith(`${eventCollection} `)) this.ledger.cameTooLate(name.slice(eventCollection.length + 1));
        }
        say(fields, message);
        const { running } = machine;
        if (running && message === 'this replica has stopped taking part') attendTo(this, machine, running);
        if (process.isAlive && bugs.has(message)) this.violation(machine.name, `${message}${problemOf(fields)}`);
      },
    };
  }
}
