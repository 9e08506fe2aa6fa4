/**
 * Sends an operation that another site has accepted to this site too, if a later one builds on it:
 *
 * 1. Ann creates a row at the spoke, and moves to the hub while the link is down.
 * 2. She edits or removes that row. The hub would refuse that, as it lacks the row.
 *
 * So the outbox is held back, and the creation goes first. It keeps its idempotency key, and therefore counts once when
 * the sites meet. Other operations are left to the link, because a resolver then runs only at one site.
 */

import { ignore } from '../../../common/ignore.ts';
import { lackIn, RequestError, raise } from '../../connection/request-error.ts';
import type { Footprint } from '../../device/engine-types.ts';
import { haveSameHeaders } from '../../outbox/outbox-write.ts';
import { deferralOf } from '../../outbox/transitions.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import { tokenIn } from '../api/results.ts';
import { isAwaited, siteOf, unsentIn, writesIn } from '../queue/awaited.ts';
import type { OperationQueue, OperationWrite } from '../queue/operation-queue.ts';

/** After so many failures that may be the operation's own, the later operations go without it. */
const mostFailures = 3;

/** The documents that later operations touch. */
class LaterUse {
  isUnknown = false;
  readonly #changes = new Set<string>();
  readonly #decides = new Set<string>();
  readonly #needs = new Set<string>();

  add(footprint: Footprint | undefined): void {
    this.isUnknown ||= footprint === undefined;
    for (const row of footprint?.changes ?? []) this.#changes.add(row);
    for (const row of footprint?.decides ?? []) this.#decides.add(row);
    for (const row of footprint?.needs ?? []) this.#needs.add(row);
  }

  buildsOn({ changes, decides, needs }: Footprint): boolean {
    if (changes.some((row) => this.#changes.has(row))) return true;
    return decides.some((row) => this.#needs.has(row)) || needs.some((row) => this.#decides.has(row));
  }
}

/** The device's time at one site. */
interface Stay {
  /** The keys of the operations that this site has answered. */
  readonly tried: Set<string>;
  readonly ended: AbortController;
}

const newStay = (): Stay => ({ tried: new Set(), ended: new AbortController() });

export class Resends {
  readonly #queue: OperationQueue;
  readonly #unsubscribe: () => void;
  /** Oldest first. */
  #awaited: readonly OperationWrite[];
  #stay = newStay();
  #isRunning = false;

  constructor(queue: OperationQueue) {
    this.#queue = queue;
    this.#awaited = writesIn(queue).filter(isAwaited).sort(inOrder);
    this.#unsubscribe = queue.store.subscribe(() => void this.#run());
  }

  /** Call it before the version shows, as that lets later operations pass at the server. @param awaited in order */
  follow(awaited: readonly OperationWrite[], isNewSite: boolean): void {
    if (isNewSite) {
      // A request under way would follow the device, and overtake older operations that only the new site lacks.
      this.#stay.ended.abort();
      this.#stay = newStay();
    }
    this.#awaited = awaited;
    void this.#run();
  }

  close(): void {
    this.#unsubscribe();
    this.follow([], true);
  }

  async #run(): Promise<void> {
    if (this.#isRunning || this.#needed().length === 0) return;
    const release = this.#queue.outbox.hold();
    this.#isRunning = true;
    for (let [first] = this.#needed(); first !== undefined; [first] = this.#needed()) {
      const stay = this.#stay;
      // A refusal changes nothing: the other site has the operation. A fence would even endanger it there.
      await this.#sendAlone(first, stay).catch(ignore);
      stay.tried.add(first.key);
      if (stay === this.#stay) await this.#sendTogether(this.#needed(), stay).catch(ignore);
    }
    this.#isRunning = false;
    release();
  }

  /** Oldest first. */
  #needed(): readonly OperationWrite[] {
    const untried = this.#awaited.filter(({ key }) => !this.#stay.tried.has(key));
    const unsent = untried.length === 0 ? [] : unsentIn(this.#queue);
    if (unsent.length === 0) return [];
    const later = new LaterUse();
    for (const { footprint } of unsent) later.add(footprint);
    const needed: OperationWrite[] = [];
    for (const write of untried.reverse()) {
      if (!this.#isNeeded(write, later)) continue;
      later.add(write.footprint);
      needed.push(write);
    }
    return needed.reverse();
  }

  /** A custom resolver may call other services, so it does not run again on a mere suspicion. */
  #isNeeded(write: OperationWrite, later: LaterUse): boolean {
    const { footprint } = write;
    if (footprint && later.buildsOn(footprint)) return true;
    return (footprint === undefined || later.isUnknown) && this.#queue.isPrompt(write);
  }

  async #sendAlone(write: OperationWrite, { ended: { signal } }: Stay): Promise<void> {
    const { outbox, user } = this.#queue;
    const { connection, clock } = outbox;
    let failures = 0;
    const failed = (error: unknown) => {
      const isAnswer = error instanceof RequestError;
      const mayBeOwn = isAnswer ? deferralOf(error) !== undefined : connection.status.get().isConnected;
      if (mayBeOwn) failures += 1;
      if (failures === mostFailures || (isAnswer && lackIn(error.errors) === 'document')) throw error;
    };
    // An operation returns to the outbox only with its version, so the first attempt may find no record to mark.
    const ready = () => this.#markResent([write]).then(() => outbox.token);
    await clock.read({ user, signal, waiting: ignore });
    const options = { user, signal, failed, ready, waiting: ignore, member: 'data', headers: write.request?.headers };
    const { token } = await connection.post('', () => this.#bodyOf(write), options);
    outbox.accepted(write, token);
  }

  /** Makes one attempt. The server stops at the first operation that fails, which then goes alone. */
  async #sendTogether(due: readonly OperationWrite[], { tried, ended: { signal } }: Stay): Promise<void> {
    const other = due.findIndex((write) => !haveSameHeaders(due[0], write));
    const writes = other < 0 ? due : due.slice(0, other);
    if (writes.length < 2) return;
    const { outbox, user } = this.#queue;
    await this.#markResent(writes);
    const bodies = writes.map((write) => this.#bodyOf(write));
    const options = {
      user,
      signal,
      token: outbox.token,
      member: '0',
      failed: raise,
      headers: due[0]?.request?.headers,
    };
    const { data } = await outbox.connection.post<readonly object[]>('', bodies, options);
    for (const [place, write] of writes.entries()) {
      const token = tokenIn(data[place] ?? {});
      if (token === undefined) return;
      tried.add(write.key);
      outbox.accepted(write, token);
    }
  }

  /**
   * A site refuses a request whose stamp is older than the keys in its log. A hub also has a record of each key that an
   * absent spoke may bring, so it would have named this one (S60), and needs no stamp.
   */
  #bodyOf(write: OperationWrite): object {
    const version = this.#queue.after();
    const isAtHub = version && siteOf(version) === '';
    return this.#queue.bodyOf(isAtHub ? { ...write, since: undefined } : write);
  }

  async #markResent(writes: readonly OperationWrite[]): Promise<void> {
    const keys = writes.map(({ key }) => key);
    await this.#queue.store.update(keys, (found) => new Map(found.map((one) => [one.key, { ...one, isResent: true }])));
  }
}
