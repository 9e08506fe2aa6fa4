/** What users see of a schema that has `typeDefs`, or whose generated API is turned off. */
import { type GraphQLNamedType, type GraphQLSchema, getNamedType, isObjectType, isSchema } from 'graphql';
import type { ApiNames } from '../definitions/api-names.ts';
import type { Builder } from './builder/builder.ts';
import { isCustomField } from './extension.ts';
import { type Fields, type Narrowing, narrowedSchema } from './narrowed-schema.ts';

/** The types and fields of an app's `typeDefs`. */
export interface DeclaredTypes {
  readonly warnings: readonly string[];
  addTo(builder: Builder): void;
  /** Adds what Pothos cannot: the SDL's directives, its `__resolveType` functions, and its type of `_id`. */
  complete(schema: GraphQLSchema): GraphQLSchema;
}

/** The app's `typeDefs` alone, without resolvers. Undefined if it has none. */
export const sdlOf = ({ extensions: { sdl } }: GraphQLSchema): GraphQLSchema | undefined =>
  isSchema(sdl) ? sdl : undefined;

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

/** Keeps each type of `typeDefs`, also if no field leads to it, and gives the root types their declared names. */
export function asDeclared(schema: GraphQLSchema): Pick<Narrowing, 'isKept' | 'nameOf'> {
  const sdl = sdlOf(schema);
  const declaredNames = new Map(Array.from(usualRootNames(sdl), ([declared, usual]) => [usual, declared]));
  return {
    isKept: ({ name }) => sdl?.getType(name) !== undefined,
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
 * only what the app declares. A collection's type that `typeDefs` lacks keeps its stored fields, for `extend`.
 */
export function withoutGenerated(schema: GraphQLSchema, names: ApiNames): GraphQLSchema {
  const sdl = sdlOf(schema);
  const roots: readonly unknown[] = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const isDeclared = ({ name }: GraphQLNamedType) => sdl?.getType(name) !== undefined;
  const hasOwnField = (type: GraphQLNamedType) =>
    'getFields' in type && Object.values(type.getFields()).some(isCustomField);
  return narrowedSchema(schema, {
    ...asDeclared(schema),
    description: sdl?.description ?? undefined,
    member: (_, member) => member,
    isImplementation: hasOwnField,
    // The only generated interface is Node, and a declared type may lack its `id`.
    interfaces: (type, all) => (isDeclared(type) ? all.filter(({ name }) => name !== names.builtIn('Node')) : all),
    fields(type, fields): Fields {
      const entries = Object.entries(fields);
      const declared = sdl?.getType(type.name);
      if (!roots.includes(type) && !isObjectType(declared))
        return Object.fromEntries(
          entries.filter(([, field]) => getNamedType(field.type).name !== names.builtIn('Document')),
        );
      const listed = isObjectType(declared) ? Object.keys(declared.getFields()) : [];
      const own = entries.filter(([name, field]) => listed.includes(name) || isCustomField(field));
      const rank = (name: string) => (listed.includes(name) ? listed.indexOf(name) : listed.length);
      return Object.fromEntries(own.toSorted(([one], [other]) => rank(one) - rank(other)));
    },
  });
}
