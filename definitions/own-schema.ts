/** The options `typeDefs`, `resolvers`, `serverResolvers` and `directives`, with which an app brings its own schema. */
import type { GraphQLResolveInfo } from 'graphql';

/** A parsed document of SDL. The tag `gql` keeps the text in `loc`. */
export interface TypeDocument {
  readonly kind: string;
  readonly definitions: readonly object[];
  readonly loc?: { readonly source: { readonly body: string; readonly name?: string } } | undefined;
}

export type TypeDefs = string | TypeDocument | readonly TypeDefs[];

/** By the name of a type: the resolvers of its fields, the functions of a scalar, or the values of an enum. */
export type ResolverMap = Readonly<Record<string, object | undefined>>;

export type ServerResolver = (parent: unknown, args: object, context: object, info: GraphQLResolveInfo) => unknown;

/** The app's code, so it may return anything. */
export type DirectiveFunction = (resolve: ServerResolver, args: Readonly<Record<string, unknown>>) => unknown;

export interface OwnSchema {
  readonly typeDefs: readonly (string | TypeDocument)[];
  readonly resolvers: ResolverMap;
  readonly serverResolvers: ResolverMap;
  readonly directives: ReadonlyMap<string, 'ignored' | DirectiveFunction>;
}
