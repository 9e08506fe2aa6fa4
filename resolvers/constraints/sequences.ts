/**
 * A system document has the last number of each sequence. A transaction that takes or gives a number writes it, on
 * condition that nobody else has. A void or refused transaction leaves it as it is, so there is no gap.
 */
import { BadUserInputError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { KeyIndex } from './key-index.ts';
import { idOfValues, type KeyValues } from './key-values.ts';

export const sequencesCollection = '__sequences';

/** A sequence is shown as GraphQL's `Int`. */
export const greatestNumber = 2 ** 31 - 1;

/** The key of a sequence has the fields of `per`, then the number. */
export function partsOf({ fields }: UniqueKey) {
  const number = fields.at(-1);
  invariant(number !== undefined, 'a key has fields');
  return { ...number, perFields: fields.slice(0, -1) };
}

/** The numbers of the documents that have the same values in the fields of `per`. */
export class OneSequence {
  readonly #writer: DocumentWriter;
  readonly #key: UniqueKey;
  readonly #id: string;
  readonly #last: number;

  /** @param highest finds the highest number in use; it is told whether the sequence has its document */
  constructor(writer: DocumentWriter, key: UniqueKey, per: KeyValues, highest: (isStored: boolean) => number) {
    this.#writer = writer;
    this.#key = key;
    this.#id = idOfValues(key, per);
    writer.require(sequencesCollection, this.#id);
    const stored = writer.stored(sequencesCollection, this.#id);
    this.#last = Math.max(stored ? Number(valueAt(stored.state, ['last'])) : 0, highest(stored !== undefined));
  }

  /** @throws {BadUserInputError} the numbers are used up */
  take(): number {
    checkNumber(this.#key, this.#last + 1);
    return this.grant(1);
  }

  /** @returns the first of the numbers, which their user must check */
  grant(count: number): number {
    this.continueAfter(this.#last + count);
    return this.#last + 1;
  }

  /** Writes even if the number is not the highest: two transactions that give the same one must conflict. */
  continueAfter(number: number): void {
    this.#writer.upsert(sequencesCollection, this.#id, { last: Math.max(this.#last, number) }, 'MERGE', () => false);
  }
}

/** @throws {BadUserInputError} the numbers are used up */
export function checkNumber(key: UniqueKey, number: number): number {
  if (number <= greatestNumber) return number;
  throw new BadUserInputError(partsOf(key).name, `its sequence has reached ${greatestNumber}: define a new one`);
}

/** Documents may have numbers from a time when the field was no sequence. */
export function highestIn(index: KeyIndex, per: KeyValues): number {
  const place = index.placeAfter([...per, greatestNumber]) - 1;
  const number = index.hasAt(place, per) ? index.valuesAt(place, per.length + 1).at(-1) : undefined;
  return typeof number === 'number' ? Math.floor(number) : 0;
}
