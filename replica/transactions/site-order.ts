/**
 * Tells a commit whether it must wait for the log to decide earlier conditional transactions, and what became of its
 * own conditions (C2).
 *
 * A transaction sees an undecided write only in a document that it requires, so it is void if that write is, and a
 * whole chain can go in one append. One that reads such a document in any other way waits until nothing is undecided,
 * and runs again.
 */
import { OutcomeUnknownError, StoreUnavailableError } from '../../common/errors.ts';
import type { Condition } from '../crdt/delta.ts';
import type { Origin } from '../crdt/version.ts';
import type { Timers } from '../environment/timers.ts';
import type { PreparedTransaction } from '../state/prefix/prefix.ts';
import type { StateWatcher } from '../state/roles.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Link, LinkWatcher } from '../sync/link.ts';
import type { Wait } from './commit.ts';
import { DocumentTurns } from './document-turns.ts';

export interface SiteOrderOptions {
  readonly state: ReplicaState;
  readonly link: Pick<Link, 'kind' | 'problem' | 'watch'>;
  readonly timers: Timers;
  readonly newOrigin: () => Origin;
}

export class SiteOrder implements StateWatcher, LinkWatcher {
  readonly #options: SiteOrderOptions;
  readonly #turns: DocumentTurns;
  #origin: Origin | undefined;
  /** The commits that wait until nothing is undecided. They go on in the order in which they came. */
  #held: { readonly released: Promise<void>; readonly release: () => void } | undefined;
  /** By number, of the transactions whose clients wait: whether they were void. */
  readonly #rulings = new Map<number, boolean | undefined>();

  constructor(options: SiteOrderOptions) {
    this.#options = options;
    this.#turns = new DocumentTurns(options.timers);
    options.state.watch(this);
    options.state.undecided.watch(() => this.#release());
    options.link.watch(this);
  }

  /**
   * Conditional transactions have an origin of their own. So no ordinary one follows them in its origin's order or
   * builds on their increments, and it can be journaled while their outcome is unknown.
   */
  get origin(): Origin {
    this.#origin ??= this.#options.newOrigin();
    return this.#origin;
  }

  isOrigin(origin: Origin): boolean {
    return origin === this.#origin;
  }

  /**
   * @returns undefined if a transaction with these conditions may be staged now
   * @throws {StoreUnavailableError} the replica is cut off
   */
  waitToStage(conditions: readonly Condition[]): Wait | undefined {
    this.checkAttached();
    // Behind the commits that are held: they would wait for ever if something were always undecided.
    const until = this.#held?.released ?? this.#turns.wait(conditions, this.origin);
    return until && { kind: 'turn', until };
  }

  /** @throws {StoreUnavailableError} */
  checkAttached(): void {
    const { kind, problem = 'the site cannot be reached' } = this.#options.link;
    if (kind === 'attached') return;
    throw new StoreUnavailableError(
      `only the site can decide this write (a check, unique, sequence, ifUnchangedSince, min), but ${problem}`,
      // The other replicas are most likely cut off too.
      { retry: 'same' },
    );
  }

  /** Settles once nothing is undecided; undefined if that is so now, or the replica is cut off. */
  waitForDecisions(): Promise<void> | undefined {
    const { state, link } = this.#options;
    if (state.undecided.isEmpty || link.kind !== 'attached') return undefined;
    if (this.#held) return this.#held.released;
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    this.#held = { released, release };
    return released;
  }

  /**
   * @param answered settles with a token once the transaction is in the log
   * @returns the token; undefined if the transaction is void
   * @throws {OutcomeUnknownError} it came with a state that was loaded
   */
  async decision(number: number, answered: Promise<string>): Promise<string | undefined> {
    this.#rulings.set(number, undefined);
    try {
      const token = await answered;
      const isVoid = this.#rulings.get(number);
      if (isVoid === undefined) throw new OutcomeUnknownError();
      return isVoid ? undefined : token;
    } finally {
      this.#rulings.delete(number);
    }
  }

  applied({ delta, isVoid }: PreparedTransaction): void {
    if (delta.conditions === undefined) return;
    if (delta.origin === this.#origin && this.#rulings.has(delta.number)) this.#rulings.set(delta.number, isVoid);
    this.#turns.applied(delta, isVoid);
  }

  get isCutOff(): boolean {
    return this.#options.link.kind !== 'attached';
  }

  linkChanged(): void {
    this.#release();
  }

  #release(): void {
    this.#held?.release();
    this.#held = undefined;
  }
}
