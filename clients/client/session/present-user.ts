/** Finds out who is signed in, and keeps one `UserClient` open for that user. */
import { handled } from '../../../common/handled.ts';
import { ignore } from '../../../common/ignore.ts';
import { Lock } from '../../connection/lock.ts';
import { RequestError } from '../../connection/request-error.ts';
import { WritableStore } from '../../connection/store.ts';
import { nobody, type User } from '../../connection/users.ts';
import { outboxPortOf } from '../../outbox/outbox-port.ts';
import { isLocked } from '../../storage/encryption-port.ts';
import type { StorageGate } from '../storage/storage-gate.ts';
import { errorOf } from '../storage/transitions.ts';
import { onlyUserOf } from '../storage/user-storage.ts';
import { likelyUser } from '../users/likely-user.ts';
import { cleared, closed, unknownUser } from '../users/session-errors.ts';
import type { ClientParts } from './client-parts.ts';
import type { DeviceLayer } from './device-chunk.ts';
import type { DeviceCode } from './device-code.ts';
import { UserClient } from './user-client.ts';

/** A read begins anew only so often, because a faulty `accessToken` may name another user at each call. */
const mostReads = 3;

export interface PresentUserListener {
  /** Is called when the user has changed, when their session has opened, and when its store may have changed. */
  changed(): void;
  /** Is called when another tab has deleted the user's data. */
  cleared(): void;
  /** Is called when a call has failed because no user is known. */
  unknown(error: RequestError): void;
}

export class PresentUser {
  /** Undefined until a user is known, and again after another tab has cleared the store. */
  client: UserClient | undefined;
  /** The last user who had a token. */
  lastSignedIn: User | undefined;
  /** Keeps calls in their order while they learn who is signed in. `close` waits for it. */
  readonly calls = new Lock();
  readonly #parts: ClientParts;
  readonly #code: DeviceCode<DeviceLayer>;
  readonly #gate: StorageGate;
  readonly #listener: PresentUserListener;
  readonly #phase = new WritableStore<'awaitingUser' | 'running' | 'closing'>('awaitingUser');
  /** Ends the link of the present user. */
  #linkEnded = new AbortController();
  /** Resolves once all former sessions have closed, or were ended because the storage hung. */
  #formerEnded: Promise<void> = Promise.resolve();

  constructor(parts: ClientParts, code: DeviceCode<DeviceLayer>, gate: StorageGate, listener: PresentUserListener) {
    this.#parts = parts;
    this.#code = code;
    this.#gate = gate;
    this.#listener = listener;
  }

  get isClosing(): boolean {
    return this.#phase.get() === 'closing';
  }

  start(): void {
    const { connection, monitor } = this.#parts;
    connection.onUser((user) => this.#switchTo(user));
    // The stored mutations are older than any write of presence, Yjs or an adapter, so those wait for them.
    const first = this.#gate.insist(() => this.get());
    void first.catch(ignore).finally(outboxPortOf(connection).hold());
    // Offline, only the storage may know the user. So the client asks again when a hang ends.
    let wasHanging = false;
    monitor.state.subscribe(() => {
      const isHanging = monitor.state.get().kind === 'hanging';
      const lacksUser = this.#phase.get() === 'awaitingUser';
      if (wasHanging && !isHanging && lacksUser) this.get().catch(ignore);
      wasHanging = isHanging;
    });
  }

  /**
   * The client of the user who is signed in now.
   * @param whose with `latest`, that of a user who signs in meanwhile serves too @throws {RequestError}
   */
  get(whose: 'caller' | 'latest' = 'caller'): Promise<UserClient> {
    if (this.isClosing) return Promise.reject(closed());
    // If `accessToken` fails, the call must not run as a user who signs in meanwhile.
    const presumed = this.client?.user;
    let cause: unknown;
    const asked = this.#parts.connection.presentUser((error) => {
      cause = error;
    });
    const unlocked = handled(this.#parts.monitor.unlessHanging(this.#gate.unlock()));
    return this.calls.run(async () => {
      await unlocked;
      const user = await asked;
      const client = this.client ?? (await this.#first(user, cause));
      await client.usable();
      const caller = user ?? presumed ?? this.client?.user;
      if (whose === 'caller' && client.user !== caller) throw unknownUser(cause);
      return client;
    });
  }

  /** Like `get`, but waits for as long as no user is known. */
  onceKnown(): Promise<UserClient> {
    return this.get().catch(async (error: unknown) => {
      if (isLocked(error)) throw error;
      await this.#userKnown();
      return await this.get();
    });
  }

  /**
   * Reads again if the user has changed meanwhile, so that nobody sees another's data (V25).
   * @param isPrompt whether the answer came too soon for another call of an asynchronous `accessToken` to be worthwhile
   */
  async read<Value>(read: (client: UserClient) => Promise<Value>, isPrompt = (_: Value) => false): Promise<Value> {
    const { connection } = this.#parts;
    for (let count = 0; count < mostReads; count += 1) {
      const client = await this.get('latest');
      const answer = read(client);
      const wasPrompt = await answer.then(isPrompt, () => true);
      const glance = connection.glance();
      const mayHaveChanged = glance === 'other' || (glance === 'unknown' && !wasPrompt);
      if (mayHaveChanged) await connection.presentUser();
      // Another tab has cleared the store, which a further read would create again.
      if (this.client === undefined) throw new RequestError(cleared);
      if (this.client === client) return await answer;
    }
    throw unknownUser('the user keeps changing');
  }

  /** Refuses further calls, and closes the session. If the storage hangs, `stored` resolves only after `ended`. */
  close(isCleared: boolean): { readonly ended: Promise<void>; readonly stored: Promise<void> } {
    this.#phase.set('closing');
    this.#gate.end();
    const stored = this.calls.settled().then(async () => {
      await this.#code.end();
      await (this.client?.close(isCleared) ?? this.#formerEnded);
    });
    const ended = this.#parts.monitor.unlessHanging(stored).then(() => {
      this.client?.end();
      this.#linkEnded.abort();
    });
    return { ended, stored };
  }

