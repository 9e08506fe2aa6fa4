/** The options `typeDefs`, `resolvers` and `serverResolvers`, with which an app brings a schema of its own. */

/** A parsed document of SDL. The tag `gql` keeps the text in `loc`. */
export interface TypeDocument {
  readonly kind: string;
  readonly definitions: readonly object[];
  readonly loc?: { readonly source: { readonly body: string; readonly name?: string } } | undefined;
}

export type TypeDefs = string | TypeDocument | readonly TypeDefs[];

/** By the name of a type: the resolvers of its fields, the functions of a scalar, or the values of an enum. */
export type ResolverMap = Readonly<Record<string, object | undefined>>;

export interface OwnSchema {
  readonly typeDefs: readonly (string | TypeDocument)[];
  readonly resolvers: ResolverMap;
  readonly serverResolvers: ResolverMap;
}
