/** The types of `serverResolvers` and `directives`, which follow from the definitions. */
import type { GraphQLFieldExtensions, GraphQLResolveInfo } from 'graphql';
import type { DocumentOf, Sources } from './document-types.ts';
import type { ServerContext } from './tool-types.ts';

/** As a method it also takes a function that declares narrower types. */
type Resolver<Parent, Context> = {
  resolve(parent: Parent, args: never, context: Context, info: GraphQLResolveInfo): unknown;
}['resolve'];

/** Without `resolve`, the options are for the field's shared resolver. */
interface WithOptions<Parent, Context> {
  readonly resolve?: Resolver<Parent, Context>;
  readonly extensions?: GraphQLFieldExtensions<Parent, Context>;
}

type Fields<Parent, Context> = Readonly<Record<string, Resolver<Parent, Context> | WithOptions<Parent, Context>>>;

interface Subscriber<Context> {
  readonly subscribe: Resolver<unknown, Context>;
  readonly resolve?: Resolver<never, Context>;
}

/** By type and field: functions that only the server runs. Use it with `satisfies`. */
export type ServerResolvers<Collections extends Sources> = {
  readonly [Name in keyof Collections as Collections[Name]['type']]?: Fields<
    DocumentOf<Collections[Name]>,
    ServerContext<Collections>
  >;
} & {
  readonly Query?: Fields<unknown, ServerContext<Collections>>;
  readonly Mutation?: Fields<unknown, ServerContext<Collections>>;
  readonly Subscription?: Readonly<Record<string, Subscriber<ServerContext<Collections>>>>;
  readonly [type: string]: Fields<never, ServerContext<Collections>> | object | undefined;
};

type Arguments = Readonly<Record<string, unknown>>;

type WrappedResolver<Context> = {
  resolve(parent: unknown, args: Arguments, context: Context, info: GraphQLResolveInfo): unknown;
}['resolve'];

/** As a method it also takes a function that declares the types of the directive's arguments. */
type DirectiveFunction<Context> = {
  wrap(resolve: WrappedResolver<Context>, args: Arguments): WrappedResolver<Context>;
}['wrap'];

/** By the name of a directive: what becomes of it. Use it with `satisfies`. */
export type Directives<Collections extends Sources> = Readonly<
  Record<string, 'ignored' | DirectiveFunction<ServerContext<Collections>>>
>;
