/** Gives a mutation reserved numbers from the blocks in the storage, and has the server refill these. */
import { reserveLimits } from '../../../common/limits/unique-values.ts';
import { reserveDocument } from '../../../common/sync-documents.ts';
import { type NumberedRow, sequenceName } from '../../../resolvers/constraints/reserved-numbers.ts';
import type { Manifest } from '../../../resolvers/manifest.ts';
import { Lock } from '../../connection/lock.ts';
import { raise } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { QueuedOperation, Trial } from '../../device/engine-types.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { patienceMilliseconds } from '../link/server-operations.ts';
import type { OperationQueue } from '../queue/operation-queue.ts';
import { operationIn } from '../queue/operation-queue.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import type { ShownState } from '../rows/shown-state.ts';
import { afterRefill, afterTaking, blockIn, keyOfBlock, offeredTo, type Refill } from './number-block.ts';

interface NumbersSession {
  readonly link: OnlineLink;
  readonly signal: AbortSignal;
  readonly shown: ShownState;
  readonly queue: OperationQueue;
  readonly store: DeviceStore;
  /** @returns false if the session ends before the condition holds */
  until(holds: () => boolean): Promise<boolean>;
  checkWaiters(): void;
}

/** A block is refilled if less than this share is free. `any` also finds numbers that a restored site has lost. */
const refillBelow = { none: 0, half: 0.5, full: 1, any: Number.POSITIVE_INFINITY } as const;

const numbersOf = (write: OutboxWrite) => operationIn(write).extensions.device.numbers?.rows ?? [];

const hasLostNumber = (write: OutboxWrite | undefined): boolean =>
  write?.errors?.[0]?.extensions?.code === 'NUMBER_NOT_RESERVED';

export class HeldNumbers {
  readonly #session: NumbersSession;
  readonly #storage: DeviceStorage;
  readonly #holder: string;
  readonly #refills = new Lock();
  readonly #retry: Retry;
  /** The keys of the stored mutations that have numbers. */
  readonly #numbered = new Set<string>();
  #threshold: number = refillBelow.any;
  /** Those at the last refill. Another manifest may have other sequences. */
  #refilled: Manifest['reserves'];

  /** @param storage the user's part @param holder the name of the device */
  constructor(session: NumbersSession, storage: DeviceStorage, holder: string) {
    const { signal, queue } = session;
    this.#session = session;
    this.#storage = storage;
    this.#holder = holder;
    const delays = { firstMilliseconds: 2_000, longestMilliseconds: 300_000 };
    this.#retry = new Retry(() => this.#want(refillBelow.any), { ...delays, signal });
    queue.store.subscribe((changes) => this.#writesChanged(changes));
    void this.#keepFilled();
  }

  /**
   * Runs a mutation within a transaction of the storage, so that no other tab gives the same numbers.
   * @param replaced the refused mutation that it retries
   * @returns undefined if it has to go without numbers
   */
  async attempt(operation: QueuedOperation, replaced: OutboxWrite | undefined): Promise<Trial | undefined> {
    // The rest of the block may be lost too, and the server's next number cannot be refused.
    if (hasLostNumber(replaced) || this.#session.signal.aborted) return undefined;
    const sequences = this.#sequences.map(({ name }) => name);
    let trial: Trial | undefined;
    const take = (found: Entries): Entries => {
      const blocks = new Map(sequences.map((name) => [name, blockIn(found.get(keyOfBlock(name)), this.#holder)]));
      const most = Math.floor(reserveLimits.operationNumbers / blocks.size);
      // Any new row may take an offered number, as the numbers of custom mutations are tied to no id.
      const rows = [...blocks].flatMap(([sequence, block]) =>
        offeredTo(block, operation.seed)
          .slice(0, most)
          .map((number): NumberedRow => ({ sequence, id: '', number, isCustom: true })),
      );
      trial = this.#session.shown.engine?.attempt({ ...operation, numbers: { holder: this.#holder, rows } });
      const changes = new Map<string, unknown>();
      for (const [name, block] of blocks) {
        const numbers = trial?.numbers?.rows.filter(({ sequence }) => sequence === name).map(({ number }) => number);
        if (numbers?.length) changes.set(keyOfBlock(name), afterTaking(block, numbers, operation.seed, Date.now()));
      }
      return changes;
    };
    // If the storage fails, storing the mutation fails too, and that reports it.
    return await this.#storage.update(sequences.map(keyOfBlock), take).then(
      () => trial,
      () => undefined,
    );
  }

  /** Resolves once the blocks are full, or an attempt to fill them has failed. */
  async settled(): Promise<void> {
    this.#threshold = Math.max(this.#threshold, refillBelow.full);
    await this.#refillAll();
  }

  get #reserves(): Manifest['reserves'] {
    return this.#session.shown.engine?.api.manifest.reserves;
  }

  get #sequences(): readonly { readonly name: string; readonly size: number }[] {
    return (this.#reserves ?? []).map(({ collection, path, size }) => ({ name: sequenceName(collection, path), size }));
  }

  #want(threshold: number): void {
    this.#threshold = Math.max(this.#threshold, threshold);
    if (this.#reserves) this.#session.checkWaiters();
  }

  #writesChanged(changes: WriteChanges): void {
    for (const [key, write] of changes) {
      if (write && numbersOf(write).length > 0) this.#numbered.add(key);
      else if (this.#numbered.delete(key)) this.#want(refillBelow.half);
      if (hasLostNumber(write)) this.#want(refillBelow.any);
    }
  }

  async #keepFilled(): Promise<void> {
    const session = this.#session;
    const isDue = () => {
      const { isConnected } = session.link.connection.status.get();
      if (!isConnected) this.#threshold = refillBelow.any;
      const isWanted = this.#threshold > refillBelow.none || this.#reserves !== this.#refilled;
      return isConnected && isWanted && this.#reserves !== undefined && session.queue.isReady();
    };
    while (!session.signal.aborted && (await session.until(isDue))) await this.#refillAll();
  }

  #refillAll(): Promise<void> {
    return this.#refills.run(async () => {
      const threshold = this.#reserves === this.#refilled ? this.#threshold : refillBelow.any;
      this.#threshold = refillBelow.none;
      this.#refilled = this.#reserves;
      if (threshold === refillBelow.none) return;
      const refills = this.#sequences.map(({ name, size }) => this.#refill(name, size, threshold));
      const outcomes = await Promise.allSettled(refills);
      if (outcomes.some(({ status }) => status === 'rejected')) this.#retry.schedule();
      else this.#retry.cancel();
    });
  }

