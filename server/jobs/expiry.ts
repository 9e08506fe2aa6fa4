/**
 * Removes the documents whose expiry time has passed.
 * - It reads the index of each field with `expires` from the oldest time on, removes one bounded batch in a
 *   transaction, and then rests for as long as that took.
 * - A removal comes some seconds after that time, and takes effect only if the document is as it was read (C1). So a
 *   write that postpones the expiry, and is in the log by then, keeps the document.
 */
import { OutcomeUnknownError, StoreUnavailableError } from '../../common/errors.ts';
import { expiryLimits } from '../../common/limits/jobs.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { expiringPaths, expiryAt, instantPath } from '../../definitions/expiry.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { OrderField } from '../../replica/query/filters/order.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import { readPage } from '../../replica/query/pages/page.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { transactionOf } from '../../resolvers/write-requests.ts';
import { actorOf, type JobAccess } from './tools.ts';
import { wait } from './waiting.ts';

/** Of this process. */
export interface ExpiryFigures {
  readonly collection: string;
  readonly field: string;
  readonly lagSeconds: number;
  readonly removed: number;
  readonly failures: number;
}

export interface ExpiryOptions {
  readonly replica: Pick<Replica, 'read' | 'turns' | 'hub'>;
  readonly definitions: Definitions;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly elapsed: () => number;
  readonly logger: Logger;
}

const actor = actorOf('expiry');

export class Expiry {
  readonly #options: ExpiryOptions;
  readonly #sweeps: readonly Sweep[];

  constructor(options: ExpiryOptions) {
    this.#options = options;
    this.#sweeps = options.definitions.collections.flatMap((definition) =>
      expiringPaths(definition).map((path) => new Sweep(definition.name, path, options)),
    );
  }

  get hasWork(): boolean {
    return this.#sweeps.length > 0;
  }

  figures(): readonly ExpiryFigures[] {
    return this.#sweeps.map(({ figures }) => figures);
  }

  /** The work of the lease's holder. @throws {StoreUnavailableError} @throws {OutcomeUnknownError} */
  async work(signal: AbortSignal): Promise<void> {
    const { timers, elapsed } = this.#options;
    // After an outage, the journals of the other replicas may still have prolongations.
    let pause: number = expiryLimits.graceMilliseconds;
    let hasMore = false;
    try {
      while (await wait(timers, pause, signal, hasMore ? 'breather' : 'poll')) {
        const began = elapsed();
        hasMore = false;
        for (const sweep of this.#sweeps) if (!signal.aborted && (await sweep.step())) hasMore = true;
        pause = hasMore ? Math.min(elapsed() - began, expiryLimits.lookMilliseconds) : expiryLimits.lookMilliseconds;
      }
    } finally {
      for (const { figures } of this.#sweeps) figures.lagSeconds = 0;
    }
  }
}

/** Walks the index of one field. */
class Sweep {
  readonly figures;
  readonly #collection: string;
  readonly #path: Path;
  readonly #order: readonly OrderField[];
  readonly #options: ExpiryOptions;
  /** The cursor of the last document that the walk has passed. */
  #after: string | undefined;
  #size: number = expiryLimits.batch;
  /** Whether the walk has passed a document that stays. */
  #hasLeftovers = false;
  /** The log gets one refusal of each walk. */
  #hasLogged = false;
  /** When a walk with leftovers begins anew; undefined until it has reached the end. */
  #againAt: number | undefined;
  #lookedAt = 0;

  constructor(collection: string, path: Path, options: ExpiryOptions) {
    this.figures = { collection, field: formatKeypath(path), lagSeconds: 0, removed: 0, failures: 0 };
    this.#collection = collection;
    this.#path = path;
    this.#order = [{ path: instantPath(path), direction: 'ASC' }];
    this.#options = options;
  }

  /**
   * A batch that is refused is halved. A single document is passed over, and tried again in the next walk.
   * @returns whether more documents may be due
   */
  async step(): Promise<boolean> {
    const now = this.#options.timers.now();
    const upTo = now - expiryLimits.graceMilliseconds;
    // With a clock that was ahead, the walk has passed instants that are yet to come.
    if (now < this.#lookedAt || now >= (this.#againAt ?? Number.POSITIVE_INFINITY)) this.#beginAnew();
    this.#lookedAt = now;
    const size = this.#size;
    const due = await this.#due(upTo, size);
    const [first] = due;
    this.figures.lagSeconds = first ? Math.max(now - expiryAt(first, this.#path), 0) / 1_000 : 0;
    const passed = first === undefined ? 0 : await this.#pass(due, upTo);
    const last = due[passed - 1];
    if (last !== undefined) this.#after = cursorOf(last, this.#order);
    if (passed < due.length || due.length === size) return true;
    if (this.#hasLeftovers) this.#againAt ??= now + expiryLimits.retryMilliseconds;
    else this.#beginAnew();
    return false;
  }

  #beginAnew(): void {
    this.#after = undefined;
    this.#againAt = undefined;
    this.#hasLeftovers = false;
    this.#hasLogged = false;
  }

  /** None while the index is being built: each batch would read the whole collection. */
  async #due(upTo: number, first: number): Promise<readonly StoredDocument[]> {
    const { replica } = this.#options;
    const [collection, path] = [this.#collection, instantPath(this.#path)];
    // Only the hub removes shared documents, as a spoke may not know that another site has postponed an expiry.
    if (replica.hub.shares(collection)) return [];
    using view = replica.read();
    if (view.index(collection, path) === undefined) return [];
    const filter = { kind: 'lte', path, value: new Date(upTo).toISOString() } as const;
    const request = { collection, filter, order: this.#order, first, after: this.#after };
    return (await replica.turns.run(readPage(view, request))).documents;
  }

  /** @returns how many of the documents the walk has passed */
  async #pass(due: readonly StoredDocument[], upTo: number): Promise<number> {
    try {
      const { passed, removed } = await this.#remove(due, upTo);
      this.figures.removed += removed;
      this.#hasLeftovers ||= removed < passed;
      this.#size = Math.min(2 * this.#size, expiryLimits.batch);
      return passed;
    } catch (err) {
      if (err instanceof StoreUnavailableError || err instanceof OutcomeUnknownError) throw err;
      this.#size = Math.ceil(due.length / 2);
      if (due.length > 1) return 0;
      this.figures.failures += 1;
      const about = { err, collection: this.#collection, id: due[0]?.id };
      if (!this.#hasLogged)
        this.#options.logger.error(about, 'an expired document cannot be removed, and is tried again');
      this.#hasLogged = true;
      this.#hasLeftovers = true;
      return 1;
    }
  }

  /** Stops early if `onRemove` makes many writes. */
  async #remove(due: readonly StoredDocument[], upTo: number): Promise<{ passed: number; removed: number }> {
    const { access, definitions } = this.#options;
    const [collection, path] = [this.#collection, this.#path];
    let counts = { passed: 0, removed: 0 };
    await access.write(actor, undefined, (context) =>
      context.turns.run(
        transactionOf(context).requestInSteps(function* (writer) {
          counts = { passed: 0, removed: 0 };
          let steps = 0;
          for (const { id } of due) {
            if (steps >= expiryLimits.steps) break;
            counts.passed += 1;
            const document = writer.get(collection, id);
            if (document === undefined || expiryAt(document, path) > upTo) continue;
            writer.require(collection, id);
            counts.removed += 1;
            for (const _ of writer.remove(collection, id, definitions)) {
              steps += 1;
              yield;
            }
          }
          return [];
        }),
      ),
    );
    return counts;
  }
}
