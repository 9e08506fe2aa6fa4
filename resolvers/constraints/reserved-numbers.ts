/**
 * The reserved numbers that a queued mutation gives to its new documents, on the device and at the server.
 *
 * The server never replaces a device's number, because later queued mutations may look the document up by it.
 */
import type { Path } from '../../replica/values/keypath.ts';

export interface NumberedRow {
  /** @see sequenceName */
  readonly sequence: string;
  /** The `_id` of the new document. */
  readonly id: string;
  readonly number: number;
  /** Set if the app's own code has created the document. Its next run may then choose another id. */
  readonly isCustom?: boolean | undefined;
}

/** `extensions.device.numbers`. */
export interface ReservedNumbers {
  /** The name under which the device has reserved them. */
  readonly holder: string;
  readonly rows: readonly NumberedRow[];
}

/** Names a sequence by its stored keypath, so that renaming the field does not concern queued mutations. */
export const sequenceName = (collection: string, path: Path): string => `${collection} ${path.join('.')}`;

/** Hands out the numbers in one run of a mutation, each at most once. */
export class NumberAssignment {
  readonly #byDocument = new Map<string, NumberedRow>();
  readonly #unused: Set<NumberedRow>;

  constructor(rows: readonly NumberedRow[]) {
    this.#unused = new Set(rows);
    for (const row of rows) this.#byDocument.set(`${row.sequence} ${row.id}`, row);
  }

  /** A document that the device has not named takes the first unused number of a custom mutation. */
  numberFor(sequence: string, id: string): number | undefined {
    const named = this.#byDocument.get(`${sequence} ${id}`);
    const row = named && this.#unused.has(named) ? named : this.#firstCustom(sequence);
    if (row) this.#unused.delete(row);
    return row?.number;
  }

  #firstCustom(sequence: string): NumberedRow | undefined {
    for (const row of this.#unused) if (row.isCustom && row.sequence === sequence) return row;
    return undefined;
  }
}
