/** The server's documents of one text, as one user sees them: those that the browser has stored, then each change. */

import { Reader, type Tokens } from '../connection/reader.ts';
import type { RowChange } from '../connection/row-change.ts';
import type { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import type { TextStore } from './stored-texts.ts';
import { keepSwept } from './sweep.ts';
import type { Texts } from './text-writes.ts';
import { updateIn } from './updates.ts';

interface Row {
  readonly _id: string;
  readonly update?: unknown;
}

export interface TextChange {
  /** By `_id`. */
  readonly added: ReadonlyMap<string, Uint8Array>;
  /** The ids of new documents whose field `update` is no update. */
  readonly damaged: readonly string[];
  /** Whether the server may lack something that it had taken. Documents that go have usually been compacted. */
  readonly mayLack: boolean;
  /** Whether the server has just said that there are no more. */
  readonly isCaughtUp: boolean;
}

export interface TextCopyOptions extends Texts {
  readonly text: string;
  readonly user: User;
  readonly stored: Promise<TextStore | undefined>;
  readonly status: Status;
  readonly signal: AbortSignal;
}

export class TextCopy {
  /** Of the documents that are not damaged, by `_id`. */
  readonly updates = new Map<string, Uint8Array>();
  readonly #options: TextCopyOptions;
  /** The field `update` of all documents. */
  readonly #documents = new Map<string, unknown>();
  #stored: TextStore | undefined;
  #tokens: Tokens | undefined;
  /** The ids of documents that the server had taken before this copy began to read. */
  #sent: ReadonlySet<string> = new Set();

  constructor(options: TextCopyOptions) {
    this.#options = options;
  }

  /** Whether it has all documents of some state of the server. */
  get isComplete(): boolean {
    return this.#tokens !== undefined && this.#tokens.oldest === undefined;
  }

  /** @returns the stored documents, and those that this device has sent and not read back yet */
  async open(): Promise<TextChange> {
    const { stored, user, text } = this.#options;
    this.#stored = await stored;
    const copy = await this.#stored?.read(user, text);
    this.#tokens = copy?.position;
    this.#sent = new Set(copy?.sent.keys());
    const change = this.#take(Array.from(copy?.documents ?? [], ([_id, update]) => [_id, { _id, update }]));
    const added = new Map([...change.added, ...(copy?.sent ?? [])]);
    return { ...change, added, mayLack: this.#sent.size > 0, isCaughtUp: false };
  }

  /** Reads until the signal ends. @throws {RequestError} the server refuses the collection for good */
  async follow(changed: (change: TextChange) => void): Promise<void> {
    const { connection, collection, text, user, status, signal } = this.#options;
    const stored = this.#stored;
    keepSwept(this.#options, stored);
    const next = ({ isWhole, rows }: RowChange<Row>, tokens: Tokens) => {
      const gone = isWhole ? [...this.#documents.keys()].filter((id) => !rows.has(id)) : [];
      const change = this.#take([...gone.map((id) => [id, undefined] as const), ...rows]);
      this.#tokens = tokens;
      const [state, delivered] = [{ position: tokens, documents: new Map(this.#documents) }, this.#sent];
      // What a full disk does not take is in the next state, or is loaded again.
      void stored?.save(user, text, state, new Set(rows.keys()), this.isComplete ? delivered : new Set());
      changed({ ...change, mayLack: change.mayLack || isWhole, isCaughtUp: this.isComplete });
    };
    const source = { connection, collection, where: { path: 'text', eq: text } };
    await new Reader<Row>(source, { tokens: this.#tokens, user, signal, status, next }).run();
  }

  #take(rows: readonly (readonly [string, Row | undefined])[]): Omit<TextChange, 'isCaughtUp'> {
    const [added, damaged] = [new Map<string, Uint8Array>(), [] as string[]];
    let mayLack = false;
    for (const [id, row] of rows) {
      if (row !== undefined && this.#documents.has(id) && this.#documents.get(id) === row.update) continue;
      this.#documents.delete(id);
      if (this.updates.delete(id)) mayLack = true;
      if (row === undefined) continue;
      this.#documents.set(id, row.update);
      const update = updateIn(row.update);
      if (update === undefined) damaged.push(id);
      else {
        this.updates.set(id, update);
        added.set(id, update);
      }
    }
    return { added, damaged, mayLack };
  }
}
