/**
 * A catch-up waits until a tab shows all that its replica has. Only the leader syncs, so a follower asks it by a
 * message. The wait relies on probes: tiny subscriptions, whose first event comes after all earlier events on that
 * connection.
 */

import { ignore } from '../../../common/ignore.ts';
import type { Connection } from '../../connection/connection.ts';
import { probes } from '../../connection/documents.ts';
import { newKey } from '../../connection/random.ts';
import { anySignal } from '../../connection/signals.ts';
import type { User } from '../../connection/users.ts';
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { DeviceStore } from './device-store.ts';

export interface CatchUpMessage {
  readonly kind: 'catch up' | 'caught up';
  readonly id: string;
  readonly token?: string | undefined;
}

export interface CatchUpsOptions {
  readonly connection: Connection;
  readonly user: User;
  readonly signal: AbortSignal;
  readonly store: DeviceStore;
  readonly tabs: { readonly isLeader: boolean; tell(message: CatchUpMessage): void };
  /** Returns undefined in a follower. */
  reader(): SyncReader | undefined;
  /** Gets the token of each answer to a probe. */
  contacted(token: string | undefined): void;
  /** Resolves once the condition holds, or the signal aborts. */
  until(holds: () => boolean, signal: AbortSignal): Promise<boolean>;
}

export class CatchUps {
  /** Set before the first sync opens, because its code is in the second chunk. @see catchUpAsLeader */
  asLeader: ((own: SyncReader, after: string | undefined, signal: AbortSignal) => Promise<boolean>) | undefined;
  readonly #options: CatchUpsOptions;
  /** The catch-ups under way, by their id, each with the token that it waits for. */
  readonly #asked = new Map<string, string | undefined>();
  readonly #openedAt = Date.now();

  constructor(options: CatchUpsOptions) {
    this.#options = options;
  }

  /** Whether the rows have not been up to date at any time since this session began. */
  get isFirstDue(): boolean {
    return (this.#options.store.copy.syncedAt ?? 0) <= this.#openedAt;
  }

  /**
   * Resolves once the tab shows all that its replica has now, or the sync is refused.
   * @param token a version to wait for, too. Without it, the tab waits for the scopes that are still loading.
   */
  async run(token: string | undefined, given?: AbortSignal): Promise<void> {
    const { store, tabs, reader, until } = this.#options;
    const id = newKey();
    const done = new AbortController();
    const signal = anySignal([this.#options.signal, done.signal, ...(given ? [given] : [])]);
    this.#asked.set(id, token);
    await store.settled();
    if (!tabs.isLeader) tabs.tell({ kind: 'catch up', id, token });
    while (this.#asked.has(id) && !signal.aborted) {
      await until(() => !this.#asked.has(id) || reader() !== undefined, signal);
      const own = reader();
      if (own && (await this.asLeader?.(own, token, signal))) break;
    }
    this.#asked.delete(id);
    done.abort();
    await store.settled();
  }

  /** Resolves once this tab's socket has received all events and patches up to now, and up to the token `after`. */
  async flush(after: string | undefined, signal: AbortSignal): Promise<void> {
    const seen = new AbortController();
    void this.#options.connection.watchdog.expectMessage(seen.signal);
    await this.probe(after, () => seen.abort(), anySignal([signal, this.#options.signal, seen.signal]));
    seen.abort();
  }

  /** Keeps a probe open until the signal aborts, and calls `next` for each of its events. */
  async probe(after: string | undefined, next: () => void, signal: AbortSignal): Promise<void> {
    const { connection, user, contacted } = this.#options;
    const members = () => ({ extensions: { afterLive: true, causality: { token: after } } });
    const options = { user, waiting: ignore, members };
    const take = (data: { readonly document?: { readonly token?: string } }) => {
      contacted(data.document?.token);
      next();
    };
    // If the server refuses the probe, it refuses the sync too, which reports the error.
    await connection.follow(probes.token, () => ({}), take, signal, options).catch(ignore);
  }

  /** Repeats the open requests, which a new leader has not heard. */
  askAgain(): void {
    for (const [id, token] of this.#asked) this.#options.tabs.tell({ kind: 'catch up', id, token });
  }

  async hear({ kind, id, token }: CatchUpMessage): Promise<void> {
    const { store, tabs, signal } = this.#options;
    if (kind === 'caught up') return await store.inTurn(() => this.#asked.delete(id));
    if (!tabs.isLeader) return;
    await this.run(token);
    if (!signal.aborted) tabs.tell({ kind: 'caught up', id });
  }
}
