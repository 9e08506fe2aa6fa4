/**
 * Sends the edits of one user to the texts of one collection, in line with the user's other writes (W5 to W7). All that
 * waits of a text travels as one document. Updates may repeat, so two tabs that send the same edit do no harm.
 *
 * Y3. Others cannot see an update without those that it builds on. So a refused edit stays, and goes along with the
 * next one of its text.
 */
import { type Connection, newKey } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { Lane } from '../connection/lane.ts';
import { pause } from '../connection/pause.ts';
import { isFaultOfRows, isUndecided, RequestError } from '../connection/request-error.ts';
import { isSomebody, type User } from '../connection/users.ts';
import type { Edit } from './stored-texts.ts';
import type { UnsentEdits } from './unsent-edits.ts';
import { merged, toBase64 } from './updates.ts';

export interface SenderOptions {
  readonly connection: Connection;
  readonly collection: string;
  /** The name under which the browser stores the edits; undefined if it does not. */
  readonly place: string | undefined;
  /** The beginning of each `_id`. */
  readonly writer: string;
  readonly user: User;
  readonly edits: UnsentEdits;
  /** Is told why a text waits, and undefined once it does no more. */
  report(text: string, error: RequestError | undefined): void;
}

/** Milliseconds between two documents of one text. Keystrokes in between travel together. */
const spacing = 150;

/** After so many milliseconds, this tab sends what another one has made. That one may have been closed. */
const patience = 3_000;

/** After how many attempts an edit at which the server fails lets other texts pass. */
const attemptsInFront = 3;

export const isWaiting = ({ errors }: Edit): boolean => errors === undefined;

export const isRefused = (edit: Edit): boolean => !isWaiting(edit);

export function firstWaiting(edits: Iterable<Edit>): Edit | undefined {
  for (const edit of edits) if (isWaiting(edit)) return edit;
  return undefined;
}

export class Sender {
  readonly #options: SenderOptions;
  readonly #lane: Lane;
  /** For each text that stands aside, how often it has. */
  readonly #rounds = new Map<string, number>();
  /** Texts with edits of another tab, for which this one waits. */
  readonly #watched = new Set<string>();
  #sending: { readonly text: string; readonly dropped: AbortController } | undefined;
  #isRunning = false;

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#lane = new Lane({ ...options, user: () => this.#user, isRunning: () => true });
  }

  /** Edits without a user go as the first user whom their request meets. */
  get #user(): User | undefined {
    return isSomebody(this.#options.user) ? this.#options.user : undefined;
  }

  /** Must be called once it has been told of all stored edits. */
  takeOver(): void {
    this.#lane.takeOver();
  }

  /** Must be called whenever the edits of a text change. @param isOwn whether this page has changed them */
  changed(text: string, isOwn: boolean): void {
    const first = this.#firstWaiting(text);
    if (first === undefined) {
      if (this.#sending?.text === text) this.#sending.dropped.abort();
      this.#settle(text);
    } else if (isOwn) this.#enqueue(first);
    else this.#watch(first);
  }

  #firstWaiting(text: string): Edit | undefined {
    return firstWaiting(this.#options.edits.of(this.#options.user, text));
  }

  #settle(text: string): void {
    this.#lane.remove([text]);
    this.#rounds.delete(text);
    this.#options.report(text, undefined);
  }

  /** A text goes at the time of its first edit: a later write may have a plain copy of it, or take the right away. */
  #enqueue({ text, time }: Edit): void {
    if (this.#lane.get(text) === undefined) this.#lane.add(text, { first: time, last: time });
    void this.#run();
  }

  #watch(first: Edit): void {
    const { text } = first;
    if (this.#watched.has(text)) return;
    this.#watched.add(text);
    const timer = setTimeout(() => {
      this.#watched.delete(text);
      const isLeft = this.#firstWaiting(text) === first;
      this.changed(text, isLeft);
      if (isLeft) this.takeOver();
    }, patience);
    timer.unref?.();
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    // What the app does in one go travels together.
    await Promise.resolve();
    for (let [due] = this.#lane.due(1); due !== undefined; [due] = this.#lane.due(1)) {
      const [text] = due;
      const spaced = new Promise((resolve) => setTimeout(resolve, spacing));
      await this.#send(text);
      const [[next] = [text]] = this.#lane.due(1);
      if (next === text) await spaced;
    }
    this.#isRunning = false;
  }

  async #send(text: string): Promise<void> {
    const { edits, writer, user, report } = this.#options;
    const parts = [...edits.of(user, text)];
    const last = parts.at(-1);
    if (last === undefined) return this.#settle(text);
    const update = merged(parts.map((part) => part.update));
    const batch: Edit = {
      key: writer + newKey().slice(writer.length),
      user,
      text,
      update,
      fields: last.fields,
      time: last.time,
    };
    const dropped = new AbortController();
    const waiting: Waiting = (error, attempt) => {
      report(text, error);
      if (isFaultOfRows(error) && (this.#rounds.has(text) || attempt + 1 >= attemptsInFront)) throw error;
    };
    this.#sending = { text, dropped };
    try {
      const rows = [{ newDocumentState: { ...batch.fields, _id: batch.key, text, update: toBase64(update) } }];
      const options = { idempotencyKey: batch.key, user: this.#user, signal: dropped.signal, waiting };
      await this.#lane.push(text, { rows }, options);
      this.#settle(text);
      edits.replace(parts, [], batch);
    } catch (error) {
      if (dropped.signal.aborted) return;
      if (!(error instanceof RequestError)) throw error;
      if (isUndecided(error)) return this.#setAside(text, error);
      this.#settle(text);
      // Another tab may have been refused the same edits.
      const others = edits.refused(user, text).filter((edit) => !parts.includes(edit));
      const all = merged([update, ...others.map((edit) => edit.update)]);
      edits.replace([...parts, ...others], [{ ...batch, update: all, errors: error.errors }]);
    } finally {
      this.#sending = undefined;
    }
  }

  #setAside(text: string, error: RequestError): void {
    const round = (this.#rounds.get(text) ?? attemptsInFront - 1) + 1;
    this.#rounds.set(text, round);
    this.#options.report(text, error);
    this.#lane.setAside(text, error);
    void pause(round).then(() => {
      const made = this.#lane.get(text);
      if (made !== undefined && this.#rounds.get(text) === round) this.#lane.add(text, made);
      void this.#run();
    });
  }
}
