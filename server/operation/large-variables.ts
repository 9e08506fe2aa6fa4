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
  Kind,
  type OperationDefinitionNode,
  TypeInfo,
  typeFromAST,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { memoized } from '../../common/memoized.ts';
import { checkDocumentCount } from '../../replica/transaction.ts';
import { checkOrderLength } from '../../resolvers/filters.ts';
import { isCustomField } from '../../schema/extension.ts';
import type { OperationRequest } from './request.ts';

const inputsOf = memoized((schema: GraphQLSchema) =>
  memoized(({ variableDefinitions = [] }: OperationDefinitionNode) =>
    variableDefinitions
      .map(({ variable, type }) => ({ name: variable.name.value, type: typeFromAST(schema, type) }))
      .filter(({ type }) => hasFields(type)),
  ),
);

const hasFields = (type: GraphQLType | undefined): boolean => getNamedType(type) instanceof GraphQLInputObjectType;

/** The built-in arguments whose resolvers refuse a long list. */
const lengthChecks = new Map([
  ['documents', checkDocumentCount],
  ['orderBy', checkOrderLength],
]);

/** A shorter list is left to the resolver, whose error has the path of its field. */
const longList = 2 * documentLimits.transactionDocuments;

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export function checkLargeVariables(
  { variables }: OperationRequest,
  operation: OperationDefinitionNode,
  schema: GraphQLSchema,
): void {
  for (const { name, type } of inputsOf(schema)(operation)) {
    const value = variables?.[name];
    if (Array.isArray(value) && value.length > longList) checkLength(name, value.length, operation, schema);
    check(type, value, name);
  }
}

function checkLength(
  variable: string,
  length: number,
  operation: OperationDefinitionNode,
  schema: GraphQLSchema,
): void {
  const types = new TypeInfo(schema);
  const visitor = visitWithTypeInfo(types, {
    enter(node) {
      // A directive may skip the field.
      if ('directives' in node && node.directives?.length) return false;
      if (node.kind !== Kind.ARGUMENT || node.value.kind !== Kind.VARIABLE) return undefined;
      const field = types.getFieldDef();
      if (node.value.name.value === variable && field && !isCustomField(field))
        lengthChecks.get(node.name.value)?.(length);
      return undefined;
    },
  });
  visit(operation, visitor);
}

/** @param filter counts the conditions of the filter that the value is part of */
function check(given: GraphQLType | undefined, value: unknown, argument: string, filter?: FilterSize): void {
  const type = given instanceof GraphQLNonNull ? given.ofType : given;
  if (type instanceof GraphQLList) {
    if (!Array.isArray(value)) check(type.ofType, value, argument, filter);
    else for (const [index, item] of value.entries()) check(type.ofType, item, `${argument}.${index}`, filter);
  } else if (type instanceof GraphQLInputObjectType && isRecord(value)) checkFields(type, value, argument, filter);
}

interface FilterSize {
  conditions: number;
}

function checkFields(
  type: GraphQLInputObjectType,
  value: Readonly<Record<string, unknown>>,
  argument: string,
  filter: FilterSize = { conditions: 0 },
): void {
  const [fields, names] = [type.getFields(), Object.keys(value)];
  const unknown = names.find((name) => fields[name] === undefined);
  if (unknown !== undefined) {
    // For a small object, graphql-js has the better message.
    if (names.length < httpLimits.smallBodyBytes && JSON.stringify(value).length < httpLimits.smallBodyBytes) return;
    throw new BadUserInputError(argument, `${type.name} has no field ${JSON.stringify(unknown)}: leave it out`);
  }
  for (const name of names) {
    const [member, inner] = [value[name], fields[name]?.type];
    if (typeof member !== 'object' || !hasFields(inner)) continue;
    const isJunction = (name === 'and' || name === 'or' || name === 'not') && getNamedType(inner) === type;
    if (isJunction) filter.conditions += Array.isArray(member) ? member.length : 1;
    // For a smaller filter, the resolver names the first condition too many.
    if (filter.conditions > 10 * queryLimits.filterNodes)
      throw new BadUserInputError(
        `${argument}.${name}`,
        `a filter may have at most ${queryLimits.filterNodes} conditions`,
      );
    check(inner, member, `${argument}.${name}`, isJunction ? filter : undefined);
  }
}
