/** The connection to Tideline. Data comes through store.ts; `request` is for what only the server can do. */
import type { TadaDocumentNode } from 'gql.tada';
import { print } from 'graphql';
import { useSyncStatus } from 'tideline/react';
import { Connection, RequestError } from 'tideline/tanstack-db';
import { accessToken } from './session.ts';

export const connection = new Connection({ url: '/graphql', accessToken: () => accessToken });

/** Of all collections and descriptions together. */
export const useStatus = () => useSyncStatus(connection);

export const codeOf = (error: unknown) => (error instanceof RequestError ? error.code : undefined);

const patienceMilliseconds = 15_000;

export class UnreachableError extends Error {
  override readonly message = 'This needs the server, which cannot be reached. Try again when you are online.';
}

/** Resolves once the collections show what the operation wrote. Unlike their writes, it does not wait for a network. */
export async function request<Result, Variables extends object>(
  operation: TadaDocumentNode<Result, Variables>,
  variables: NoInfer<Variables>,
  through = connection,
): Promise<Result> {
  if (!navigator.onLine) throw new UnreachableError();
  const patience = new AbortController();
  const { signal } = patience;
  setTimeout(() => patience.abort(), patienceMilliseconds);
  try {
    const { data, token } = await through.request<Result>(print(operation), variables, { signal });
    if (token !== undefined) await through.shown(token, signal);
    return data;
  } catch (error) {
    throw signal.aborted ? new UnreachableError() : error;
  }
}