  /** @throws {RequestError} @throws {StorageError} */
  async #refill(sequence: string, size: number, threshold: number): Promise<void> {
    const { signal } = this.#session;
    const key = keyOfBlock(sequence);
    // A use of the storage would create a cleared database again.
    if (signal.aborted) return;
    const before = blockIn((await this.#storage.read(key)).get(key), this.#holder);
    if (before.free.length >= threshold * size) return;
    const refill = await this.#ask(sequence, size);
    if (signal.aborted) return;
    await this.#storage.update([key], (found) => {
      const block = blockIn(found.get(key), this.#holder);
      return new Map(block.refills === before.refills ? [[key, afterRefill(block, refill)]] : []);
    });
  }

  /**
   * A mutation leaves the outbox when rows arrive that include it. The request has the token of those rows, so each
   * used number is either still in the outbox, or missing from the answer.
   */
  async #ask(sequence: string, size: number): Promise<Refill> {
    const { link, store, signal } = this.#session;
    const askedAt = Date.now();
    let seeds: Refill['seeds'] = new Map();
    let token: string | undefined;
    await store.inTurn(() => {
      seeds = this.#seedsIn(sequence, size);
      token = store.copy.basedOn;
    });
    const options = {
      user: link.user,
      token,
      signal: anySignal([signal, timeoutSignal(patienceMilliseconds)]),
      waiting: raise,
      // The second attempt goes without a token that a restored site has refused.
      failed: (error: unknown, attempt: number) => attempt > 0 && raise(error),
    };
    type Data = { readonly _reserveNumbers: readonly number[] };
    const { data } = await link.connection.request<Data>(reserveDocument, { sequence, holder: this.#holder }, options);
    return { unused: data._reserveNumbers, seeds, askedAt };
  }

  /** Refused mutations keep their numbers for a retry, but only half a block: an app may never dismiss them. */
  #seedsIn(sequence: string, size: number): Refill['seeds'] {
    const writes = [...this.#session.queue.store.writes.values()].sort(inOrder);
    const entriesOf = (write: OutboxWrite) =>
      numbersOf(write)
        .filter((row) => row.sequence === sequence)
        .map(({ number }) => [number, operationIn(write).extensions.device.seed] as const);
    const refused = writes.filter(({ state }) => state === 'refused').flatMap(entriesOf);
    const pending = writes.filter(({ state }) => state !== 'refused').flatMap(entriesOf);
    return new Map([...refused.reverse().slice(0, Math.floor(size / 2)), ...pending]);
  }
}
