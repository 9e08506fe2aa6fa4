/**
 * Refuses large variables that graphql-js would take seconds to refuse: it coerces a whole list before a resolver sees
 * its length, and prints a whole object again for each unknown field in it.
 */
import {
  GraphQLInputObjectType,
  GraphQLList,
  GraphQLNonNull,
  type GraphQLSchema,
  type GraphQLType,
  getNamedType,
  type OperationDefinitionNode,
  typeFromAST,
} from 'graphql';
import { BadUserInputError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { memoized } from '../../common/memoized.ts';
import { isRecord } from '../../definitions/check-conditions.ts';
import type { OperationRequest } from './request.ts';

const inputsOf = memoized((schema: GraphQLSchema) =>
  memoized(({ variableDefinitions = [] }: OperationDefinitionNode) =>
    variableDefinitions
      .map(({ variable, type }) => ({ name: variable.name.value, type: typeFromAST(schema, type) }))
      .filter(({ type }) => hasFields(type)),
  ),
);

const hasFields = (type: GraphQLType | undefined): boolean => getNamedType(type) instanceof GraphQLInputObjectType;

/** @throws {BadUserInputError} */
export function checkLargeVariables(
  { variables }: OperationRequest,
  operation: OperationDefinitionNode,
  schema: GraphQLSchema,
): void {
  for (const { name, type } of inputsOf(schema)(operation)) check(type, variables?.[name], name);
}

function check(given: GraphQLType | undefined, value: unknown, argument: string): void {
  const type = given instanceof GraphQLNonNull ? given.ofType : given;
  if (type instanceof GraphQLList) {
    if (!Array.isArray(value)) check(type.ofType, value, argument);
    else for (const [index, item] of value.entries()) check(type.ofType, item, `${argument}.${index}`);
  } else if (type instanceof GraphQLInputObjectType && isRecord(value)) checkFields(type, value, argument);
}

function checkFields(type: GraphQLInputObjectType, value: Readonly<Record<string, unknown>>, argument: string): void {
  const [fields, names] = [type.getFields(), Object.keys(value)];
  const unknown = names.find((name) => fields[name] === undefined);
  if (unknown !== undefined) {
    // For a small object, graphql-js has the better message.
    if (names.length < limits.smallBodyBytes && JSON.stringify(value).length < limits.smallBodyBytes) return;
    throw new BadUserInputError(argument, `${type.name} has no field ${JSON.stringify(unknown)}: leave it out`);
  }
  for (const name of names) {
    const [member, inner] = [value[name], fields[name]?.type];
    if (typeof member !== 'object' || !hasFields(inner)) continue;
    const isJunction = (name === 'and' || name === 'or') && getNamedType(inner) === type;
    // For a shorter list, the resolver names the first condition too many.
    if (isJunction && Array.isArray(member) && member.length > 10 * limits.filterNodes)
      throw new BadUserInputError(`${argument}.${name}`, `a filter may have at most ${limits.filterNodes} conditions`);
    check(inner, member, `${argument}.${name}`);
  }
}
