/** The types of `serverResolvers`, which follow from the definitions. */
import type { GraphQLFieldExtensions, GraphQLResolveInfo } from 'graphql';
import type { DocumentOf, Sources } from './document-types.ts';
import type { MutationTools, OperationContext, Reader, ServerTools } from './tool-types.ts';

type WithoutContext<Tool> = Tool extends (context: OperationContext, ...rest: infer Rest) => infer Result
  ? (...rest: Rest) => Result
  : never;

/** The third argument of a server resolver. It also has what Yoga and Envelop plugins add to their context. */
export interface ServerContext<Collections extends Sources> extends OperationContext {
  /** Reads under the caller's rules. Its `find` and `count` are asynchronous. */
  reader(): Reader<Collections>;
  /**
   * Writes in the transaction of the operation, which is committed once all its fields have succeeded.
   * @param work must be synchronous and have no other effects: it runs again at the commit if others wrote meanwhile
   */
  transaction<Result>(work: (tools: MutationTools<Collections>) => Result): Result;
  /** The same operation, without the limits that rules set to its sender. */
  asAdmin(): ServerContext<Collections>;
  readonly live: WithoutContext<ServerTools<Collections>['live']>;
  readonly events: WithoutContext<ServerTools<Collections>['events']>;
  readonly erase: WithoutContext<ServerTools<Collections>['erase']>;
  readonly endSessions: WithoutContext<ServerTools<Collections>['endSessions']>;
  readonly fileUrl: WithoutContext<ServerTools<Collections>['fileUrl']>;
  readonly issueToken: ServerTools<Collections>['issueToken'];
}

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
