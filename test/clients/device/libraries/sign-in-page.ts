/** An Apollo app that relies on its data once it is neither loading nor failed, as most apps do. */
import { gql, type TypedDocumentNode } from '@apollo/client';
import { ApolloProvider, useQuery } from '@apollo/client/react';
import { createElement } from 'react';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import { actions, client, codeOf, joined, start, type Texts } from './app.ts';
import { operations } from './operations.ts';

const apollo = createApolloClient(client, { devtools: { enabled: false } });
const texts: TypedDocumentNode<{ notes: Texts }> = gql(operations.texts);

function TextsView() {
  const { data, loading, error, refetch } = useQuery(texts);
  actions.refetch = () => refetch();
  if (loading) return 'loading';
  if (error) return codeOf(error);
  if (!data) throw new TypeError('the query has no data');
  return joined(data.notes) || 'no notes';
}

start({ texts: TextsView }, (children) => createElement(ApolloProvider, { client: apollo, ...{ children } }));
