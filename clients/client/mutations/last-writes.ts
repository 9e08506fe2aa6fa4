/** Sends the writes that no storage keeps before their client closes, and reports the mutations that are lost. */
import type { Connection } from '../../connection/connection.ts';
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import type { UnsentOperation } from '../../connection/status.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { isOperation, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isCancelled } from '../../outbox/transitions.ts';
import type { WriteGuard } from '../../outbox/write-guard.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { StorageKind } from '../../storage/memory-storage.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { whileOnline } from '../link/server-operations.ts';
import type { MutationSession } from './host.ts';
import { descriptionOf } from './unsent-list.ts';

export type LostMutation = Omit<UnsentOperation, 'queuedAt' | 'cancel'>;

export class NotSentError extends RequestError {
  /** Those of the present user, oldest first. `error` is set if the server has refused one. */
  readonly mutations: readonly LostMutation[];

  /** @param count includes the mutations of users who have signed out */
  constructor(count: number, mutations: readonly LostMutation[]) {
    const problem = `the server has not confirmed ${count} of the client's mutations, which no storage keeps`;
    super(finalErrors('NOT_SENT', `${problem}: await synced() before close(), or pass the option storage`));
    this.mutations = mutations;
  }
}

const lostMutationOf = (write: OutboxWrite): LostMutation => ({
  ...descriptionOf(write),
  error: write.errors && new RequestError(write.errors),
});

export class LastWrites {
  readonly #guard: WriteGuard;
  readonly #kind: StorageKind;
  #loss: NotSentError | undefined;

  constructor(connection: Connection, kind: StorageKind) {
    const outbox = Outbox.of(connection);
    if (kind !== 'durable') outbox.expectMemoryStores();
    this.#guard = outbox.guard;
    this.#kind = kind;
  }

  /** Waits for as long as the server takes writes. Call it once the last mutation has begun to be stored. */
  async send(link: OnlineLink, { store, queue }: MutationSession): Promise<void> {
    if (this.#kind !== 'durable') await store.settled();
    const operations = this.#operations;
    const left = () =>
      [...this.#guard.unstored.values()].filter(({ user }) => (user ?? link.user) === link.user).length;
    for (let count = left(); count > 0; count = left()) if (!(await whileOnline(link, () => left() < count))) break;
    if (this.#kind === 'appMemory') return;
    // The app has stopped reading the status, so it would never see a refusal that has come meanwhile.
    const lost = operations.flatMap(({ key }) => {
      const write = queue.store.writes.get(key);
      return write?.state === 'refused' && !isCancelled(write) ? write : (this.#guard.unstored.get(key) ?? []);
    });
    const own = lost.filter(({ user }) => user === link.user);
    if (lost.length > 0) this.#loss = new NotSentError(lost.length, own.map(lostMutationOf));
  }

  /** Call it once the client has closed, after which the page has no mutation left to guard. */
  end(): void {
    this.#guard.forget(this.#operations);
  }

  /** @throws {NotSentError} only once, so that the app's cleanup may close the client again */
  reportLoss(): void {
    const loss = this.#loss;
    this.#loss = undefined;
    if (loss) throw loss;
  }

  get #operations(): readonly OutboxWrite[] {
    return [...this.#guard.unstored.values()].filter(({ request }) => isOperation(request)).sort(inOrder);
  }
}
