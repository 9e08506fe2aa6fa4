/**
 * Resolves planned fields. Unlike the executor of graphql-js, it can keep what it has made of a document: a watch then
 * pays only for the documents that have changed.
 * Source: the GraphQL specification, "Value Completion" and "Handling Field Errors".
 */

import { type FormattedExecutionResult, GraphQLError, type GraphQLFormattedError } from 'graphql';
import { PayloadTooLargeError, TidelineError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import { ResolverDocument } from '../../resolvers/typed/resolver-documents.ts';
import { entryOf } from './keyed.ts';
import { Paused } from './pace.ts';
import type { PlannedField, SelectedField, Shape } from './plan.ts';
import type { LocalReader } from './reader.ts';
import { Reads } from './reads.ts';
import { NotSyncedError, plainError } from './results.ts';
import { Row, type Slot } from './row.ts';

type Data = Record<string, unknown>;
type Fields = readonly PlannedField[];

interface MadeDocument {
  readonly data: Data | null;
  /** Undefined if the data depends on the document alone. */
  readonly reads: Reads | undefined;
}

/** What a watch has made of documents. */
export class Memory {
  /** `objects` is the number of objects in the data. */
  readonly documents = new Map<Fields, WeakMap<StoredDocument, MadeDocument & { readonly objects: number }>>();
  /** The number of objects that all runs have made. The watch holds no more than these. */
  size = 0;
}

/** A document that lies within no other one, at its place in a result. */
export interface PlacedDocument extends MadeDocument {
  readonly path: readonly (string | number)[];
  readonly fields: Fields;
  readonly typed: TypedDocument;
}

/** A field that the device cannot answer. It is null in the data, also if it is required. */
export interface Hole {
  readonly path: readonly (string | number)[];
  /** The nearest document around the field. */
  readonly within: TypedDocument | undefined;
  readonly reason: NotSyncedError;
  readonly isNonNull: boolean;
}

/** Whether the server would answer with this error, too. */
export const isRefusal = (error: unknown): error is TidelineError =>
  error instanceof TidelineError && !(error instanceof NotSyncedError);

export const errorAt = (
  error: Error,
  { info }: SelectedField,
  path: readonly (string | number)[],
): GraphQLFormattedError =>
  plainError(new GraphQLError(error.message, { nodes: info.fieldNodes, path, originalError: error }));

/** An edge has a `document` too, but no definition. */
export const isTyped = (value: unknown): value is TypedDocument =>
  Object(value).document instanceof Row && 'definition' in Object(value);

/** Optimistic functions return documents as custom resolvers do. */
const typedOf = (value: unknown): TypedDocument | undefined =>
  value instanceof ResolverDocument ? ResolverDocument.typed(value) : isTyped(value) ? value : undefined;

export class Execution {
  readonly documents: PlacedDocument[] = [];
  /** If set, a field that throws NotSyncedError is noted here, and the run goes on. */
  holes: Hole[] | undefined;
  protected readonly errors: GraphQLFormattedError[] = [];
  protected readonly path: (string | number)[] = [];
  readonly #reader: LocalReader;
  readonly #memory: Memory | undefined;
  #within: TypedDocument | undefined;
  /** The objects of the result so far. One that is in several places counts for each, as a copy of it would. */
  #objects = 0;

  constructor(reader: LocalReader, memory?: Memory) {
    this.#reader = reader;
    this.#memory = memory;
  }

  /**
   * @param above the path of the namespace that has the fields
   * @throws {NotSyncedError} and other errors, if a value does not fit its type
   */
  run(fields: Fields, above: readonly string[] = []): FormattedExecutionResult {
    this.path.push(...above);
    const data = this.object(fields, undefined);
    return this.errors.length === 0 ? { data } : { data, errors: this.errors };
  }

  /**
   * Resolves one document of a former result.
   * @returns undefined if anything fails, because only a whole run can tell what the result is then @throws {Paused}
   */
  again({ path, fields, typed: { definition } }: PlacedDocument, document: Slot): PlacedDocument | undefined {
    if (!document) return undefined;
    const typed = { definition, document };
    this.#within = typed;
    try {
      const data = this.document(fields, typed);
      return this.errors.length === 0 ? this.#placed(path, fields, typed, data) : undefined;
    } catch (error) {
      if (error instanceof Paused) throw error;
      return undefined;
    }
  }

  /** Null if a required field has failed. */
  protected object(fields: Fields, parent: unknown): Data | null {
    const data: Data = {};
    this.#count(1);
    if (this.#memory) this.#memory.size += 1;
    for (const field of fields) {
      this.path.push(field.key);
      const value = this.field(field, parent);
      this.path.pop();
      if (value === null && field.shape.isRequired) return null;
      data[field.key] = value ?? null;
    }
    return data;
  }

  /** Nested lists multiply, so a few rows can stand for more objects than any device holds. */
  #count(objects: number): void {
    this.#objects += objects;
    if (this.#objects <= syncLimits.resultObjects) return;
    const remedy = 'ask for shorter pages, or for fewer levels';
    throw new PayloadTooLargeError('the result', undefined, syncLimits.resultObjects, remedy, 'objects');
  }

  /** Undefined for a hole. */
  protected field(field: PlannedField, parent: unknown): unknown {
    try {
      return this.#complete(field.shape, field.resolve(parent, field.args, this.#reader.context, field.info), field);
    } catch (error) {
      if (this.holes && error instanceof NotSyncedError) return this.missed(field, parent, error);
      if (!isRefusal(error) || this.#objects > syncLimits.resultObjects) throw error;
      this.errors.push(errorAt(error, field, [...this.path]));
      return null;
    }
  }

  /** @returns what stands in for a field that the device cannot answer */
  protected missed({ isNonNull }: PlannedField, _parent: unknown, reason: NotSyncedError): unknown {
    this.holes?.push({ path: [...this.path], within: this.#within, reason, isNonNull });
    return undefined;
  }

  #complete(shape: Shape | undefined, value: unknown, field: PlannedField): unknown {
    if (shape === undefined) throw this.#misfit('a document, or have a __typename that its union or interface allows');
    if (value == null && shape.isRequired) throw this.#misfit('a value, because its type is non-null');
    if (value == null) return null;
    // An item of a list that an app has returned.
    if (isRefusal(value)) {
      this.errors.push(errorAt(value, field, [...this.path]));
      return null;
    }
    switch (shape.kind) {
      case 'leaf': {
        const json = shape.type.serialize(value);
        // As from a server: ordinary objects that no row shares, and no negative zero.
        return typeof json === 'object' || Object.is(json, -0) ? JSON.parse(JSON.stringify(json)) : json;
      }
      case 'list':
        return this.#list(shape.item, value, field);
      case 'abstract': {
        const name = shape.nameOf(value, typedOf(value)?.definition.type);
        return this.#complete(shape.types.get(name), value, field);
      }
      case 'object':
        return this.object(shape.fields, value);
      case 'document': {
        const typed = typedOf(value);
        if (typed?.definition.type !== shape.name)
          throw this.#misfit(`a ${shape.name} that a tool has given, not a copy or another type`);
        const outer = this.#within;
        this.#within = typed;
        const data = this.document(shape.fields, typed);
        this.#within = outer;
        if (outer === undefined) this.documents.push(this.#placed([...this.path], shape.fields, typed, data));
        return data;
      }
    }
  }

  #placed(path: PlacedDocument['path'], fields: Fields, typed: TypedDocument, data: Data | null): PlacedDocument {
    return { path, fields, typed, data, reads: this.#memory?.documents.get(fields)?.get(typed.document)?.reads };
  }

  /** An app's resolver has returned what its type does not allow. The server then gets to answer. */
  #misfit(expected: string): TypeError {
    return new TypeError(`${this.path.join('.')} must be ${expected}`);
  }

  #list(shape: Shape, values: unknown, field: PlannedField): unknown[] | null {
    if (!Array.isArray(values)) throw this.#misfit('a list');
    const lacking = values.find((value) => value instanceof NotSyncedError);
    if (lacking) throw lacking;
    const items: unknown[] = [];
    for (const value of values) {
      this.path.push(items.length);
      const item = this.#complete(shape, value, field);
      this.path.pop();
      if (item === null && shape.isRequired) return null;
      items.push(item);
    }
    return items;
  }

  protected document(fields: Fields, typed: TypedDocument): Data | null {
    if (this.#memory === undefined) return this.object(fields, typed);
    const made = entryOf(this.#memory.documents, fields, () => new WeakMap());
    const [known, outer] = [made.get(typed.document), this.#reader.reads];
    if (known && (known.reads ?? outer).round === outer.round) {
      if (known.reads) outer.parts.push(known.reads);
      this.#count(known.objects);
      return known.data;
    }
    const reads = new Reads(outer.round);
    const { length } = this.errors;
    const shortages = this.#reader.shortages?.length;
    this.#reader.reads = reads;
    const holes = this.holes?.length;
    const objectsBefore = this.#objects;
    try {
      const data = this.object(fields, typed);
      const isWhole = this.errors.length === length && this.#reader.shortages?.length === shortages;
      if (isWhole && this.holes?.length === holes)
        made.set(typed.document, {
          data,
          reads: reads.isEmpty ? undefined : reads,
          objects: this.#objects - objectsBefore,
        });
      return data;
    } finally {
      this.#reader.reads = outer;
      if (!reads.isEmpty) outer.parts.push(reads);
    }
  }
}
