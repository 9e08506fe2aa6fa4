/** Finds the object type of a value of a union or an interface, in the same order as the server. */
import type { GraphQLAbstractType, GraphQLNamedType, GraphQLObjectType } from 'graphql';
import { chosenType } from '../../resolvers/typed/type-choice.ts';

/** Calls a function that the page's option `resolvers` has for a type. */
const called = ({ extensions }: GraphQLNamedType, name: string, value: unknown): unknown =>
  Object(extensions.ofPage)[name]?.(value);

/** @param own the type of the value's collection, if it is a document */
export function typeNameOf(
  type: GraphQLAbstractType,
  possible: readonly GraphQLObjectType[],
  value: unknown,
  own?: string,
): unknown {
  const name = [called(type, '__resolveType', value), Object(value).__typename].find((one) => typeof one === 'string');
  return (
    name ??
    chosenType(
      possible,
      possible.map((one) => called(one, '__isTypeOf', value)),
      own,
    )
  );
}
