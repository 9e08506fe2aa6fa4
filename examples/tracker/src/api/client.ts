/** The connection to Tideline, and the two hooks on which all others in this folder are built. */
import { keepPreviousData, QueryClient, useMutation, useQuery } from '@tanstack/react-query';
import { connect, liveQueryOptions, RequestError, type TypedDocument, writeOptions } from 'tideline/react-query';
import { accessToken, endSession } from './session.ts';

export const queryClient = new QueryClient();
export const connection = connect(queryClient, { url: '/graphql', accessToken: () => accessToken });

export const codeOf = (error: unknown) => (error instanceof RequestError ? error.code : undefined);

// The token has expired, or was revoked.
queryClient.getQueryCache().subscribe(({ query }) => {
  if (codeOf(query.state.error) === 'UNAUTHENTICATED') endSession();
});

/** Data that follows every change on the server. */
export interface Live<Data> {
  /** Undefined while it loads. */
  readonly data: Data | undefined;
  readonly error: Error | null;
}

/** Runs a subscription. When its variables change, the former result stays until the new one arrives. */
export function useLive<Result extends object, Variables extends object, Data>(
  subscription: TypedDocument<Result, Variables>,
  variables: NoInfer<Variables>,
  select: (result: Result) => Data,
): Live<Data> {
  const options = liveQueryOptions<Result, Variables>(subscription, variables);
  const { data, error } = useQuery({ ...options, placeholderData: keepPreviousData });
  return { data: data && select(data), error };
}

/** Returns a function that sends a mutation. Its promise resolves once the live queries show the write. */
export function useWrite<Result, Variables extends object>(mutation: TypedDocument<Result, Variables>) {
  return useMutation(writeOptions(mutation)).mutateAsync;
}
