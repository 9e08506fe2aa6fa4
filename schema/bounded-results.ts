/**
 * Bounds what the result of an operation costs the server. Its objects, lists and errors count against the operation's
 * memory as they are made. The items of a long list are completed in several turns, and so yield to other requests.
 */

import {
  defaultFieldResolver,
  type GraphQLField,
  type GraphQLFieldResolver,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
} from 'graphql';
import { operationLimits } from '../common/limits/operations.ts';
import { memoryOf } from '../replica/values/memory-costs.ts';
import type { Context } from '../resolvers/context.ts';
import { type Info, memoryOfSelection } from '../resolvers/selection.ts';
import { isCustomField } from './extension.ts';
import { wrapField } from './wrappers.ts';

type Bounds = Pick<Context, 'turns' | 'memory'>;

type Resolver = GraphQLFieldResolver<unknown, Bounds | undefined>;

/** Counts the value of a field. @returns the value to complete */
type Take = (value: unknown, context: Bounds, info: Info) => unknown;

/** All schemas of a process share the types of introspection. */
const boundedAlready = new WeakSet<Resolver>();

export function boundResults(schema: GraphQLSchema): void {
  for (const type of Object.values(schema.getTypeMap()))
    for (const field of isObjectType(type) ? Object.values(type.getFields()) : []) {
      const take = boundedAlready.has(field.resolve ?? defaultFieldResolver) ? undefined : takeOf(field);
      if (take) wrapField(field, { wrap: (resolve) => bounded(resolve, take) });
    }
}

/** Undefined for a plain generated scalar: no request makes it fail, and its object has counted it. */
function takeOf(field: GraphQLField<unknown, unknown>): Take | undefined {
  if (isListType(getNullableType(field.type))) return isLeafType(getNamedType(field.type)) ? takeScalars : takeObjects;
  if (!isLeafType(getNullableType(field.type))) return takeObject;
  return field.args.length > 0 || isCustomField(field) || getNamedType(field.type).name === 'JSON'
    ? takeScalar
    : undefined;
}

const takeScalar: Take = (value, { memory }) => {
  if (typeof value === 'string') memory.retain(value.length);
  return value;
};

const takeObject: Take = (value, { memory }, info) => {
  if (value != null) memory.retain(memoryOfSelection(info));
  return value;
};

const takeScalars: Take = (value, context) => takeList(value, context, memoryOf.scalar);

const takeObjects: Take = (value, context, info) => takeList(value, context, memoryOfSelection(info));

function takeList(value: unknown, { memory, turns }: Bounds, itemBytes: number): unknown {
  if (!Array.isArray(value)) return value;
  if (memory.refusal) return [];
  memory.retain(memoryOfList(value, itemBytes));
  return turns.list(value, memory);
}

const memoryOfList = (items: readonly unknown[], itemBytes: number): number =>
  items.reduce<number>(
    (sum, item) => sum + (Array.isArray(item) ? memoryOfList(item, itemBytes) : itemBytes),
    memoryOf.array,
  );

function fail(error: unknown, { memory }: Bounds): never {
  memory.retain(operationLimits.fieldErrorBytes);
  throw error;
}

function bounded(resolve: Resolver, take: Take): Resolver {
  const resolveBounded: Resolver = (source, args, context, info) => {
    // Tools introspect a schema without a context.
    if (!context) return resolve(source, args, context, info);
    const { memory } = context;
    // The result is lost. graphql-js keeps the place of each error, so a field fails only if it must.
    if (memory.refusal && !isNonNullType(info.returnType)) return null;
    memory.checkRoom();
    let value: unknown;
    try {
      value = resolve(source, args, context, info);
    } catch (error) {
      fail(error, context);
    }
    if (!(value instanceof Promise)) return take(value, context, info);
    memory.retainUntil(value, operationLimits.pendingFieldBytes);
    return value.then(
      (come) => take(come, context, info),
      (error: unknown) => fail(error, context),
    );
  };
  boundedAlready.add(resolveBounded);
  return resolveBounded;
}
