/** What users see of a schema that has `typeDefs`, or whose generated API is turned off. */
import {
  type GraphQLInterfaceType,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  isObjectType,
  isSchema,
} from 'graphql';
import type { ApiNames } from '../definitions/api-names.ts';
import type { Builder } from './builder/builder.ts';
import { isCustomField } from './extension.ts';
import { type Fields, type Narrowing, narrowedSchema } from './narrowed-schema.ts';

/** The types and fields of an app's `typeDefs`. */
export interface DeclaredTypes {
  /** They stop the start, together with those that show only in the whole schema. */
  readonly faults: readonly string[];
  addTo(builder: Builder): void;
  /** Adds what Pothos cannot: the SDL's directives, its `__resolveType` functions, and its type of `_id`. */
  complete(schema: GraphQLSchema): GraphQLSchema;
}

/** The `extensions` of a generated type or field that `typeDefs` leads to, but does not declare. */
export const borrowedMark = { isBorrowed: true } as const;

export const isBorrowed = ({ extensions }: Pick<GraphQLNamedType, 'extensions'>): boolean =>
  extensions.isBorrowed === true;

export const ownFieldsOf = (type: GraphQLObjectType | GraphQLInterfaceType) =>
  Object.values(type.getFields()).filter((field) => !isBorrowed(field));

function declaredType(sdl: GraphQLSchema | undefined, name: string): GraphQLNamedType | undefined {
  const type = sdl?.getType(name);
  return type && !isBorrowed(type) ? type : undefined;
}

/** The app's `typeDefs` alone, without resolvers. Undefined if it has none. */
const sdlOf = ({ extensions: { sdl } }: GraphQLSchema): GraphQLSchema | undefined => (isSchema(sdl) ? sdl : undefined);

/** Whether `typeDefs` declares a type, and does not only name or extend it. */
export const declaresType = (schema: GraphQLSchema, name: string): boolean =>
  declaredType(sdlOf(schema), name) !== undefined;

/** By the name of a type, the directives `@key` that `typeDefs` gives it. */
export type EntityKeys = ReadonlyMap<string, readonly string[]>;

export function entityKeysOf(schema: GraphQLSchema): EntityKeys {
  const keys = sdlOf(schema)?.extensions.entityKeys;
  return keys instanceof Map ? keys : new Map();
}

/** The usual name of each root type that a schema calls otherwise: `Query` for `RootQuery`. */
export function usualRootNames(schema: GraphQLSchema | undefined): ReadonlyMap<string, string> {
  const roots = {
    Query: schema?.getQueryType(),
    Mutation: schema?.getMutationType(),
    Subscription: schema?.getSubscriptionType(),
  };
  return new Map(
    Object.entries(roots).flatMap(([usual, type]) => (type && type.name !== usual ? [[type.name, usual]] : [])),
  );
}

/** Keeps each type that `typeDefs` names, also if no field leads to it, and calls the root types as it does. */
export function asDeclared(schema: GraphQLSchema): Pick<Narrowing, 'isKept' | 'nameOf'> {
  const sdl = sdlOf(schema);
  const declaredNames = new Map(Array.from(usualRootNames(sdl), ([declared, usual]) => [usual, declared]));
  return {
    isKept: ({ name }) => declaredType(sdl, name) !== undefined || sdl?.getType(name)?.extensions.isNamed === true,
    nameOf: ({ name }) => declaredNames.get(name) ?? name,
  };
}

/** The whole schema, whose root types have the names that the users' operations know. */
export function withDeclaredRoots(schema: GraphQLSchema): GraphQLSchema {
  if (usualRootNames(sdlOf(schema)).size === 0) return schema;
  return narrowedSchema(schema, {
    ...asDeclared(schema),
    description: schema.description ?? undefined,
    fields: (_, fields) => fields,
    member: (_, member) => member,
    isImplementation: () => true,
  });
}

/**
 * The schema of `api: { generated: false }`. Its root types have only the app's own fields, and the types of `typeDefs`
 * only what the app declares. A generated type that the app only names or extends keeps its fields.
 */
export function withoutGenerated(schema: GraphQLSchema, names: ApiNames): GraphQLSchema {
  const sdl = sdlOf(schema);
  const roots: readonly unknown[] = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const node = names.builtIn('Node');
  const returnsNodes = Object.values(sdl?.getTypeMap() ?? {})
    .filter(isObjectType)
    .some((type) => ownFieldsOf(type).some((field) => getNamedType(field.type).name === node));
  // A declared type may lack the `id` of Node, which is the only generated interface.
  const lacksNode = ({ name }: GraphQLNamedType) => {
    const declared = declaredType(sdl, name);
    return isObjectType(declared) && !declared.getInterfaces().some((one) => one.name === node);
  };
  const hasOwnField = (type: GraphQLNamedType) =>
    'getFields' in type && Object.values(type.getFields()).some(isCustomField);
  // A gateway may ask only for the entities that the SDL names.
  const keys = entityKeysOf(schema);
  const ofGateways = keys.size > 0 ? ['_service', '_entities'] : [];
  return narrowedSchema(schema, {
    ...asDeclared(schema),
    members: (type, all) => (type.name === '_Entity' ? all.filter(({ name }) => keys.has(name)) : all),
    description: sdl?.description ?? undefined,
    member: (_, member) => member,
    isImplementation: (type) => hasOwnField(type) || (returnsNodes && type.name !== names.builtIn('Document')),
    interfaces: (type, all) => (lacksNode(type) ? all.filter(({ name }) => name !== node) : all),
    fields(type, fields): Fields {
      const entries = Object.entries(fields);
      const declared = declaredType(sdl, type.name);
      if (!roots.includes(type) && !isObjectType(declared))
        return Object.fromEntries(
          entries.filter(([, field]) => getNamedType(field.type).name !== names.builtIn('Document')),
        );
      const listed = isObjectType(declared) ? Object.keys(declared.getFields()) : [];
      const own = entries.filter(
        ([name, field]) => listed.includes(name) || ofGateways.includes(name) || isCustomField(field),
      );
      const rank = (name: string) => (listed.includes(name) ? listed.indexOf(name) : listed.length);
      return Object.fromEntries(own.toSorted(([one], [other]) => rank(one) - rank(other)));
    },
  });
}
