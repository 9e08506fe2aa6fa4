/**
 * What graphql-js 16 and 17 do differently. An app brings its own version, and this code is compiled against 16.
 * Source: "What changed in GraphQL.js v17", website/pages/upgrade-guides/v16-v17.mdx in graphql/graphql-js.
 */
import type { ExecutionArgs, GraphQLArgument, GraphQLError, GraphQLInputField, ValueNode } from 'graphql';
import * as graphql from 'graphql';

type ConstantReader = (node: ValueNode, type: graphql.GraphQLInputType) => unknown;

const library: typeof graphql & {
  /** Only 17 has this function. Its result takes the place of the arguments. */
  readonly validateSubscriptionArgs?: (args: ExecutionArgs) => ExecutionArgs | readonly GraphQLError[];
  /** Only 17 has this function. Its `valueFromAST` overlooks the defaults of the new form. */
  readonly coerceInputLiteral?: ConstantReader;
} = graphql;

/** Calls the resolver that opens the source of a subscription's events. */
export function openSourceStream(args: ExecutionArgs) {
  const validated = library.validateSubscriptionArgs?.(args) ?? args;
  return 'schema' in validated ? graphql.createSourceEventStream(validated) : { errors: validated };
}

/** Reads a literal without variables. Returns undefined if the literal is invalid. */
export const constantValue: ConstantReader = library.coerceInputLiteral ?? graphql.valueFromAST;

type InputMember = (GraphQLArgument | GraphQLInputField) & {
  /** In 17, the default before its coercion. The arguments of introspection have only this form. */
  readonly default?: { readonly value?: unknown; readonly literal?: ValueNode };
};

export function defaultOf({ type, defaultValue, default: given }: InputMember): unknown {
  if (given === undefined) return defaultValue;
  return given.literal ? constantValue(given.literal, type) : graphql.coerceInputValue(given.value, type);
}

/** In 17, fields and arguments are instances of classes that only a type constructs. */
export const fieldsOf = (typeName: string, fields: graphql.GraphQLFieldConfigMap<object, unknown>) =>
  Object.values(new graphql.GraphQLObjectType({ name: typeName, fields }).getFields());

const place = String.raw`((?:\.\w+|\[\d+\])+)`;

/** @returns the place of an invalid value that a message names, such as `[0].increment.by`; empty for the variable */
export function placeInVariable(message: string, name: string): string {
  const pattern =
    graphql.versionInfo.major < 17 ? ` at "${name}${place}"; ` : `^Variable \\S+ has invalid value at ${place}: `;
  return new RegExp(pattern).exec(message)?.[1] ?? '';
}
