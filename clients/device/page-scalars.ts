/** Recognizes a custom scalar among an app's resolvers, without loading graphql-js. */
import type { GraphQLScalarType } from 'graphql';

export const isScalar = (
  given: unknown,
): given is Pick<GraphQLScalarType, 'serialize' | 'parseValue' | 'parseLiteral'> =>
  typeof given === 'object' && given !== null && 'serialize' in given;
