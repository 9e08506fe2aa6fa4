/** Notes which of an operation's rows the device showed (V27), so that a replay treats them as the first run did. */
import type { ShowingDevice, ShownRows } from '../../access/shown-rows.ts';
import { DocumentNotFoundError } from '../../common/errors.ts';
import type { IfRemoved } from '../../definitions/definitions.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import type { NamedRows } from '../../resolvers/device-operation.ts';
import { keyOf } from './footprint.ts';

export class ShownRowNotes implements ShownRows {
  /** The shown rows whose upserts are edits, which the server refuses if it lacks the document. */
  readonly edited = new Set<string>();
  readonly #shows: (row: DocumentKey) => boolean;
  readonly #shown = new Set<string>();
  readonly #absent = new Set<string>();

  constructor(shows: (row: DocumentKey) => boolean) {
    this.#shows = shows;
  }

  /** Undefined if the operation has named none. */
  get rows(): NamedRows | undefined {
    if (this.#shown.size + this.#absent.size === 0) return undefined;
    return { shown: [...this.#shown], absent: [...this.#absent] };
  }

  checkUpsert(row: DocumentKey, device: ShowingDevice, ifRemoved: IfRemoved | undefined): void {
    const isEdit = device.showed(row) && ifRemoved?.upsert !== 'create';
    if (isEdit && !this.#shows(row)) throw new DocumentNotFoundError(row.collection, row.id);
    this.#note(row);
    if (this.#shown.has(keyOf(row)) && ifRemoved?.upsert !== 'create') this.edited.add(keyOf(row));
  }

  checkRemoval(row: DocumentKey): void {
    this.#note(row);
  }

  /** The row may only have left the scopes, so the server decides. */
  checkUnmatched(): void {}

  /** A later write of the same operation finds what the first has left. */
  #note(row: DocumentKey): void {
    const key = keyOf(row);
    if (this.#shown.has(key) || this.#absent.has(key)) return;
    if (this.#shows(row)) this.#shown.add(key);
    else this.#absent.add(key);
  }
}
