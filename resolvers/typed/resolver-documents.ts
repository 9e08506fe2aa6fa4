/** Documents as custom resolvers see them: the fields of their definition are properties. */
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import { readStored } from '../../definitions/kinds.ts';
import { idNames } from '../../definitions/names.ts';
import { jsonFromValue } from '../../replica/values/json.ts';
import {
  AttachmentToken,
  equalValues,
  isValueObject,
  type Value,
  type ValueObject,
} from '../../replica/values/value.ts';
import type { TypedDocument } from '../nodes.ts';
import type { FieldGuard } from '../shared-context.ts';
import { documentField } from './values.ts';

/** Learns of each field that an app's code reads, by its stored key. */
export type FieldObserver = (typed: TypedDocument, key: string) => void;

export class ResolverDocument {
  #typed: TypedDocument;
  #observer: FieldObserver | undefined;
  readonly #guard: FieldGuard | undefined;

  constructor(typed: TypedDocument, observer: FieldObserver | undefined, guard?: FieldGuard) {
    this.#typed = typed;
    this.#observer = observer;
    this.#guard = guard;
  }

  get _id(): string {
    this.#observer?.(this.#typed, '_id');
    return this.#typed.document.id;
  }

  /** Resolvers that were written for another database call the key `id`. */
  get id(): string {
    return this._id;
  }

  /** The document as the other resolvers know it. */
  static typed(own: ResolverDocument): TypedDocument {
    return own.#typed;
  }

  /** A field's value, for the app's code. */
  static read(own: ResolverDocument, key: string, field: FieldDefinition): unknown {
    own.#observer?.(own.#typed, key);
    const value = shownTo(field, documentField(own.#typed, key));
    return own.#guard ? own.#guard(key, value) : value;
  }

  static observe(own: ResolverDocument, observer: FieldObserver | undefined): void {
    own.#observer = observer;
  }

  /** Lets a document show another from now on. */
  static renew(own: ResolverDocument, newer: ResolverDocument): void {
    own.#typed = newer.#typed;
  }

  /** Whether two documents of one collection have the same value in a field. No observer learns of this. */
  static showSame(one: ResolverDocument, other: ResolverDocument, key: string): boolean {
    if (key === '_id') return one.#typed.document.id === other.#typed.document.id;
    return equalValues(documentField(one.#typed, key), documentField(other.#typed, key));
  }

  toJSON(): object {
    if (this.#guard) return resolverDocument(this.#typed, this.#observer).toJSON();
    const names = ['_id', ...Object.entries(this.#typed.definition.fields).map(nameOf)];
    return Object.fromEntries(names.map((name) => [name, Reflect.get(this, name)]));
  }

  /** What console.log shows. */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return this.toJSON();
  }
}

/** Custom resolvers are written with the definitions, and so know only the present name of a renamed field. */
const nameOf = ([key, { renamed }]: readonly [string, FieldDefinition]): string => renamed ?? key;

/** One class for each definition: properties of a class cost nothing until they are read. */
const classOf = memoized((definition: CollectionDefinition): typeof ResolverDocument => {
  const made = class extends ResolverDocument {};
  for (const [key, field] of Object.entries(definition.fields)) {
    for (const name of [nameOf([key, field]), ...idNames(key, field).slice(0, 1)])
      Object.defineProperty(made.prototype, name, {
        get(this: ResolverDocument) {
          return ResolverDocument.read(this, key, field);
        },
      });
  }
  return made;
});

export const resolverDocument = (
  typed: TypedDocument,
  observer?: FieldObserver,
  guard?: FieldGuard,
): ResolverDocument => new (classOf(typed.definition))(typed, observer, guard);

const memberOf = (map: ValueObject, key: string): Value | undefined => (Object.hasOwn(map, key) ? map[key] : undefined);

/** References and attachments are ids. */
function shownTo(field: FieldDefinition, stored: Value | undefined): unknown {
  const value = readStored(field, stored ?? null) ?? null;
  if (value === null) return field.kind === 'counter' ? 0 : field.kind === 'setOf' ? [] : null;
  if (value instanceof AttachmentToken) return value.id;
  if (field.kind === 'json') return jsonFromValue(value);
  if (field.kind === 'list') return Array.isArray(value) ? value.map((item: Value) => shownTo(field.of, item)) : null;
  if (!isValueObject(value) || (field.kind !== 'map' && field.kind !== 'mapOf')) return value;
  const members =
    field.kind === 'map'
      ? Object.entries(field.fields).map(([key, member]) => [
          nameOf([key, member]),
          shownTo(member, memberOf(value, key)),
        ])
      : Object.entries(value).map(([key, member]) => [key, shownTo(field.of, member)]);
  return Object.fromEntries(members);
}
