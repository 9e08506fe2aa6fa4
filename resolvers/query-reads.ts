/** The reads of a watched query's last execution. */
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import type { Read } from '../access/live/recording-reader.ts';
import { heldAs, noReads, type Owner, type WatchedReads } from '../access/live/watched-reads.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { View } from '../replica/view.ts';
import { type EventExecution, type Outcome, Recording } from './recording.ts';

/** Neither method may throw. */
export interface QueryListener {
  /** Another execution may give another result. */
  outdated(): void;
  ended(error: Error): void;
}

/** Reads that are taken or released in one step. */
const readsAtOnce = 256;

export class QueryReads implements Disposable {
  readonly #replica: GuardedReplica;
  readonly #listener: QueryListener;
  /** Each has the reads of one step. */
  readonly #owners = new Map<string, Owner>();
  readonly #reads: WatchedReads<Owner>;
  #transactions: Disposable | undefined;
  #batches = 0;
  #isClosed = false;

  constructor(replica: GuardedReplica, listener: QueryListener) {
    this.#replica = replica;
    this.#listener = listener;
    this.#reads = replica.watchReads({ ...listener, owners: this.#owners, changed() {} });
  }

  /**
   * Executes the query, and watches its reads in the place of the former ones. Call it in the turn of the view.
   * @throws {PayloadTooLargeError} it reads too much
   */
  async execute<Result extends Outcome>(execution: EventExecution<Result>): Promise<Result> {
    const { view, context } = execution;
    // An explanation tells what the reads cost, whoever else holds them.
    const find = context.turns.profile?.isExplained ? undefined : this.#reads.known();
    const recording = new Recording<this, Result>(execution, {
      known: (name) => find?.(name),
      readsAnywhere: () => this.#watchAll(view),
    });
    const result = await recording.run(undefined, () => this);
    await context.turns.run(this.#watch([...(recording.reads.get(this) ?? [])], view));
    const { excess } = this.#reads;
    if (excess !== undefined) throw excess;
    return result;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#reads[Symbol.dispose]();
    this.#transactions?.[Symbol.dispose]();
  }

  *#watch(reads: readonly (readonly [key: string, Read])[], view: View): Steps<void> {
    for (const collection of new Set(reads.map(([, read]) => read.collection)))
      yield* this.#replica.awaitRuleIndexes(collection);
    const former = [...this.#owners.values()];
    for (let from = 0; from < reads.length && !this.#isClosed; from += readsAtOnce) {
      const batch = new Map(reads.slice(from, from + readsAtOnce));
      const { all, outdated } = this.#reads.share(new Map(Array.from(batch.values(), (read) => [read, noReads])), view);
      const owner = { name: String(this.#batches++), inNodes: noReads, inChanges: noReads };
      this.#owners.set(owner.name, owner);
      this.#reads.hold(owner, 'inNodes', heldAs(batch, all), outdated);
      yield;
    }
    for (const owner of former) {
      this.#reads.forget(owner);
      this.#owners.delete(owner.name);
      yield;
    }
  }

  #watchAll(view: View): void {
    if (this.#isClosed || this.#transactions !== undefined) return;
    const { outdated, ended } = this.#listener;
    this.#transactions = this.#replica.transactions(undefined, () => true, { next: outdated, ended });
    if (this.#replica.tokenFor(view.token) !== this.#replica.token) outdated();
  }
}
