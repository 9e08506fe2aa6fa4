/**
 * What graphql-js 16 and 17 do differently. An app brings its own version, and this code is compiled against 17.
 * Source: "What changed in GraphQL.js v17", website/pages/upgrade-guides/v16-v17.mdx in graphql/graphql-js.
 */
import type { ExecutionArgs, GraphQLArgument, GraphQLInputField, GraphQLInputType, ValueNode } from 'graphql';
import * as graphql from 'graphql';

const is16 = graphql.versionInfo.major === 16;

/** Version 16 takes the arguments as they are, and validates them itself. */
const createSourceStream = graphql.createSourceEventStream as (
  args: ExecutionArgs | graphql.ValidatedSubscriptionArgs,
) => ReturnType<typeof graphql.createSourceEventStream>;

/** Calls the resolver that opens the source of a subscription's events. */
export function openSourceStream(args: ExecutionArgs) {
  const validated = is16 ? args : graphql.validateSubscriptionArgs(args);
  return 'schema' in validated ? createSourceStream(validated) : { errors: validated };
}

/**
 * Reads a literal without variables. Returns undefined if the literal is invalid. The `valueFromAST` of 17 overlooks
 * defaults that are not coerced yet.
 */
export const constantValue: (node: ValueNode, type: GraphQLInputType) => unknown = is16
  ? graphql.valueFromAST
  : graphql.coerceInputLiteral;

/** Reads the value of a variable. Returns undefined if the value is invalid, where 16 would throw. */
export function inputValue(value: unknown, type: GraphQLInputType): unknown {
  try {
    return graphql.coerceInputValue(value, type);
  } catch {
    return undefined;
  }
}

type ReadVariables = ReturnType<typeof graphql.getVariableValues>;

/** The values in a result of `getVariableValues` without errors. Version 17 nests them one level deeper. */
export const coercedVariables = (read: ReadVariables): Readonly<Record<string, unknown>> =>
  is16 ? Reflect.get(read, 'coerced') : (read.variableValues?.coerced ?? {});

/** Only 17 has `default`, which is not coerced yet. The arguments of introspection have no other form there. */
export function defaultOf({ type, defaultValue, default: given }: GraphQLArgument | GraphQLInputField): unknown {
  if (given === undefined) return defaultValue;
  return given.literal ? constantValue(given.literal, type) : inputValue(given.value, type);
}

/** In 17, fields and arguments are instances of classes that only a type constructs. */
export const fieldsOf = (typeName: string, fields: graphql.GraphQLFieldConfigMap<object, unknown>) =>
  Object.values(new graphql.GraphQLObjectType({ name: typeName, fields }).getFields());

const place = String.raw`((?:\.\w+|\[\d+\])+)`;

/** @returns the place of an invalid value that a message names, such as `[0].increment.by`; empty for the variable */
export function placeInVariable(message: string, name: string): string {
  const pattern = is16 ? ` at "${name}${place}"; ` : `^Variable \\S+ has invalid value at ${place}: `;
  return new RegExp(pattern).exec(message)?.[1] ?? '';
}
