/** Gives the new rows of one run of a mutation their reserved numbers. */
import { valueAt } from '../../replica/crdt/document.ts';
import type { DocumentDraft } from '../../replica/crdt/writes.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import {
  NumberAssignment,
  type NumberedRow,
  type ReservedNumbers,
  sequenceName,
} from '../../resolvers/constraints/reserved-numbers.ts';
import type { Manifest } from '../../resolvers/manifest.ts';
import type { Trial } from './engine-types.ts';

export class RowNumbers {
  /** Whether the app's own code runs the present root field. */
  isCustom = false;
  readonly #reserves: NonNullable<Manifest['reserves']>;
  readonly #holder: string;
  readonly #assignment: NumberAssignment;
  readonly #given: NumberedRow[] = [];
  #isLacking = false;

  constructor({ reserves = [] }: Manifest, offered: ReservedNumbers | undefined) {
    this.#reserves = reserves;
    this.#holder = offered?.holder ?? '';
    this.#assignment = new NumberAssignment(offered?.rows ?? []);
  }

  /** @param draft that of a new row @returns whether the row has got a number */
  give({ collection, id }: DocumentKey, draft: DocumentDraft): boolean {
    const { length } = this.#given;
    for (const { path } of this.#reserves.filter((one) => one.collection === collection)) {
      // The admin may give the number.
      if (draft.state && valueAt(draft.state, path) != null) continue;
      const sequence = sequenceName(collection, path);
      const number = this.#assignment.numberFor(sequence, id);
      this.#isLacking ||= number === undefined;
      if (number === undefined) continue;
      draft.update({ kind: 'set', path, value: number, as: undefined }, () => false);
      this.#given.push({ sequence, id, number, isCustom: this.isCustom });
    }
    return this.#given.length > length;
  }

  /** The user never sees the numbers of a mutation that fails on the device, so it keeps none. */
  report({ result }: Trial): Pick<Trial, 'numbers' | 'lacksNumbers'> {
    const hasNumbers = this.#given.length > 0 && !result.errors;
    return {
      ...(hasNumbers && { numbers: { holder: this.#holder, rows: this.#given } }),
      ...(this.#isLacking && { lacksNumbers: true }),
    };
  }
}
