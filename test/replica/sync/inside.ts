/** The parts of one replica, wired over a simulated log, for tests of single parts. */

import { LogUnavailableError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { HybridClock } from '../../../replica/crdt/clock.ts';
import { documentValue } from '../../../replica/crdt/document.ts';
import { type Context, noOthers } from '../../../replica/crdt/version.ts';
import type { Timers } from '../../../replica/environment/timers.ts';
import type { Turns } from '../../../replica/environment/turns.ts';
import type { StagedTransaction } from '../../../replica/history/staged.ts';
import { markAtStart } from '../../../replica/log/entry.ts';
import { baseFormat, type FormatRange, readableFormats } from '../../../replica/log/formats.ts';
import type { CleanMark, Eviction, Journal, JournaledTransaction } from '../../../replica/log/journal.ts';
import type { Log, LogEntry } from '../../../replica/log/log.ts';
import { ReplicaState } from '../../../replica/state/state.ts';
import { timers as realTimers } from '../../../replica/store/machine.ts';
import { Applier } from '../../../replica/sync/applier.ts';
import { Follower, type LogObserver } from '../../../replica/sync/follower.ts';
import { Link } from '../../../replica/sync/link.ts';
import { Outbox } from '../../../replica/sync/outbox/outbox.ts';
import { Unsent } from '../../../replica/sync/outbox/unsent.ts';
import { SiteFormat } from '../../../replica/sync/site-format.ts';
import { logOver, snapshotsOver } from '../../simulation/ports.ts';
import { SimulatedRedis } from '../../simulation/redis.ts';
import { countedTurns } from '../counted-turns.ts';
import { batchOf, encodeDelta } from '../encoders.ts';
import { prefixAt } from '../prefixes.ts';
import { quiet } from '../replicas.ts';

export const logId = '0123456789abcdef0123456789abcdef';

/** Timers whose time advances only when a test says so. */
export class ManualTimers implements Timers {
  #now = 0;
  readonly #calls = new Set<{ readonly at: number; readonly call: () => void }>();

  now(): number {
    return this.#now;
  }

  after(milliseconds: number, call: () => void): Disposable {
    const entry = { at: this.#now + milliseconds, call };
    this.#calls.add(entry);
    return { [Symbol.dispose]: () => this.#calls.delete(entry) };
  }

  get pending(): number {
    return this.#calls.size;
  }

  /** Advances the time, and calls the due timers in order. */
  advance(milliseconds: number): void {
    const until = this.#now + milliseconds;
    for (;;) {
      const [next] = [...this.#calls].filter(({ at }) => at <= until).sort((a, b) => a.at - b.at);
      if (next === undefined) break;
      this.#calls.delete(next);
      this.#now = Math.max(this.#now, next.at);
      next.call();
    }
    this.#now = until;
  }
}

/**
 * How the site answers. `refused`: it does nothing. `lost`: it performs the request, but the answer is lost.
 * `unreadable`: it refuses reads and performs appends.
 */
export type Conditions = 'good' | 'refused' | 'lost' | 'unreadable';

/** A simulated Redis with one log, to which other replicas can append. */
export class TestSite {
  readonly timers = new ManualTimers();
  readonly turns: Turns;
  readonly redis: SimulatedRedis;
  readonly published: LogEntry[] = [];
  conditions: Conditions = 'good';
  /** The number of requests so far. */
  requests = 0;
  /** If set, answers wait for it. The site has performed their requests before. */
  gate: Promise<void> | undefined;
  readonly log: Log;
  readonly snapshots;

  /** @param stepsPerTurn after which long work waits for `timers`; by default it never does */
  constructor(stepsPerTurn?: number) {
    this.turns = countedTurns(
      stepsPerTurn === undefined ? realTimers : this.timers,
      stepsPerTurn ?? Number.POSITIVE_INFINITY,
    );
    this.redis = new SimulatedRedis({ published: (entry) => this.published.push(entry), begun: () => {} }, () =>
      this.timers.now(),
    );
    const connection = {
      request: async <Answer>(deadline: number, perform: (redis: SimulatedRedis) => Answer): Promise<Answer> => {
        this.requests += 1;
        await Promise.resolve();
        const isRead = deadline !== logLimits.appendDeadlineMilliseconds;
        if (this.conditions === 'refused' || (isRead && this.conditions === 'unreadable'))
          throw new LogUnavailableError('refused', true);
        const answer = perform(this.redis);
        await this.gate;
        if (this.conditions === 'lost') throw new LogUnavailableError('lost', false);
        return answer;
      },
      watch: () => ({ [Symbol.dispose]: () => {} }),
    };
    this.log = logOver(connection, baseFormat);
    this.snapshots = snapshotsOver(connection);
    this.redis.create(logId, 0);
  }

  get head() {
    const head = this.redis.head();
    if (head === undefined) throw new Error('the test site has a log');
    return head;
  }

  /** Appends as another replica. */
  append(...transactions: readonly StagedTransaction[]): readonly LogEntry[] {
    const offers = transactions.map(({ delta }) => ({ delta, isOverdue: false }));
    return this.redis.append(batchOf(this.head.log, offers), this.head, 'another secret');
  }

  /** The transactions in the log as `origin number`, in order. */
  get contents(): readonly string[] {
    return this.redis
      .read(this.head.log, 0, Number.MAX_SAFE_INTEGER)
      .flatMap(({ origin, firstNumber, count }) =>
        Array.from({ length: count }, (_, index) => `${origin} ${firstNumber + index}`),
      );
  }
}

/**
 * Makes a transaction that sets `n` of a document to its own number.
 * @param seen the numbers of other origins in its context
 */
export function write(
  origin: string,
  number: number,
  {
    id = 'vw',
    numberBefore = number - 1,
    log = logId,
    position = 0,
    seen = {} as Readonly<Record<string, number>>,
  } = {},
): StagedTransaction {
  const others = Object.keys(seen).length === 0 ? noOthers : new Map(Object.entries(seen));
  const context: Context = { log, position, numberBefore, others };
  const operations = [
    { kind: 'makeMap' as const, path: [], isDefault: false },
    { kind: 'assign' as const, path: ['n'], value: number, floors: [], isDefault: false },
  ];
  const delta = { origin, number, context, time: number, operations: [{ collection: 'cars', id, operations }] };
  const head = { log, position, mark: position === 0 ? markAtStart(log) : '' };
  return { origin, number, numberBefore, bytes: encodeDelta(delta), context: head, delta };
}

/** The durability of a replica whose log loses nothing. */
export const nothingToFlush = { flushed: () => undefined };

/** A journal in memory. While it is full, it refuses transactions. */
export class TestJournal implements Journal {
  held: JournaledTransaction[] = [];
  aside: JournaledTransaction[] = [];
  isFull = false;

  async add(transactions: readonly JournaledTransaction[]): Promise<void> {
    if (this.isFull) throw new Error('no space left on device');
    this.held.push(...transactions);
  }
  async load() {
    return this.held;
  }
  async known() {
    return { bases: [], entries: [] };
  }
  async removeUpTo(origin: string, number: number): Promise<void> {
    this.held = this.held.filter((one) => one.origin !== origin || one.number > number);
  }
  async setAside(late: readonly JournaledTransaction[]): Promise<void> {
    this.aside.push(...late);
    this.held = this.held.filter(
      (one) => !late.some(({ origin, number }) => origin === one.origin && number === one.number),
    );
  }
  async saveEvictions(_: readonly Eviction[]): Promise<void> {}
  async loadEvictions() {
    return [];
  }
  async takeCleanMark(): Promise<CleanMark | undefined> {
    return undefined;
  }
  async leaveCleanMark(): Promise<void> {}
  async close(): Promise<void> {}
}

/** One replica from its state to its outbox, wired as in wiring.ts. */
export class Inside implements LogObserver {
  readonly site: TestSite;
  readonly origin: string;
  readonly statuses: string[] = [];
  readonly link: Link;
  readonly state: ReplicaState;
  readonly unsent: Unsent;
  readonly applier: Applier;
  readonly follower: Follower;
  readonly outbox: Outbox;
  /** The events that the follower reported. */
  readonly found: string[] = [];
  /** The logged errors. */
  readonly errors: string[] = [];
  flushes = 0;

  constructor(
    site: TestSite,
    {
      origin = 'a.aaaaaaaa',
      journal,
      reads = readableFormats,
      appliedDocuments = transactionLimits.appliedDocuments,
    }: { origin?: string; journal?: Journal; reads?: FormatRange; appliedDocuments?: number } = {},
  ) {
    this.site = site;
    this.origin = origin;
    const { timers, turns, log } = site;
    const logger = { ...quiet, error: (_: object, message: string) => this.errors.push(message) };
    this.link = new Link({ now: () => this.statuses.push(this.link.kind) });
    const prefix = prefixAt({ log: logId, position: 0, mark: markAtStart(logId) });
    this.state = new ReplicaState({ prefix, now: () => timers.now(), viewMilliseconds: 1_000 });
    this.unsent = new Unsent(journal, logger, nothingToFlush);
    const clock = new HybridClock(() => timers.now(), 60_000);
    this.applier = new Applier({ state: this.state, own: this.unsent, clock, logger });
    const { state, applier, link, unsent } = this;
    this.follower = new Follower({
      log,
      logger,
      turns,
      place: state,
      applier,
      link,
      observer: this,
      reads,
      appliedDocuments,
    });
    const flush = async () => {
      this.flushes += 1;
    };
    this.outbox = new Outbox({
      ...{ log, journal, logger, timers, turns, secret: 'secret', retryMilliseconds: [100, 400] },
      ...{ contextMilliseconds: 5_000, link, unsent, state, follower: this.follower, tableWriter: { flush } },
      format: new SiteFormat({ log, journal, logger, reads, peers: { hasListened: () => true, notReading: () => [] } }),
    });
    link.watch(this.outbox);
  }

  open(): this {
    this.link.dispatch({ kind: 'opened' });
    return this;
  }

  logReplaced(problem: string): void {
    this.found.push(`replaced: ${problem}`);
    this.link.dispatch({ kind: 'logReplaced', problem });
  }
  logBlocked(problem: string): void {
    this.found.push(`blocked: ${problem}`);
    this.link.dispatch({ kind: 'entryUndecodable', problem });
  }
  logUnblocked(): void {
    this.found.push('unblocked');
    this.link.dispatch({ kind: 'entryDecoded' });
  }

  /** Stages a write and pushes it. Resolves to `shown`, or to the code of the error. */
  push(transaction: StagedTransaction): Promise<string> {
    this.state.staging.add(transaction);
    return this.outbox.push(transaction).then(
      () => 'shown',
      (error: unknown) => (error instanceof Error && 'code' in error ? String(error.code) : String(error)),
    );
  }

  /** The `n` of a document as readers see it. */
  n(id = 'vw'): unknown {
    return this.#read(this.state.durable, id);
  }

  /** The `n` of a document as the next transaction would see it. */
  staged(id = 'vw'): unknown {
    return this.#read(this.state.staging.reader, id);
  }

  #read(reader: ReplicaState['durable'], id: string): unknown {
    const document = reader.get('cars', id);
    return document && Object(documentValue(document.state)).n;
  }
}
