/** Sends the writes of one user, one after the other. Each tab has a sender, and a lease decides who sends a write. */
import { lineLimits } from '../../common/limits/lines.ts';
import { utf8Length } from '../../common/utf8.ts';
import { Blockage } from '../connection/blockage.ts';
import type { Connection } from '../connection/connection.ts';
import { pause } from '../connection/pause.ts';
import { RequestError } from '../connection/request-error.ts';
import { sleep } from '../connection/retry-after.ts';
import type { SiteClock } from '../connection/site-clock.ts';
import type { User } from '../connection/users.ts';
import type { Claim, DeliveryOptions } from './attempts.ts';
import { Delivery } from './delivery.ts';
import { isOperation, type OutboxWrite } from './outbox-write.ts';
import {
  type Attempt,
  deferralOf,
  leasedFor,
  type Verdict,
  verdictOnFailure,
  verdictOnRefusal,
} from './transitions.ts';
import { shareDocuments, WriteQueue } from './write-queue.ts';
import type { Turn, WriteSource } from './write-source.ts';

/** What a sender needs of its outbox. */
export interface SenderHost {
  readonly connection: Connection;
  readonly clock: SiteClock;
  readonly tab: string;
  readonly sources: ReadonlySet<WriteSource>;
  /** Whether an older write may still be on its way into the queue. */
  isHeld(write: OutboxWrite): boolean;
  canSend(write: OutboxWrite): boolean;
  claim(write: OutboxWrite, attempt: Attempt): Promise<Claim | undefined>;
  seen(write: OutboxWrite, client: string): object | undefined;
  whileConnected(write: OutboxWrite): object | undefined;
  record(write: OutboxWrite, verdict: Verdict): Promise<void>;
  accepted(write: OutboxWrite, token: string | undefined): void;
}

/**
 * For how many milliseconds the queue waits for a write that this tab cannot send, while the server answers. The tab
 * that sends an open source may be in its longest pause. Any other source may be about to be opened.
 */
const patience = { open: 20_000, other: 5_000 };

/** Deferred writes have already waited through the shorter pauses. */
const firstRound = 3;

export class Sender {
  readonly #user: User | null;
  readonly #host: SenderHost;
  readonly #queue = new WriteQueue();
  /** By key, for the writes that have failed. */
  readonly #failures = new Map<string, number>();
  /** By key. The evidence outlasts a turn, which may end at each cut of the line. */
  readonly #blockages = new Map<string, Blockage>();
  readonly #pauses = new Map<string, { readonly round: number; readonly ended: AbortController }>();
  /** The names of sources for which it has waited in vain. */
  readonly #passed = new Set<string>();
  /** Of the oldest write that has ended since the last attempt began. */
  #endedTime = Number.POSITIVE_INFINITY;
  #endedCount = 0;
  /** Ends the present step if a change has made it pointless. */
  #review = () => {};
  #state: 'resting' | 'running' | 'held' = 'held';

  constructor(user: User | null, host: SenderHost) {
    this.#user = user;
    this.#host = host;
  }

  get isResting(): boolean {
    return this.#state === 'resting';
  }

