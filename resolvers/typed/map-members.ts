/** Reads members of an app's resolver map. Server and device both use this file, which loads no graphql-js. */

export type Conversion = (value: unknown) => unknown;

/** The function of a resolver map's member, which may be `{ resolve }`. */
export function resolverIn(given: unknown): ((...given: unknown[]) => unknown) | undefined {
  const resolve = typeof given === 'function' ? given : Object(given).resolve;
  return typeof resolve === 'function' ? resolve : undefined;
}

/** Each function's name in graphql-js 17, and that in 16. */
export const outputNames = ['coerceOutputValue', 'serialize'];
export const inputNames = ['coerceInputValue', 'parseValue'];
export const literalNames = ['coerceInputLiteral', 'parseLiteral'];

/** graphql-tools also takes the names with two underscores in front. */
export function functionOf(given: unknown, names: readonly string[]): Conversion | undefined {
  const members = names.flatMap((name) => [Object(given)[name], Object(given)[`__${name}`]]);
  return members.find((member) => typeof member === 'function')?.bind(given);
}

export const isScalar = (given: unknown): boolean =>
  functionOf(given, [...outputNames, ...inputNames, ...literalNames]) !== undefined;
