/**
 * Keeps the unique keys in one run of a transaction. It numbers documents as they are written, and checks values at the
 * end, so that two documents may swap theirs.
 *
 * A transaction that gives a field of a key a value has a condition on the document too. Otherwise two concurrent
 * writes could merge into values that neither has claimed.
 */

import { NotUniqueError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { type UniqueKey, uniqueKeysOf } from '../../definitions/unique-keys.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter, Undoing } from '../../replica/transaction.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { equalValues } from '../../replica/values/value.ts';
import { checkFree, claim, type Holding, release } from './claims.ts';
import { checkUndisputed } from './disputed-values.ts';
import { heldValues, isAssigned } from './key-values.ts';
import { LinkedKeys, type Linking } from './linked-keys.ts';
import { type BlockHolder, Reservations, type Reserving } from './reservations.ts';
import { RunIndexes } from './run-indexes.ts';
import { partsOf } from './sequences.ts';

/** A document whose values in a key the transaction has written or taken away. */
interface Written {
  readonly key: UniqueKey;
  readonly id: string;
  /** As it was when the transaction first did so. */
  readonly before: StoredDocument | undefined;
  /** Of a sequence: whether the writer chose the number. */
  isGiven: boolean;
}

/** Documents that are checked in one step: a millisecond or two. */
const checkedAtOnce = 64;

export class Constraints {
  readonly #writer: DocumentWriter;
  readonly #definitions: Pick<Definitions, 'get'>;
  readonly #written = new Map<UniqueKey, Map<string, Written>>();
  readonly #indexes: RunIndexes;
  /** Undefined in a site without links. */
  readonly #linked: LinkedKeys | undefined;
  readonly #reservations: Reservations;
  #willSettle = false;
  explain: Undoing['explain'] | undefined;

  constructor(
    writer: DocumentWriter,
    definitions: Pick<Definitions, 'get'>,
    linking: Linking | undefined,
    reserving: Reserving,
  ) {
    this.#indexes = new RunIndexes(writer);
    this.#linked = linking && new LinkedKeys(writer, this.#indexes, linking);
    this.#reservations = new Reservations(writer, this.#indexes, this.#linked, reserving);
    this.#writer = writer;
    this.#definitions = definitions;
  }

  /** Undefined if the collection has none. */
  keysOf(collection: string): readonly UniqueKey[] | undefined {
    const definition = this.#definitions.get(collection);
    const keys = definition && uniqueKeysOf(definition);
    return keys?.length ? keys : undefined;
  }

  /**
   * Call it after each upsert or update.
   * @param isGiven whether the write has a value other than null for a field
   * @returns the document with its numbers
   */
  wrote(before: StoredDocument | undefined, written: StoredDocument, isGiven: (path: Path) => boolean): StoredDocument {
    const { collection, id } = written;
    const keys = this.keysOf(collection) ?? [];
    if (this.#writer.isEarlier) for (const key of keys) checkUndisputed(key, before, written);
    let after = written;
    for (const key of keys) if (key.isSequence) after = this.#numbered(key, before, after, isGiven);
    for (const key of keys) {
      if (isAssigned(key.fields, before, after)) this.#writer.require(collection, id);
      else if (equalValues(heldValues(key.fields, before), heldValues(key.fields, after))) continue;
      this.#note(key, id, before);
    }
    return after;
  }

  removed(before: StoredDocument): void {
    for (const key of this.keysOf(before.collection) ?? []) this.#note(key, before.id, before);
  }

  /** @see Reservations.fill */
  fill(key: UniqueKey, holder: BlockHolder): readonly number[] {
    this.#settleAtEnd();
    return this.#reservations.fill(key, holder);
  }

  /** A document takes a number when it enters a sequence: it is new, or has other values in `per`. */
  #numbered(
    key: UniqueKey,
    before: StoredDocument | undefined,
    after: StoredDocument,
    isGiven: (path: Path) => boolean,
  ): StoredDocument {
    const { perFields, path } = partsOf(key);
    const per = heldValues(perFields, after);
    if (per === undefined) return after;
    const sequence = () => this.#indexes.sequence(key, per, false);
    const values = heldValues(key.fields, after);
    if (isGiven(path)) {
      if (equalValues(values, heldValues(key.fields, before))) return after;
      this.#note(key, after.id, before).isGiven = true;
      sequence().continueAfter(Number(values?.at(-1)));
      return after;
    }
    if (equalValues(per, heldValues(perFields, before))) return after;
    const reserved = this.#reservations.numberFor(key, after.id);
    const value = reserved ?? this.#linked?.take(key, per, after.id) ?? sequence().take();
    const set = { kind: 'set', path, value, as: undefined } as const;
    return this.#writer.asOfNow(() => this.#writer.update(after.collection, after.id, [set], () => false));
  }

  #note(key: UniqueKey, id: string, before: StoredDocument | undefined): Written {
    this.#settleAtEnd();
    const byId = this.#written.get(key) ?? new Map<string, Written>();
    const written = byId.get(id) ?? { key, id, before, isGiven: false };
    this.#written.set(key, byId.set(id, written));
    return written;
  }

  #settleAtEnd(): void {
    if (!this.#willSettle) this.#writer.atEnd(() => this.#settle());
    this.#willSettle = true;
  }

  /** Claims come first: a transaction cannot remove a document and then write it. @throws {NotUniqueError} */
  *#settle(): Steps<void> {
    this.#indexes.endNumbering();
    const freed: Holding[] = [];
    const all = [...this.#written.values()].flatMap((byId) => [...byId.values()]);
    try {
      yield* each(all, (written) => this.#settleOne(written, freed), checkedAtOnce);
    } catch (error) {
      throw error instanceof NotUniqueError && this.explain ? this.explain(error) : error;
    }
    yield* each(freed, (holding) => release(this.#writer, holding), checkedAtOnce);
    this.#reservations.settle();
    this.#linked?.end();
  }

  /** @param freed takes the values that the document has lost */
  #settleOne({ key, id, before, isGiven }: Written, freed: Holding[]): void {
    const writer = this.#writer;
    const after = writer.stored(key.collection, id);
    const [former, values] = [heldValues(key.fields, before), heldValues(key.fields, after)];
    const isKept = equalValues(former, values);
    const isNew = values !== undefined && after !== undefined && isAssigned(key.fields, before, after);
    if (isNew && !isKept) this.#linked?.checkDecidable(key, values, after);
    if (!key.isSequence && former && !isKept) freed.push({ key, id, values: former });
    if (values === undefined || !(key.isSequence ? isGiven : isNew)) return;
    const holding = { key, id, values };
    const rivals = isKept ? undefined : this.#indexes.idsWith(key, values);
    if (!key.isSequence) claim(writer, holding, rivals);
    else if (rivals) checkFree(writer, holding, rivals);
    if (!isKept) this.#linked?.checkFree(holding);
  }
}
