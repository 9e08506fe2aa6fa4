/** Gives the variables of an operation to their types, in the form that these read: long numbers, and former kinds. */
import {
  GraphQLID,
  type GraphQLSchema,
  type GraphQLType,
  getNullableType,
  isInputObjectType,
  isListType,
  type OperationDefinitionNode,
  typeFromAST,
} from 'graphql';
import { hasLongNumber, LongNumber, withDoubles } from '../../replica/values/long-number.ts';
import { withOwnMembers } from '../../resolvers/inherited-names.ts';
import type { OperationRequest } from './request.ts';
import { withUnconvertedVariables } from './unconverted.ts';

export function withExactVariables(
  request: OperationRequest,
  operation: OperationDefinitionNode,
  schema: GraphQLSchema,
): OperationRequest {
  const own = (given: OperationRequest): OperationRequest => {
    const variables = withOwnMembers(given.variables, schema);
    return variables === given.variables ? given : { ...given, variables };
  };
  // The conversion tries the variables on their types, and makes new objects.
  return own(withUnconvertedVariables(own(withLongNumbers(request, operation, schema)), operation, schema));
}

function withLongNumbers(
  request: OperationRequest,
  { variableDefinitions = [] }: OperationDefinitionNode,
  schema: GraphQLSchema,
): OperationRequest {
  if (!hasLongNumber(request.variables)) return request;
  const types = new Map(
    variableDefinitions.map(({ variable, type }) => [variable.name.value, typeFromAST(schema, type)]),
  );
  return { ...request, variables: membersAs((name) => types.get(name), request.variables ?? {}) };
}

/** A scalar says in `longNumbers` whether it takes their `digits`, or leaves them `marked` for its resolver. */
function valueAs(nullable: GraphQLType | undefined, value: unknown): unknown {
  const type = getNullableType(nullable);
  if (typeof value !== 'object' || value === null) return value;
  if (isListType(type))
    return Array.isArray(value) ? value.map((item) => valueAs(type.ofType, item)) : valueAs(type.ofType, value);
  const takes = type === GraphQLID ? 'digits' : type?.extensions.longNumbers;
  if (takes === 'marked') return value;
  if (value instanceof LongNumber) return takes === 'digits' ? value.digits : value.valueOf();
  if (!isInputObjectType(type) || Array.isArray(value)) return withDoubles(value);
  return membersAs((name) => type.getFields()[name]?.type, value);
}

const membersAs = (typeOf: (name: string) => GraphQLType | undefined, members: object) =>
  Object.fromEntries(Object.entries(members).map(([name, member]) => [name, valueAs(typeOf(name), member)]));
