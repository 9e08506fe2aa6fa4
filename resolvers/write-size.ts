/**
 * Weighs the JSON of a write before anything is made of it. Each key of a map and each member of a set becomes an
 * operation, a node and more: on their way to the log, 7 MB of them take over 500 MB.
 */

import { BadUserInputError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { documentLimits } from '../common/limits/documents.ts';
import type { FieldDefinition } from '../definitions/definitions.ts';
import { type LimitedField, limitedFields } from '../definitions/index-entries.ts';
import { storedKeypath } from '../definitions/renames.ts';
import { fieldBelow, rootOf } from '../definitions/values.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { asLongAs, atOnce } from '../replica/environment/turns.ts';
import { formatKeypath, isWithin, type Path } from '../replica/values/keypath.ts';
import { isMember } from '../replica/values/sets.ts';
import type { Value } from '../replica/values/value.ts';
import type { SharedContext } from './shared-context.ts';

/** The name of a field in the arguments of the operation. */
export type ArgumentOf = (path: Path) => string;

export const overfullError = ({ path, kind, most }: LimitedField, argumentOf: ArgumentOf): BadUserInputError =>
  new BadUserInputError(
    argumentOf(path),
    `${formatKeypath(path)} would have more than ${most} ${kind}, and its index takes at most ${most} of one document: keep them as documents of another collection, or remove the index`,
  );

/** Bytes of the heap until a write is applied. The fields of ordinary documents share their names and their layout. */
const memoryOf = { field: 250, key: 700, level: 16, entry: 200, searchedCharacter: 30 } as const;
const ordinaryFields = 1_000;

/** A field with so many times its limit is judged by its first members. DefinedWriter counts all others. */
const floodFactor = 10;
/** Enough to count twice the limit in ordinary members: this count cannot pause. */
const floodSteps = 100;

export class WriteSize {
  readonly #context: SharedContext;
  readonly #collection: string;
  readonly #id: unknown;
  readonly #root: FieldDefinition | undefined;
  readonly #limited: readonly LimitedField[];
  #bytes = 0;
  #documents = 1;

  /** @param id of the document, if the write names one */
  constructor(context: SharedContext, collection: string, id: unknown) {
    const definition = context.definitions.get(collection);
    this.#context = context;
    this.#collection = collection;
    this.#id = id;
    this.#root = rootOf(definition);
    this.#limited = definition ? limitedFields(definition) : [];
  }

  /**
   * Adds what a write gives at a keypath.
   * @param argumentOf undefined if the write takes members away
   * @throws {BadUserInputError} an indexed field gets too many index entries
   * @throws {PayloadTooLargeError}
   */
  add(path: Path, json: unknown, argumentOf: ArgumentOf | undefined): void {
    this.#retain(path.length === 1 ? memoryOf.field : path.length * keyBytesAt(path));
    this.#addValue(path, json, argumentOf);
  }

  /** Counts the write for each of so many documents. A second run counts only further ones. */
  repeat(documents: number): void {
    if (documents <= this.#documents) return;
    this.#context.memory.retainWritten((documents - this.#documents) * this.#bytes);
    this.#documents = documents;
  }

  #addValue(named: Path, json: unknown, argumentOf: ArgumentOf | undefined): void {
    if (named.length > documentLimits.documentDepth) return;
    const path = storedKeypath(this.#root, named);
    const keys = isRecord(json) ? Object.keys(json) : [];
    if (argumentOf)
      for (const field of this.#limited)
        if (isWithin(path, field.path)) this.#addEntries(field, path, json, keys, argumentOf);
    if (Array.isArray(json)) {
      const kind = fieldBelow(this.#root, path)?.kind;
      const isDiscard = argumentOf === undefined;
      if (kind === 'setOf' || kind === 'mapOf' || isDiscard) this.#retain(json.length * keyBytesAt(path));
    } else if (isRecord(json)) {
      this.#retain(
        keys.length * (path.length === 0 && keys.length <= ordinaryFields ? memoryOf.field : keyBytesAt(path)),
      );
      for (const key of keys) {
        const member = json[key];
        if (typeof member === 'object' || (typeof member === 'string' && this.#limited.length > 0))
          this.#addValue([...path, key], member, argumentOf);
      }
    }
  }

  #addEntries(field: LimitedField, path: Path, json: unknown, keys: readonly string[], argumentOf: ArgumentOf): void {
    const items: readonly unknown[] = Array.isArray(json) ? json : typeof json === 'string' ? [json] : keys;
    const isWhole = path.length === field.path.length;
    if (
      isWhole &&
      items.length > floodFactor * field.most &&
      this.#isFlooded(field, headOf(json, keys, 2 * field.most))
    )
      throw overfullError(field, argumentOf);
    let bytes = isWhole ? items.length * memoryOf.entry : 0;
    if (field.kind === 'distinct words')
      for (const item of items) if (typeof item === 'string') bytes += item.length * memoryOf.searchedCharacter;
    this.#retain(Math.min(bytes, field.most * memoryOf.entry));
  }

  /** False if the document may have as many entries already, which a write may keep. */
  #isFlooded({ path, most, count }: LimitedField, head: Value): boolean {
    const isOverfull = (value: Value | undefined): boolean | undefined => {
      let steps = 0;
      const entries = atOnce(asLongAs(() => ++steps < floodSteps, count(value, most)));
      return entries === undefined ? undefined : entries > most;
    };
    const stored = typeof this.#id === 'string' ? this.#context.reader.get(this.#collection, this.#id) : undefined;
    return isOverfull(head) === true && isOverfull(stored && valueAt(stored.state, path)) === false;
  }

  #retain(bytes: number): void {
    this.#bytes += bytes;
    this.#context.memory.retainWritten(bytes);
  }
}

const keyBytesAt = ({ length }: Path): number => memoryOf.key + length * memoryOf.level;

/** The first members of a list or a map, as far as they need no check. */
function headOf(json: unknown, keys: readonly string[], length: number): Value {
  if (!isRecord(json)) return Array.isArray(json) ? json.slice(0, length).filter(isMember) : null;
  return Object.fromEntries(keys.slice(0, length).map((key) => [key, isMember(json[key]) ? json[key] : true]));
}
