/** Finds the changes of custom resolvers' arguments with which the operations of old clients are refused. */
import {
  type GraphQLArgument,
  type GraphQLInputField,
  type GraphQLSchema,
  type GraphQLType,
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isObjectType,
  isRequiredArgument,
} from 'graphql';
import { isCustomField } from '../../schema/extension.ts';
import type { Change } from './definition-changes.ts';

type Inputs = readonly (GraphQLArgument | GraphQLInputField)[];

const steps = [
  '1. Take the old arguments beside the new ones, mark them as deprecated, require no new one, and deploy.',
  '2. Deploy this change when no older client is in use.',
];

export function argumentChanges(before: GraphQLSchema, after: GraphQLSchema): readonly Change[] {
  const visited = new Set<GraphQLType>();
  return Object.values(after.getTypeMap()).flatMap((type) => {
    const former = before.getType(type.name);
    if (!isObjectType(type) || !isObjectType(former)) return [];
    return Object.values(type.getFields())
      .filter(isCustomField)
      .flatMap(({ name, args }) => {
        const was = former.getFields()[name];
        const problems = was ? [...problemsOf(was.args, args, '', visited)] : [];
        return problems.map((what): Change => ({ effect: 'twoSteps', plural: type.name, field: name, what, steps }));
      });
  });
}

/** @param visited the input types that have been compared: a type may contain itself */
function* problemsOf(before: Inputs, after: Inputs, above: string, visited: Set<GraphQLType>): Generator<string> {
  for (const name of lostNames(before, after)) yield `loses the argument ${above}${name}`;
  for (const is of after) {
    const [was, name] = [before.find((each) => each.name === is.name), `${above}${is.name}`];
    if (isRequired(is) && !(was && isRequired(was))) yield `requires the argument ${name}`;
    else if (was && !takes(is.type, was.type)) yield `takes ${name} as ${is.type}, which was ${was.type}`;
    const [old, young] = [getNamedType(was?.type), getNamedType(is.type)];
    if (old?.name !== young.name || visited.has(young)) continue;
    visited.add(young);
    if (isInputObjectType(old) && isInputObjectType(young))
      yield* problemsOf(Object.values(old.getFields()), Object.values(young.getFields()), `${name}.`, visited);
    if (isEnumType(old) && isEnumType(young))
      for (const value of lostNames(old.getValues(), young.getValues())) yield `loses the value ${value} of ${name}`;
  }
}

type Members = readonly Pick<GraphQLArgument, 'name' | 'deprecationReason'>[];

const lostNames = (before: Members, after: Members): readonly string[] =>
  before.flatMap(({ name, deprecationReason }) =>
    deprecationReason == null && !after.some((each) => each.name === name) ? [name] : [],
  );

/** Whether a type takes every value of a type of the deployed schema. */
function takes(is: GraphQLType, was: GraphQLType): boolean {
  if (isNonNullType(is) && !isNonNullType(was)) return false;
  const [young, old] = [getNullableType(is), getNullableType(was)];
  return isListType(young) && isListType(old) ? takes(young.ofType, old.ofType) : String(young) === String(old);
}

/** The cast holds because graphql reads only the type and the default, which an input field has too. */
const isRequired = (input: Inputs[number]): boolean => isRequiredArgument(input as GraphQLArgument);
