/**
 * One transaction inserts a merged update and removes exactly the documents that went into it. These never
 * change, and updates commute and may repeat. So it loses nothing, whatever others write or compact meanwhile.
 */

import type { Connection } from '../connection/connection.ts';
import { newKey } from '../connection/random.ts';
import { RequestError } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import { collected, deletedLength, merged, toBase64 } from './updates.ts';

/** A push has at most 250 rows. */
const mostRemoved = 249;

/** A text up to so many bytes is always written anew. A longer one keeps its large documents while that saves much. */
const smallText = 32 * 1024;

/** Who has not written waits up to so many milliseconds, and then looks whether somebody else has compacted. */
const longestIdleWait = 20_000;

/** An update that deletes so many characters is followed by a compaction, however few documents there are. */
const largeDeletion = 16_384;

export interface Plan {
  readonly removed: readonly string[];
  readonly update: Uint8Array;
}

const bytesOf = (updates: readonly Uint8Array[]) => updates.reduce((sum, { length }) => sum + length, 0);

/** @param gc whether deleted content is dropped @returns undefined if nothing is gained */
export function planOf(documents: ReadonlyMap<string, Uint8Array>, gc: boolean): Plan | undefined {
  const bySize = [...documents].sort(([, one], [, other]) => one.length - other.length);
  const [ids, updates] = [bySize.map(([id]) => id), bySize.map(([, update]) => update)];
  const smallest = (count: number) => ({ removed: ids.slice(0, count), update: merged(updates.slice(0, count)) });
  if (ids.length < 2) return undefined;
  if (ids.length > mostRemoved) return smallest(mostRemoved);
  // Only the whole text tells what is deleted.
  const whole = { removed: ids, update: collected(updates, gc) };
  let [count, bytes] = [ids.length, bytesOf(updates)];
  if (whole.update.length <= smallText || whole.update.length * 2 <= bytes) return whole;
  // A document that outweighs all smaller ones stays, so each byte is written again only a logarithmic number of times.
  for (const { length } of [...updates].reverse()) {
    if (length <= smallText / 4 || length * 2 <= bytes) break;
    [count, bytes] = [count - 1, bytes - length];
  }
  if (count === ids.length) return whole;
  return count < 2 ? undefined : smallest(count);
}

export interface CompactorOptions {
  readonly connection: Connection;
  readonly collection: string;
  readonly user: User;
  /** The fields of a document, but for its update. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The server's documents that are not damaged, by `_id`. */
  readonly documents: ReadonlyMap<string, Uint8Array>;
  readonly gc: boolean;
  /** From how many documents on it compacts. */
  readonly after: number;
  readonly signal: AbortSignal;
}

/** Decides when this client compacts. */
export class Compactor {
  readonly #options: CompactorOptions;
  /** The number of documents at which it is this client's turn. Each draws its own, so one of them is first. */
  #threshold: number;
  /** The documents of its last attempt. Until one of them has gone, the next attempt waits for twice as many. */
  #attempted: readonly string[] = [];
  #isWasteful = false;
  #isBusy = false;
  #isDenied = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.#threshold = this.#drawn();
    options.signal.addEventListener('abort', () => clearTimeout(this.#timer));
  }

  /** Must be called when the documents have changed. @param own the new ones that this page has sent */
  changed(own: readonly Uint8Array[]): void {
    const { documents, after } = this.#options;
    if (this.#isDenied || after === Number.POSITIVE_INFINITY) return;
    this.#isWasteful ||= own.some((update) => deletedLength(update) >= largeDeletion);
    if (this.#isBusy) return;
    const hasShrunk = this.#attempted.some((id) => !documents.has(id));
    if (hasShrunk) [this.#attempted, this.#threshold] = [[], this.#drawn()];
    // There may have been more than one transaction takes.
    const isTurn = own.length > 0 || hasShrunk;
    if (this.#isWasteful || (isTurn && documents.size >= this.#threshold)) void this.#compact();
    else if (this.#isOverdue) this.#wait();
  }

  get #isOverdue(): boolean {
    return this.#options.documents.size >= Math.max(2 * this.#options.after, this.#threshold);
  }

  /** Those who write may lack the right to remove, or leave before their edit comes back. */
  #wait(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.#isOverdue && !this.#isBusy && !this.#isDenied) void this.#compact();
    }, Math.random() * longestIdleWait);
    this.#timer.unref?.();
  }

  #drawn(): number {
    return this.#options.after * (1 + Math.random() / 2);
  }

  async #compact(): Promise<void> {
    const { connection, collection, user, fields, documents, gc, signal } = this.#options;
    const plan = planOf(documents, gc);
    this.#isWasteful = false;
    if (plan === undefined) return;
    this.#isBusy = true;
    this.#attempted = plan.removed;
    this.#threshold = Math.max(this.#threshold, 2 * documents.size);
    const rows = [
      { newDocumentState: { ...fields, _id: newKey(), update: toBase64(plan.update) } },
      ...plan.removed.map((_id) => ({ assumedMasterState: { _id }, newDocumentState: { _id, _deleted: true } })),
    ];
    try {
      const path = `api/v1/replication/${encodeURIComponent(collection)}/push`;
      await connection.post(path, { rows }, { user, signal, member: 'conflicts' });
    } catch (error) {
      // The text is whole without it, so the user is not told.
      this.#isDenied = error instanceof RequestError && error.code === 'FORBIDDEN';
    }
    this.#isBusy = false;
    if (!signal.aborted) this.changed([]);
  }
}
