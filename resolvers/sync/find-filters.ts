/**
 * A scope takes each filter of defined fields that the tool `find` takes. That is more than the GraphQL type of
 * `where` has: any field, any comparison, and any operand. The server and the device share this file.
 */
import { type GraphQLInputType, getNamedType, isInputObjectType } from 'graphql';
import { testsByType } from '../../definitions/comparisons.ts';
import type { CollectionDefinition, DefinedCollections, FieldDefinitions } from '../../definitions/definitions.ts';
import { storedKey } from '../../definitions/names.ts';
import { fieldAt } from '../../definitions/values.ts';
import { isTypedInput } from '../typed/filters.ts';

/**
 * Wraps an operand that its GraphQL type would refuse, such as 1.5 for an integer. Only `autoSync` writes it, so a
 * mistyped operand in an app's own scope is still an error.
 */
export const untypedKey = '$untyped';

const comparisons: readonly string[] = [...testsByType.String, 'mode'];

/** What the members of an object within a filter name. */
type Level =
  | { readonly kind: 'fields'; readonly fields: FieldDefinitions; readonly of: CollectionDefinition }
  | { readonly kind: 'reference'; readonly to: string }
  | { readonly kind: 'comparisons' };

type Keys = readonly (string | number)[];

/** Takes the members out of a filter that GraphQL would refuse, and puts them back once it has read the rest. */
class UntypedMembers {
  readonly #definitions: DefinedCollections;
  readonly #taken: { readonly above: Keys; readonly name: string; readonly value: unknown }[] = [];

  constructor(definitions: DefinedCollections) {
    this.#definitions = definitions;
  }

  without(json: unknown, type: GraphQLInputType | undefined, level: Level | undefined, above: Keys = []): unknown {
    const named = getNamedType(type);
    if (!isInputObjectType(named) || level === undefined) return json;
    if (Array.isArray(json)) return json.map((item, at) => this.without(item, named, level, [...above, at]));
    if (!isTypedInput(json)) return json;
    const kept = Object.entries(json).flatMap(([name, member]) => {
      const input = named.getFields()[name];
      const isWrapped = level.kind === 'comparisons' && isTypedInput(member) && untypedKey in member;
      if ((input === undefined || isWrapped) && isFound(level, name)) {
        this.#taken.push({ above, name, value: isWrapped ? member[untypedKey] : member });
        return [];
      }
      // GraphQL takes a single filter for a list of one, which would move the members that are taken out of it.
      const isSingle = (name === 'and' || name === 'or') && isTypedInput(member);
      return [
        [name, this.without(isSingle ? [member] : member, input?.type, this.#below(level, name), [...above, name])],
      ];
    });
    return Object.setPrototypeOf(Object.fromEntries(kept), Object.getPrototypeOf(json));
  }

  putInto<Input>(input: Input): Input {
    for (const { above, name, value } of this.#taken) {
      const parent = above.reduce((outer: object, key) => Reflect.get(outer, key), Object(input));
      Reflect.set(parent, name, value);
    }
    return input;
  }

  #below(level: Level, name: string): Level | undefined {
    if (level.kind === 'comparisons') return undefined;
    if (level.kind === 'reference') return fieldsOf(this.#definitions.get(level.to));
    if (['and', 'or', 'not'].includes(name) && level.fields === level.of.fields) return level;
    const field = fieldAt(level.fields, storedKey(level.fields, name));
    if (field?.kind === 'map') return { ...level, fields: field.fields };
    if (field?.kind === 'reference') return { kind: 'reference', to: field.to };
    const reverse = field ? undefined : level.of.referencedBy?.find((one) => one.name === name);
    return reverse ? { kind: 'reference', to: reverse.collection } : { kind: 'comparisons' };
  }
}

const fieldsOf = (of: CollectionDefinition | undefined): Level | undefined =>
  of && { kind: 'fields', fields: of.fields, of };

/** A reference stays with GraphQL, because only its type knows which collections a user may ask about. */
function isFound(level: Level, name: string): boolean {
  if (level.kind !== 'fields') return comparisons.includes(name);
  const field = fieldAt(level.fields, storedKey(level.fields, name));
  return field !== undefined && field.kind !== 'reference';
}

interface FilterSchema {
  readonly definitions: DefinedCollections;
  readonly definition: CollectionDefinition;
  /** The GraphQL type of the collection's `where`. */
  readonly type: GraphQLInputType | undefined;
}

/** @param coerce reads JSON as a value of the GraphQL type, into new objects, and throws if it is none */
export function readFindFilter<Input>(
  where: unknown,
  { definitions, definition, type }: FilterSchema,
  coerce: (json: unknown) => Input,
): Input {
  const members = new UntypedMembers(definitions);
  return members.putInto(coerce(members.without(where, type, fieldsOf(definition))));
}
