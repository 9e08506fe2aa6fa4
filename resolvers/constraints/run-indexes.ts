/** The indexes of unique keys, as one run of a transaction reads them. */
import { namesOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import { UnbuiltIndexError } from '../../replica/query/indexes/unbuilt-index.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { KeyIndex, scannedIndex, shapeFor } from './key-index.ts';
import type { KeyValues } from './key-values.ts';
import { lastNumberOf } from './last-numbers.ts';
import { highestIn, OneSequence } from './sequences.ts';
import { shadowKeyOf, shadowValues } from './shadows.ts';

export class RunIndexes {
  readonly #writer: DocumentWriter;
  readonly #scanned = new Map<UniqueKey, KeyIndex | undefined>();
  /** A sequence that lacked its index, and gave a provisional number. */
  #unbuilt: UniqueKey | undefined;

  constructor(writer: DocumentWriter) {
    this.#writer = writer;
  }

  /** @param isShared whether other sites may have given numbers, which the sequence's own document lacks */
  sequence(key: UniqueKey, per: KeyValues, isShared: boolean): OneSequence {
    const highest = (of: UniqueKey, values: KeyValues, isOptional: boolean) => {
      const index = isOptional ? this.#logged(of) : this.#available(of);
      // What a request throws would reach the client at once.
      if (index === undefined && !isOptional) this.#unbuilt = of;
      return index ? highestIn(index, values) : 0;
    };
    return new OneSequence(this.#writer, key, per, (isStored) => {
      if (!isShared) return highest(key, per, isStored);
      const ofShadows = highest(shadowKeyOf(key), shadowValues(key, per), false);
      return Math.max(highest(key, per, false), ofShadows, lastNumberOf(this.#writer, key, per));
    });
  }

  /** Call it after the last number. @throws {UnbuiltIndexError} a number was provisional */
  endNumbering(): void {
    if (this.#unbuilt) throw this.#unbuiltError(this.#unbuilt);
    // They lack what the transaction has written since.
    this.#scanned.clear();
  }

  /** The documents that may have the values, besides the holder of their claim. @throws {UnbuiltIndexError} */
  idsWith(key: UniqueKey, values: KeyValues): Iterable<string> {
    const logged = this.#whole(key).idsWith(values);
    if (!key.isSequence) return logged;
    // Numbers have no claims, so those that are not in the log yet are found in the transaction's own index.
    const shape = shapeFor(this.#writer, key);
    const entries = this.#writer.index(key.collection, shape.path);
    return entries ? [...new KeyIndex(shape, entries).idsWith(values), ...logged] : logged;
  }

  /** The documents outside the scope that have the values. @throws {UnbuiltIndexError} */
  shadowsWith(key: UniqueKey, values: KeyValues): readonly string[] {
    return [...this.#whole(shadowKeyOf(key)).idsWith(shadowValues(key, values))];
  }

  /** The index of the log has evicted documents too, and needs no overlay. It may be read only in this turn. */
  #logged(key: UniqueKey): KeyIndex | undefined {
    const shape = shapeFor(this.#writer, key);
    const entries = this.#writer.loggedIndex(key.collection, shape.path);
    return entries && new KeyIndex(shape, entries);
  }

  /** Undefined if the index is not whole, and the collection is too large to be scanned. */
  #available(key: UniqueKey): KeyIndex | undefined {
    const known = this.#logged(key) ?? this.#scanned.get(key);
    if (known !== undefined) return known;
    const scanned = scannedIndex(this.#writer, key);
    this.#scanned.set(key, scanned);
    return scanned;
  }

  #whole(key: UniqueKey): KeyIndex {
    const index = this.#available(key);
    if (index === undefined) throw this.#unbuiltError(key);
    return index;
  }

  #unbuiltError(key: UniqueKey): UnbuiltIndexError {
    const index = { collection: key.collection, path: shapeFor(this.#writer, key).path };
    return new UnbuiltIndexError(index, `keeps ${namesOf(key).join(' and ')} unique`);
  }
}
