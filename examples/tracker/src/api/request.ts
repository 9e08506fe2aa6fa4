/** For what must not wait in the browser: signing in, invitations, files and undo. */
import type { TadaDocumentNode } from 'gql.tada';
import { print } from 'graphql';
import { RequestError } from 'tideline/client/early';
import { client, connection } from './client.ts';

export const codeOf = (error: unknown) => (error instanceof RequestError ? error.code : undefined);

const patienceMilliseconds = 15_000;

export class UnreachableError extends Error {
  override readonly message = 'This needs the server, which cannot be reached. Try again when you are online.';
}

/** For an operation that the client passes on to the server. Resolves once the page's queries show what it wrote. */
export async function execute<Result, Variables>(
  operation: TadaDocumentNode<Result, Variables>,
  variables: NoInfer<Variables>,
): Promise<Result> {
  const { data, errors = [] } = await client.execute(operation, variables);
  if (data && errors.length === 0) return data;
  const error = new RequestError(errors);
  throw error.code === 'NOT_SYNCED' ? new UnreachableError() : error;
}

/** Asks the server, even if the client could queue the operation. */
export async function request<Result, Variables extends object>(
  operation: TadaDocumentNode<Result, Variables>,
  variables: NoInfer<Variables>,
  through = connection,
): Promise<Result> {
  if (!navigator.onLine) throw new UnreachableError();
  const signal = AbortSignal.timeout(patienceMilliseconds);
  try {
    return (await through.request<Result>(print(operation), variables, { signal })).data;
  } catch (error) {
    throw signal.aborted ? new UnreachableError() : error;
  }
}
