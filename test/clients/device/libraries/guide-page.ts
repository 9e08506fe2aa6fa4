/** A React app around the hook of docs/clients/windows.md. */
import { ApolloProvider } from '@apollo/client/react';
import { parse } from 'graphql';
import { createElement } from 'react';
import { createRoot } from 'react-dom/client';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import type { OperationClient } from '../../../../clients/client/api/types.ts';
import { container } from '../differential/app.ts';

export interface Messages {
  readonly messages: readonly { readonly text: string }[] | undefined;
  loadMore(): Promise<unknown>;
}

export type Hook = (query: unknown) => Messages;

/** @returns what the hook gave in the last render */
export function start(client: OperationClient, useMessages: Hook, text: string): () => Messages | undefined {
  const query = parse(text);
  let shown: Messages | undefined;
  function Chat() {
    shown = useMessages(query);
    return null;
  }
  const props = { client: createApolloClient(client), children: createElement(Chat) };
  createRoot(container()).render(createElement(ApolloProvider, props));
  return () => shown;
}
