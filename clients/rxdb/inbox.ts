/** Runs a reader between the steps of a replication, and keeps its next change until a step has stored that. */

import type { Waiting } from '../connection/endpoint.ts';
import { Reader, type Source, type Tokens } from '../connection/reader.ts';
import type { RowChange } from '../connection/row-change.ts';
import { anySignal } from '../connection/signals.ts';
import type { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { type Document, lacksUser } from './remote.ts';

export interface InboxOptions {
  readonly source: Source;
  readonly status: Status;
  readonly closed: AbortSignal;
  readonly waiting: Waiting;
  /** Called whenever there is something for a step to do. */
  changed(): void;
}

interface Delivery {
  readonly change: RowChange<Document>;
  readonly tokens: Tokens;
  stored(): void;
}

export class Inbox {
  readonly user: User | undefined;
  readonly #options: InboxOptions;
  readonly #reader: Reader<Document>;
  readonly #stopped = new AbortController();
  #next: Delivery | undefined;
  #awaited: { readonly token: string; isReached: boolean } | undefined;
  /** Why no change can arrive. The reader may have ended for it. */
  problem: { readonly error: unknown; readonly hasEnded: boolean } | undefined;

  constructor(options: InboxOptions, user: User | undefined, tokens: Tokens | undefined) {
    const { source, status, closed, changed } = options;
    this.#options = options;
    this.user = user;
    const waiting: Waiting = (error, attempt) => {
      options.waiting(error, attempt);
      if (!lacksUser(error) || this.problem !== undefined) return;
      this.problem = { error, hasEnded: false };
      changed();
    };
    const next = (change: RowChange<Document>, tokens: Tokens) =>
      new Promise<void>((stored) => {
        this.#next = { change, tokens, stored };
        this.problem = undefined;
        changed();
      });
    const signal = anySignal([closed, this.#stopped.signal]);
    signal.addEventListener('abort', () => this.take()?.stored());
    this.#reader = new Reader(source, { tokens, user, signal, status, waiting, next });
    this.#reader.run().catch((error: unknown) => {
      this.problem = { error, hasEnded: true };
      changed();
    });
  }

  take(): Delivery | undefined {
    const next = this.#next;
    this.#next = undefined;
    return next;
  }

  /** Whether the changes that were taken include the state of a token. If not, `changed` is called once they do. */
  hasReached(token: string | undefined): boolean {
    if (token === undefined) return true;
    if (this.#awaited?.token !== token) {
      const awaited = { token, isReached: false };
      this.#awaited = awaited;
      void this.#reader.reached(token).then(() => {
        awaited.isReached = true;
        this.#options.changed();
      });
    }
    return this.#awaited.isReached;
  }

  stop(): void {
    this.#stopped.abort();
  }
}
