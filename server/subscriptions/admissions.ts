/**
 * New subscriptions start as long work does: for some milliseconds in a turn, so that writes and events go on when all
 * clients return at once. Waiting clients take turns, and the memory of waiting subscriptions is limited.
 */
import { ServerBusyError } from '../../common/errors.ts';
import { heapBytes } from '../../common/heap.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { MaybePromise, Turns } from '../../replica/environment/turns.ts';
import type { Precedence } from '../traffic/precedence.ts';

/** A client starts so many before the next client does, so that a page is complete at once. */
const startedInRow = 8;

/** About what a waiting subscription holds: its promises, and its request as text, parsed, and as a key. */
export const waitingBytesOf = (characters: number): number => 3_072 + 4 * characters;

export interface Applicant {
  readonly client: string | undefined;
  /** Equal for subscriptions that may share their first event. */
  readonly group: string;
  readonly bytes: number;
}

/** The waiting subscriptions of one client. */
interface Queue {
  readonly client: string | undefined;
  readonly starts: Map<() => void, Applicant>;
  bytes: number;
}

type AdmittingTurns = Pick<Turns, 'isOver' | 'later'>;

export class Admissions {
  readonly #turns: AdmittingTurns;
  readonly #precedence: Precedence;
  readonly #mostBytes: number;
  readonly #byClient = new Map<string | undefined, Queue>();
  /** By the group of each next start, in the order of service. Colleagues start before a write outdates their event. */
  readonly #byGroup = new Map<string, Set<Queue>>();
  /** The clients whose writes wait for their subscriptions. Each also keeps its place in `#byGroup`. */
  readonly #hurried = new Set<Queue>();
  #bytes = 0;

  constructor(turns: AdmittingTurns, precedence: Precedence, mostBytes = heapBytes * socketLimits.waitingHeapShare) {
    this.#turns = turns;
    this.#precedence = precedence;
    this.#mostBytes = mostBytes;
  }

  /** Whether new sockets should come back later. Clients retry a closed socket by themselves, but no subscription. */
  get isCrowded(): boolean {
    return this.#bytes >= this.#mostBytes / 2;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#mostBytes;
  }

  /** Resolves when a subscription may start. @throws {ServerBusyError} */
  enter(applicant: Applicant): MaybePromise<void> {
    const { client, group, bytes } = applicant;
    const isIdle = this.#byClient.size === 0;
    if (isIdle && !this.#turns.isOver) return undefined;
    const queue = this.#byClient.get(client) ?? { client, starts: new Map(), bytes: 0 };
    if (this.isFull || (client !== undefined && queue.bytes >= this.#mostBytes * rateLimits.clientShare))
      throw new ServerBusyError('too many subscriptions are waiting to start');
    if (!this.#byClient.has(client)) this.#line(queue, group);
    queue.bytes += bytes;
    this.#bytes += bytes;
    if (isIdle) void this.#admitAll();
    return new Promise((resolve) => queue.starts.set(resolve, applicant));
  }

  /** Starts a client's subscriptions ahead of the queue, because one of its writes is waiting for them. */
  hurry(client: string | undefined): void {
    const queue = this.#byClient.get(client);
    if (queue !== undefined && queue.starts.size > 0) this.#hurried.add(queue);
  }

  #line(queue: Queue, group: string): void {
    this.#byClient.set(queue.client, queue);
    this.#byGroup.getOrInsertComputed(group, () => new Set()).add(queue);
  }

  #leave(queue: Queue): void {
    this.#byClient.delete(queue.client);
    this.#hurried.delete(queue);
  }

  async #admitAll(): Promise<void> {
    this.#precedence.wake();
    await this.#nextTurn();
    for (const [group, queues] of this.#byGroup) {
      this.#byGroup.delete(group);
      for (const queue of queues) {
        if (this.#hurried.size > 0) await this.#admitHurried();
        await this.#admitSome(queue);
        const [next] = queue.starts.values();
        if (next === undefined) this.#leave(queue);
        else this.#line(queue, next.group);
      }
    }
  }

  /** Serves only one of them, so that clients who keep writing cannot hold up the rest. */
  async #admitHurried(): Promise<void> {
    for (const queue of this.#hurried) {
      await this.#admitSome(queue);
      this.#hurried.delete(queue);
      if (queue.starts.size > 0) this.#hurried.add(queue);
      return;
    }
  }

  async #admitSome(queue: Queue): Promise<void> {
    let started = 0;
    for (const [start, { bytes }] of queue.starts) {
      queue.starts.delete(start);
      queue.bytes -= bytes;
      this.#bytes -= bytes;
      start();
      // A start takes several microtasks, and the next tick comes after all of them.
      await new Promise((resolve) => process.nextTick(resolve));
      if (this.#bytes > 0 && this.#turns.isOver) await this.#nextTurn();
      if (++started === startedInRow) return;
    }
  }

  /** Resolves in the next turn that neither requests nor new sockets need. */
  async #nextTurn(): Promise<void> {
    this.#precedence.pause();
    do await this.#turns.later();
    while (this.#precedence.mustYield());
    this.#precedence.begin();
  }
}
