import { ApolloProvider } from '@apollo/client/react';
import { createRoot } from 'react-dom/client';
import { createApolloClient } from 'tideline/apollo';
import { App } from './App.tsx';
import { client } from './client.ts';

const root = document.querySelector('#root');
if (root === null) throw new Error('index.html has no element with the id root');
createRoot(root).render(
  <ApolloProvider client={createApolloClient(client)}>
    <App />
  </ApolloProvider>,
);
