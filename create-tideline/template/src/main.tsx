import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { connect } from 'tideline/react-query';
import { App } from './App.tsx';
import { accessToken } from './session.ts';

const queries = new QueryClient();
const connection = connect(queries, { url: '/graphql', accessToken });

const root = document.querySelector('#root');
if (root === null) throw new Error('index.html has no element with the id root');
createRoot(root).render(
  <QueryClientProvider client={queries}>
    <App connection={connection} />
  </QueryClientProvider>,
);
