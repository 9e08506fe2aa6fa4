/**
 * Stores what the server has, under the unsent edits.
 *
 * A change of a document is held back from its push until the changes have reached the write. Before the answer,
 * nobody knows whether a counter includes the push. After it, an older state would take the edit off the screen.
 */

import { deepEqual } from 'rxdb';
import type { Tokens } from '../connection/reader.ts';
import { type Renamed, renamedConflicts, renamedRow } from '../connection/renamed.ts';
import type { RowChange } from '../connection/row-change.ts';
import type { User } from '../connection/users.ts';
import { type Arrival, isKept, withArrival } from './edits.ts';
import { Inbox, type InboxOptions } from './inbox.ts';
import type { Ledger } from './ledger.ts';
import type { LocalCopy } from './local-copy.ts';
import type { IsCounter } from './merge.ts';
import { idsOf, newRound } from './progress.ts';
import type { Document, Remote } from './remote.ts';

export interface ReceivingOptions extends InboxOptions {
  readonly copy: LocalCopy;
  readonly ledger: Ledger;
  readonly remote: Remote;
  readonly isCounter: IsCounter;
  user(): User | undefined;
}

/** What one reader has brought. It is of no use once another one begins at the stored tokens. */
interface Reading {
  readonly inbox: Inbox;
  readonly held: Map<string, Arrival>;
  /** The stored tokens, as far as this tab knows. */
  saved: Tokens | null;
  /** Those of the last change. They are stored once nothing is held. */
  newest: Tokens | undefined;
}

const idsAtOnce = 100;
const conflictsAtUpgrade = 1_000;

export class Receiving {
  readonly #options: ReceivingOptions;
  #reading: Reading | undefined;
  #wake = () => {};

  constructor(options: ReceivingOptions) {
    const changed = () => {
      this.wake();
      options.changed();
    };
    this.#options = { ...options, changed };
    options.closed.addEventListener('abort', this.wake);
  }

  /** Lets `until` look at its condition again. */
  readonly wake = (): void => this.#wake();

  /** The next step asks the server again. */
  restart(): void {
    this.#reading?.inbox.stop();
    this.#reading = undefined;
  }

  /** Stores changes as they come, until a condition holds. */
  async until(isDone: () => boolean): Promise<void> {
    for (;;) {
      const woken = new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#options.closed.throwIfAborted();
      await this.#take();
      if (isDone()) return;
      await woken;
    }
  }

  /** Stores changes while a request waits for its answer. */
  async during<Result>(request: Promise<Result>): Promise<Result> {
    let isAnswered = false;
    const end = () => {
      isAnswered = true;
      this.wake();
    };
    const answered = request.then(end, end);
    // The next step must not find the request under way.
    await this.until(() => isAnswered).finally(() => answered);
    return await request;
  }

  /** Whether the reader waits for the user of the copy. */
  get lacksUser(): boolean {
    return this.#reading?.inbox.problem?.hasEnded === false;
  }

  /** @throws why no change can arrive */
  check(): void {
    const { problem } = this.#reading?.inbox ?? {};
    if (problem?.hasEnded) this.restart();
    if (problem !== undefined) throw problem.error;
  }

