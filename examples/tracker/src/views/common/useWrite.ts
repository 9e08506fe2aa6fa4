import { type AnyVariables, type OperationContext, type TypedDocumentNode, useMutation } from 'urql';
import { notify } from './useAction.ts';

/** `useMutation` that shows its error. A write resolves to whether the browser has stored it, and needs no network. */
export function useWrite<Data, Variables extends AnyVariables>(mutation: TypedDocumentNode<Data, Variables>) {
  const [{ fetching }, mutate] = useMutation(mutation);

  async function write(variables: Variables, context?: Partial<OperationContext>): Promise<boolean> {
    const { error } = await mutate(variables, context);
    if (error) notify(error.graphQLErrors[0] ?? error);
    return !error;
  }

  return [write, fetching] as const;
}
