/** Finds the object type of a value of a union or an interface, in the same order as the server. */
import type { GraphQLAbstractType, GraphQLNamedType, GraphQLObjectType } from 'graphql';

/** Calls a function that the page's option `resolvers` has for a type. */
const called = ({ extensions }: GraphQLNamedType, name: string, value: unknown): unknown =>
  Object(extensions.ofPage)[name]?.(value);

/** @returns undefined if the page has neither `__resolveType` nor `__isTypeOf` for the value */
export const typeNameByPage = (type: GraphQLAbstractType, possible: readonly GraphQLObjectType[], value: unknown) =>
  called(type, '__resolveType', value) ?? possible.find((one) => called(one, '__isTypeOf', value) === true)?.name;