  /** Brings the copy to a state that includes all answered pushes. @returns false if it was interrupted */
  async catchUp(isInterrupted: () => boolean): Promise<boolean> {
    const { ledger, remote } = this.#options;
    const isCurrent = () => {
      const { inbox, newest, held } = this.#current();
      const { unread, written } = ledger.progress;
      const isReached = unread.length === 0 || inbox.hasReached(written);
      return newest !== undefined && newest.oldest === undefined && isReached && this.#due(held, inbox).size === 0;
    };
    await this.until(() => {
      if (isInterrupted()) return true;
      this.check();
      return isCurrent();
    });
    if (!isCurrent()) return false;
    if (ledger.progress.lacksConflicts) {
      const { rows } = await remote.find({ hasConflicts: true }, conflictsAtUpgrade, undefined);
      await ledger.save({ unread: [...new Set([...ledger.progress.unread, ...rows.keys()])], lacksConflicts: false });
    }
    // No change comes of an edit that was refused, that changed nothing, or whose document is not for this copy.
    const { unread } = ledger.progress;
    for (let from = 0; from < unread.length; from += idsAtOnce) {
      const ids = unread.slice(from, from + idsAtOnce);
      // Another replica may be behind the reader.
      const found = await remote.find({ path: '_id', in: ids }, ids.length, this.#current().newest?.newest);
      for (const id of ids) this.#current().held.set(id, arrivalOf(found, id, this.#options.source.renamed));
      await this.#take();
    }
    return true;
  }

  #current(): Reading {
    const { tokens } = this.#options.ledger.progress;
    const user = this.#options.user();
    if (this.#reading?.inbox.user !== user || !deepEqual(this.#reading?.saved, tokens)) this.restart();
    this.#reading ??= {
      inbox: new Inbox(this.#options, user, tokens ?? undefined),
      held: new Map(),
      saved: tokens,
      newest: undefined,
    };
    return this.#reading;
  }

  async #take(): Promise<void> {
    const reading = this.#current();
    const delivery = reading.inbox.take();
    try {
      if (delivery !== undefined) await this.#hold(delivery.change, reading.held);
      reading.newest = delivery?.tokens ?? reading.newest;
      await this.#store(reading);
    } catch (error) {
      this.restart();
      throw error;
    } finally {
      delivery?.stored();
    }
  }

  async #hold(change: RowChange<Document>, held: Map<string, Arrival>): Promise<void> {
    const hold = (id: string) => held.set(id, arrivalOf(change, id, this.#options.source.renamed));
    if (change.isWhole) {
      for (const id of held.keys()) hold(id);
      await this.#options.copy.scan(null, async (documents) => {
        for (const [id, { known }] of documents) if (known !== undefined) hold(id);
      });
    }
    for (const id of change.rows.keys()) hold(id);
  }

  /** Those that need not be held back any longer. */
  #due(held: ReadonlyMap<string, Arrival>, inbox: Inbox): ReadonlyMap<string, Arrival> {
    const { push, postponed, unread, written } = this.#options.ledger.progress;
    const early = unread.length === 0 || inbox.hasReached(written) ? [] : unread;
    if (held.size === 0) return new Map();
    const pushed = new Set([...(push ? idsOf(push) : []), ...postponed.flatMap(idsOf), ...early]);
    return new Map([...held].filter(([id]) => !pushed.has(id)));
  }

  async #store(reading: Reading): Promise<void> {
    const { copy, ledger, isCounter } = this.#options;
    const { held, inbox, newest } = reading;
    const [due, { standing }] = [this.#due(held, inbox), ledger];
    const kept = new Set<string>();
    await copy.change([...due.keys()], (id, local) => {
      const arrival = due.get(id);
      if (arrival === undefined) return local;
      if (isKept(local, arrival)) kept.add(id);
      return withArrival(local, arrival, standing, isCounter);
    });
    for (const id of due.keys()) held.delete(id);
    const tokens = held.size === 0 && newest !== undefined ? newest : reading.saved;
    if (due.size === 0 && tokens === reading.saved) return;
    const hasCaughtUp = tokens !== reading.saved && tokens?.oldest === undefined;
    const unread = [...ledger.progress.unread.filter((id) => !due.has(id)), ...kept];
    reading.saved = tokens;
    await ledger.save({ tokens, unread, round: hasCaughtUp ? newRound() : standing.round });
  }
}

function arrivalOf({ rows, conflicts, token }: RowChange<Document>, id: string, renamed: Renamed | undefined): Arrival {
  const row = rows.get(id);
  if (row === undefined) return { fields: null, conflicts: [], token };
  const { _id, ...fields } = renamedRow(row, renamed);
  return { fields, conflicts: renamedConflicts(conflicts.get(id) ?? [], renamed), token };
}