  /** Call `wake` afterwards. @param write undefined unless it waits, and is this user's */
  set(key: string, write: OutboxWrite | undefined): void {
    const former = this.#queue.get(key);
    if (former === write) return;
    this.#queue.set(key, write);
    if (former === undefined) {
      // A later write may mend a fault.
      if (write) this.#hurry((paused) => paused.deferral === 'fault' && shareDocuments(paused, write));
      return;
    }
    this.#passed.delete(former.source);
    if (write?.state === 'deferred') this.#pause(write);
    if (write !== undefined) return;
    this.#endedCount += 1;
    this.#endedTime = Math.min(this.#endedTime, former.made.first);
    this.#pauses.get(key)?.ended.abort();
    for (const part of [this.#failures, this.#blockages, this.#pauses]) part.delete(key);
    if (former.deferral === 'unavailable') this.#hurry(({ deferral }) => deferral === 'unavailable');
  }

  wake(): void {
    this.#review();
    if (this.#state !== 'running') void this.#run();
  }

  async #run(): Promise<void> {
    this.#state = 'running';
    // What the app does in one go is in the queue before the first step.
    await Promise.resolve();
    for (let write = this.#next; write !== undefined; write = this.#next) await this.#step(write);
    this.#state = this.#due().next().done ? 'resting' : 'held';
    if (this.isResting && this.#queue.all.length > 0) for (const source of this.#host.sources) source.rested?.();
  }

  #due(): Generator<OutboxWrite> {
    return this.#queue.due(
      (write) => this.#pauses.get(write.key)?.ended.signal.aborted === false || !this.#host.canSend(write),
      (write) => (this.#passed.has(write.source) && !this.#host.canSend(write)) || this.#isAside(write),
    );
  }

  #isAside(write: OutboxWrite): boolean {
    for (const source of this.#host.sources) if (source.name === write.source && source.isAside?.(write)) return true;
    return false;
  }

  get #next(): OutboxWrite | undefined {
    const [write] = this.#due();
    return write && !this.#host.isHeld(write) ? write : undefined;
  }

  /** The server may still be running the next operation of a batch. */
  get #graceMilliseconds(): number {
    const [next] = this.#due();
    const source = [...this.#host.sources].find(({ name }) => name === next?.source);
    const mayBeSlow = next?.state === 'sent' && source?.isPrompt?.(next) === false;
    return mayBeSlow ? lineLimits.answerMilliseconds : lineLimits.quietMilliseconds;
  }

  async #step(write: OutboxWrite): Promise<void> {
    const [host, ended] = [this.#host, new AbortController()];
    const [canSend, leased] = [host.canSend(write), leasedFor(write, host.tab, Date.now())];
    const isSending = canSend && leased === 0;
    let endedCount = this.#endedCount;
    let grace: ReturnType<typeof setTimeout> | undefined;
    this.#review = () => {
      const isOver = isSending ? this.#queue.get(write.key) === undefined : this.#next !== write;
      // The sync confirms operations before their request is answered. That answer is lost only once they stop coming.
      if (isOver && isSending && isOperation(write.request) && this.#endedCount !== endedCount) {
        endedCount = this.#endedCount;
        clearTimeout(grace);
        grace = setTimeout(() => ended.abort(), this.#graceMilliseconds);
      }
      if ((isOver && grace === undefined) || host.canSend(write) !== canSend) ended.abort();
    };
    try {
      if (isSending) await this.#send(write, ended.signal);
      else if (canSend) await sleep(performance.now() + leased, ended.signal);
      else await this.#waitFor(write, ended.signal);
    } catch (error) {
      if (!ended.signal.aborted) console.error(`a write to ${write.collection} could not be sent:`, error);
      await pause(Number.POSITIVE_INFINITY, ended.signal);
    }
    clearTimeout(grace);
    this.#review = () => {};
  }

  async #waitFor({ source }: OutboxWrite, signal: AbortSignal): Promise<void> {
    const { connection, clock, sources } = this.#host;
    const answered = () => clock.read({ user: this.#user ?? undefined, signal, waiting: () => undefined });
    const isOpen = [...sources].some(({ name }) => name === source);
    await answered();
    await sleep(performance.now() + (isOpen ? patience.open : patience.other), signal);
    if (!signal.aborted && connection.status.get().isConnected) this.#passed.add(source);
  }

  async #send(write: OutboxWrite, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const source = [...host.sources].find((one) => one.name === write.source && (one.isReady?.() ?? true));
    const turn: Turn = {
      write,
      signal,
      due: (most) => this.#runOf(write, most),
      post: async (late, isJoined) => {
        const isPrompt = source?.isPrompt?.(write);
        const options = { ...this.#deliveryOptions(write, signal), after: source?.after, isPrompt };
        const verdict = await new Delivery(write, late, options).run(isJoined);
        if (verdict?.kind === 'refused' && (await this.#findsOlder(write))) return undefined;
        if (verdict?.kind !== 'accepted') return verdict;
        host.accepted(write, verdict.token);
        this.#queue.progressed(write);
        return verdict;
      },
    };
    const verdict = await (source?.send ? source.send(turn) : turn.post());
    if (verdict !== undefined) await host.record(write, verdict);
    this.#report(undefined, 0);
  }

  /**
   * Whether a refused write has overtaken older edits that were not in the queue yet. Its refusal is then not final.
   */
  async #findsOlder(write: OutboxWrite): Promise<boolean> {
    const searches = [...this.#host.sources].flatMap((source) => source.findUnqueued?.() ?? []);
    if (searches.length === 0) return false;
    await Promise.allSettled(searches);
    return this.#endedTime < write.made.last || this.#queue.overtakenBy(write) !== undefined;
  }

  #runOf({ source }: OutboxWrite, most: number): readonly OutboxWrite[] {
    const run: OutboxWrite[] = [];
    for (const write of this.#due()) {
      // A write that has failed goes alone, as it is likely to fail again.
      const isApart = run.length > 0 && (write.deferral ?? run[0]?.deferral) !== undefined;
      if (run.length === most || write.source !== source || isApart) break;
      run.push(write);
    }
    return run;
  }

  #deliveryOptions(write: OutboxWrite, signal: AbortSignal): DeliveryOptions {
    const { connection, clock } = this.#host;
    const subject = () => `the mutation (${utf8Length(JSON.stringify(write.request))} bytes)`;
    const blockage = this.#blockages.get(write.key) ?? new Blockage(subject);
    if (this.#queue.get(write.key)) this.#blockages.set(write.key, blockage);
    return {
      connection,
      clock,
      signal,
      blockage,
      waiting: (error, attempt) => this.#report(error, attempt, deferralOf(error) && write),
      seen: (client) => this.#host.seen(write, client),
      whileConnected: () => this.#host.whileConnected(write),
      claim: async (attempt) => {
        this.#endedTime = Number.POSITIVE_INFINITY;
        return this.#next?.key === write.key ? await this.#host.claim(write, attempt) : undefined;
      },
      failed: (error) => {
        if (!(error instanceof RequestError)) this.#report(undefined, 0);
        const deferral = deferralOf(error);
        const failures = (this.#failures.get(write.key) ?? 0) + Number(deferral !== undefined);
        this.#failures.set(write.key, failures);
        const alike = deferral === 'unavailable' ? this.#queue.all : [write];
        const isKnown = alike.some((other) => other.deferral === deferral);
        return verdictOnFailure(error, isKnown ? Number.POSITIVE_INFINITY : failures);
      },
      // An older write that another tab has sent meanwhile may have arrived after this write.
      refused: (error, lacksOwner) =>
        this.#endedTime < write.made.last
          ? undefined
          : verdictOnRefusal(error, this.#queue.overtakenBy(write), lacksOwner),
    };
  }

  /** @param cause the write that alone is at fault, if any */
  #report(error: RequestError | undefined, attempt: number, cause?: OutboxWrite): void {
    const names = error && new Set((cause ? [cause] : this.#queue.all).map(({ source }) => source));
    for (const source of this.#host.sources)
      if (names?.has(source.name) ?? true) source.waiting(this.#user, error, attempt);
  }

  #pause({ key, deferral }: OutboxWrite): void {
    // Time alone changes no refusal.
    if (deferral === 'overtook' || deferral === 'anonymous') return;
    const former = this.#pauses.get(key);
    const [round, ended] = [former ? former.round + 1 : firstRound, new AbortController()];
    former?.ended.abort();
    this.#pauses.set(key, { round, ended });
    void pause(round, ended.signal).then(() => {
      ended.abort();
      this.wake();
    });
  }

  #hurry(isMeant: (write: OutboxWrite) => boolean): void {
    for (const [key, { ended }] of this.#pauses) {
      const write = this.#queue.get(key);
      if (write !== undefined && isMeant(write)) ended.abort();
    }
  }
}
