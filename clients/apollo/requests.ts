/** Apollo's queries as requests of the live queries. */
import type { ApolloClient, DefaultContext, DocumentNode, OperationVariables } from '@apollo/client';
import type { LiveQuery } from '../libraries/live-query.ts';
import { keyOf, type Request } from '../libraries/page.ts';
import { reusable, textOf } from './links.ts';

export interface ApolloRequest extends Request {
  /** With the directives and fields that only Apollo knows. */
  readonly query: DocumentNode;
  /** The `updateQuery` of `fetchMore`. */
  merge?(previous: unknown, page: { fetchMoreResult: unknown; variables: OperationVariables }): unknown;
}

export type ApolloQuery = LiveQuery<ApolloRequest>;

export interface Selection {
  readonly query: DocumentNode;
  readonly variables?: OperationVariables | undefined;
}

export const queryKey = ({ query, variables = {} }: Selection): string => keyOf({ text: textOf(query), variables });

/** What the adapter tells its first link about an operation, in the context as `tideline`. */
export interface Hints {
  /** Takes the request, and the operation ends there. */
  readonly probe?: (request: Request) => void;
  /** The device may answer without asking the server. */
  readonly isLenient?: boolean;
  readonly isPage?: boolean;
  readonly errorPolicy?: string | undefined;
}

export const withHints = (context: DefaultContext | undefined, tideline: Hints): DefaultContext => ({
  ...context,
  tideline,
});

/**
 * Learns what Apollo sends for a query: the document without local fields, and the variables as JSON. Only a link
 * gets those. `take` is not called for a query that sends nothing, and synchronously unless the query has `@export`.
 */
export async function probe(
  apollo: ApolloClient,
  { query, variables, context }: Selection & { readonly context?: DefaultContext | undefined },
  take: (request: ApolloRequest) => void,
): Promise<void> {
  const whole = apollo.documentTransform.transformDocument(query);
  const hinted = withHints(reusable(context), { probe: (request) => take({ ...request, query: whole }) });
  const options = { query, variables, context: { ...hinted, queryDeduplication: false } };
  await Promise.allSettled([apollo.query({ ...options, fetchPolicy: 'no-cache' })]);
}
