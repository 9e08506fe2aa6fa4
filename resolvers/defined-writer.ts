/**
 * Writes documents as their definition asks: new ones get its defaults, required fields keep a value, and indexed
 * lists, maps and texts stay within their limit.
 */
import type { GuardedWriter } from '../access/guarded-writer.ts';
import { BadUserInputError } from '../common/errors.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { hasLimitedFields, overfullField } from '../definitions/index-entries.ts';
import { defaultsFor, fieldLost } from '../definitions/required.ts';
import type { UpdateOperation, WriteStrategy } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import type { Context } from './context.ts';

/** The name of a field in the arguments of the operation. */
export type ArgumentOf = (path: Path) => string;

export class DefinedWriter {
  readonly #writer: GuardedWriter;
  readonly #collection: string;
  readonly #definition: CollectionDefinition | undefined;
  readonly #isCounter: (path: Path) => boolean;

  /** @param writer that of a request */
  constructor(writer: GuardedWriter, collection: string, { definitions }: Context) {
    this.#writer = writer;
    this.#collection = collection;
    this.#definition = definitions.get(collection);
    this.#isCounter = (path) => definitions.isCounter(collection, path);
  }

  /**
   * @throws {BadUserInputError} a required field has no value, or an index too many entries
   * @see GuardedWriter.upsert
   */
  upsert(id: string, fields: ValueObject, strategy: WriteStrategy, argumentOf: ArgumentOf): StoredDocument {
    const before = this.#before(id);
    const defaults = defaultsFor(this.#definition, fields);
    const after = this.#writer.upsert(this.#collection, id, fields, strategy, this.#isCounter, defaults);
    return this.#checked(before, after, argumentOf, defaults);
  }

  /**
   * @throws {BadUserInputError} a required field would lose its value, or an index get too many entries
   * @see GuardedWriter.update
   */
  update(id: string, operations: readonly UpdateOperation[], argumentOf: ArgumentOf): StoredDocument {
    const before = this.#before(id);
    const after = this.#writer.update(this.#collection, id, operations, this.#isCounter);
    return this.#checked(before, after, argumentOf);
  }

  /** The document before a write, if a check needs it. */
  #before(id: string): StoredDocument | undefined {
    const definition = this.#definition;
    const isNeeded = definition !== undefined && (definition.required !== undefined || hasLimitedFields(definition));
    return isNeeded ? this.#writer.get(this.#collection, id) : undefined;
  }

  #checked(
    before: StoredDocument | undefined,
    after: StoredDocument,
    argumentOf: ArgumentOf,
    defaults?: ValueObject,
  ): StoredDocument {
    const overfull = this.#definition && overfullField(this.#definition, before, after);
    if (overfull !== undefined) {
      const { path, kind, most, count } = overfull;
      throw new BadUserInputError(
        argumentOf(path),
        `${formatKeypath(path)} would have ${count} ${kind}, and its index takes at most ${most} of one document: keep them as documents of another collection, or remove the index`,
      );
    }
    const required = this.#definition?.required;
    if (required === undefined) return after;
    const lost = fieldLost({ required, defaults }, before, after);
    if (lost === undefined) return after;
    throw new BadUserInputError(
      argumentOf(lost),
      `${formatKeypath(lost)} is required: give it a value other than null`,
    );
  }
}