  async #first(user: User | undefined, cause: unknown): Promise<UserClient> {
    const { connection, storage, monitor } = this.#parts;
    const storedUser = async () => {
      const only = await monitor.unlessHanging(onlyUserOf(storage));
      return only !== undefined && connection.bulkParts.users.tokens.mayBe(only) ? only : undefined;
    };
    const likely = user ?? (await likelyUser(connection, storedUser));
    if (this.client === undefined) this.#switchTo(likely);
    if (this.client) return this.client;
    const error = unknownUser(cause);
    this.#listener.unknown(error);
    const state = monitor.state.get();
    throw (state.kind === 'hanging' && errorOf(state)) || error;
  }

  #userKnown(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#phase.get() !== 'awaitingUser') return resolve();
      const unsubscribe = this.#phase.subscribe(() => {
        unsubscribe();
        resolve();
      });
    });
  }

  #switchTo(user: User | undefined): void {
    if (user === this.client?.user) return;
    if (user !== nobody) this.lastSignedIn = user;
    this.#replaceClient(user);
  }

  #replaceClient(user: User | undefined): void {
    const former = this.client;
    // A closing client still opens its first session, for the calls that were made before `close`.
    if (this.isClosing && former !== undefined) return;
    if (former) this.#retire(former, user !== former.user);
    this.client = user === undefined ? undefined : this.#newClient(user);
    if (former) this.#parts.monitor.report({ kind: 'sessionReplaced' });
    if (!this.isClosing) this.#phase.set('running');
    this.#listener.changed();
  }

  /** @param endsLink false if the user stays, whose requests under way must then get their answers */
  #retire(former: UserClient, endsLink: boolean): void {
    const linkEnded = this.#linkEnded;
    if (endsLink) this.#linkEnded = new AbortController();
    former.leave();
    this.#formerEnded = this.#parts.monitor.unlessHanging(former.close(false)).then(() => {
      former.end();
      if (endsLink) linkEnded.abort();
    });
    void this.#formerEnded.finally(outboxPortOf(this.#parts.connection).hold());
  }

  #newClient(user: User): UserClient {
    const isPresent = () => this.client === client;
    const client: UserClient = new UserClient(this.#parts, this.#code, {
      user,
      lastSignedIn: this.lastSignedIn,
      signal: this.#linkEnded.signal,
      after: this.#formerEnded,
      changed: () => isPresent() && this.#listener.changed(),
      reopen: () => isPresent() && this.#replaceClient(user),
      cleared: () => {
        if (this.client?.user !== user) return;
        // The next call opens an empty store.
        this.#switchTo(undefined);
        this.#listener.cleared();
      },
    });
    void client.opening.finally(outboxPortOf(this.#parts.connection).hold());
    return client;
  }
}
