/** The types of shared resolvers, which follow from the definitions. docs/clients/resolvers.md */
import type { DocumentOf, Sources } from './document-types.ts';
import type { MutationTools, ResolverTools } from './tool-types.ts';

/** The part of GraphQL's `info` that is the same at the server and on a device. */
export interface ResolverInfo {
  readonly fieldName: string;
  readonly parentType: { readonly name: string };
  /** `mutation` only for a field of `Mutation`, or of a namespace of mutations. */
  readonly operation: { readonly operation: 'query' | 'mutation' };
}

/** As a method it also takes a function that declares narrower types. */
type Resolver<Parent, Tools> = {
  resolve(parent: Parent, args: never, tools: Tools, info: ResolverInfo): unknown;
}['resolve'];

interface WithOptions<Parent, Tools> {
  readonly resolve: Resolver<Parent, Tools>;
  readonly extensions?: object;
}

type Fields<Parent, Tools> = Readonly<Record<string, Resolver<Parent, Tools> | WithOptions<Parent, Tools>>>;

/** A custom scalar, such as a `GraphQLScalarType`, in the notation of graphql-js 16 or 17. */
type Scalar =
  | { readonly serialize: (value: never) => unknown; readonly parseValue?: (json: never) => unknown }
  | { readonly coerceOutputValue: (value: never) => unknown; readonly coerceInputValue?: (json: never) => unknown };

/**
 * By type and field: functions that run at the server and on devices. Use it with `satisfies`, and declare the types of
 * arguments, and of parents that are not documents.
 */
export type Resolvers<Collections extends Sources> = {
  readonly [Name in keyof Collections as Collections[Name]['type']]?: Fields<
    DocumentOf<Collections[Name]>,
    ResolverTools<Collections>
  >;
} & {
  readonly Query?: Fields<unknown, ResolverTools<Collections>>;
  readonly Mutation?: Fields<unknown, MutationTools<Collections>>;
  readonly [type: string]: Fields<never, ResolverTools<Collections>> | Scalar | undefined;
};
