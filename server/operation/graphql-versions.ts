/**
 * What graphql-js 16 and 17 do differently. An app brings its own version, and this code is compiled against 16.
 * Source: "What changed in GraphQL.js v17", website/pages/upgrade-guides/v16-v17.mdx in graphql/graphql-js.
 */
import type { ExecutionArgs, GraphQLArgument, GraphQLError, GraphQLInputField, ValueNode } from 'graphql';
import * as graphql from 'graphql';

const library: typeof graphql & {
  /** Only 17 has this function. Its result takes the place of the arguments. */
  readonly validateSubscriptionArgs?: (args: ExecutionArgs) => ExecutionArgs | readonly GraphQLError[];
} = graphql;

/** Calls the resolver that opens the source of a subscription's events. */
export function openSourceStream(args: ExecutionArgs) {
  const validated = library.validateSubscriptionArgs?.(args) ?? args;
  return 'schema' in validated ? graphql.createSourceEventStream(validated) : { errors: validated };
}

type InputMember = (GraphQLArgument | GraphQLInputField) & {
  /** In 17, the default before its coercion. The arguments of introspection have only this form. */
  readonly default?: { readonly value?: unknown; readonly literal?: ValueNode };
};

export function defaultOf({ type, defaultValue, default: given }: InputMember): unknown {
  if (given === undefined) return defaultValue;
  return given.literal ? graphql.valueFromAST(given.literal, type) : graphql.coerceInputValue(given.value, type);
}
