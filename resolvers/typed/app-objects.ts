/**
 * Lets an app's resolver return a generated type that is no document, such as a map, a connection or a payload. The
 * generated resolvers of these types expect internal values, which an app does not have, so the fields of an app's
 * object show its properties instead. The server and the device both use this file.
 */
import {
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
  type GraphQLType,
  getNamedType,
  getNullableType,
  isAbstractType,
  isListType,
  isObjectType,
} from 'graphql';
import { findAttachment } from '../../uploads/records/attachments.ts';
import type { SharedContext } from '../shared-context.ts';
import { ResolverDocument } from './resolver-documents.ts';
import { getDocument } from './resolver-writer.ts';

type Field = Pick<GraphQLField<unknown, unknown>, 'name' | 'type'>;

const appObjects = new WeakSet<object>();

/** The types whose values `adopted` looks at. */
const adopting = new WeakSet<GraphQLNamedType>();

export const isAppObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && appObjects.has(value);

/** What graphql-js takes for a list. */
export const isIterable = (value: unknown): value is Iterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.iterator in value;

/** As in graphql-js, a text or a number has no members. */
export const memberOfResult = (parent: unknown, name: string): unknown =>
  Object(parent) === parent ? Reflect.get(Object(parent), name) : undefined;

const isAttachment = ({ extensions }: GraphQLNamedType) => extensions.is === 'attachment';

/**
 * Notes the types that these fields of an app lead to.
 * @param isPlain whether a type is generated, and is neither a root type nor one of documents or files
 * @returns the types whose fields must call `appMember` for an app's object
 */
export function adoptTypes(
  schema: GraphQLSchema,
  fields: readonly Field[],
  isPlain: (type: GraphQLObjectType) => boolean,
): ReadonlySet<GraphQLObjectType> {
  const plain = new Set<GraphQLObjectType>();
  const reach = ({ type }: Field): void => {
    const named = getNamedType(type);
    const possible = isAbstractType(named) ? schema.getPossibleTypes(named) : [named].filter(isObjectType);
    const found = possible.filter(isPlain);
    if (found.length > 0 || isAttachment(named)) adopting.add(named);
    for (const one of found) plain.add(one);
  };
  fields.forEach(reach);
  for (const type of plain) Object.values(type.getFields()).forEach(reach);
  return plain;
}

/** What an app has returned for a field of this type, in the form that the type's fields expect. */
export function adopted(value: unknown, type: GraphQLType, context: SharedContext): unknown {
  if (value == null || !adopting.has(getNamedType(type))) return value;
  if (value instanceof Promise) return value.then((come) => adopted(come, type, context));
  const nullable = getNullableType(type);
  if (isListType(nullable))
    return isIterable(value) ? Array.from(value, (item) => adopted(item, nullable.ofType, context)) : value;
  if (isAttachment(nullable)) return typeof value === 'string' ? findAttachment(context.reader, value) : value;
  const object = isObjectType(nullable) ? expanded(value, nullable, context) : value;
  if (typeof object === 'object') appObjects.add(object);
  return object;
}

const collectionOf = ({ type }: Field, { definitions }: SharedContext): string | undefined =>
  definitions.collections.find((one) => one.type === getNamedType(type).name)?.name;

/** Documents stand for the payload that holds them, or for a connection with only one page. */
function expanded(value: NonNullable<unknown>, type: GraphQLObjectType, context: SharedContext): NonNullable<unknown> {
  if (!Array.isArray(value) && !(value instanceof ResolverDocument)) return value;
  const holders = Object.values(type.getFields()).filter((field) => collectionOf(field, context));
  const held = Object.fromEntries(holders.map(({ name }) => [name, value]));
  return Array.isArray(value) && 'pageInfo' in type.getFields() ? { ...held, ...onlyPage(value) } : held;
}

function onlyPage(nodes: readonly unknown[]): object {
  const edges = nodes.map((node) => ({ node, cursor: Object(node)._id }));
  const [startCursor, endCursor] = [edges[0]?.cursor, edges[edges.length - 1]?.cursor];
  const pageInfo = { hasNextPage: false, hasPreviousPage: false, startCursor, endCursor };
  return { edges, pageInfo, totalCount: nodes.length };
}

/** The value of a generated field of an app's object. As in a document's map, a reference is an id. */
export function appMember(parent: object, field: Field, context: SharedContext): unknown {
  const value: unknown = Reflect.get(parent, field.name) ?? Reflect.get(parent, field.name.replace(/Ids?$/, ''));
  const collection = collectionOf(field, context);
  if (collection === undefined) return adopted(value, field.type, context);
  const documentOf = (one: unknown) => (typeof one === 'string' ? getDocument(context, collection, one) : one);
  return Array.isArray(value) ? value.flatMap((one) => documentOf(one) ?? []) : documentOf(value);
}
