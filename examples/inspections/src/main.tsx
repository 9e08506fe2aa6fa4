import '@fontsource-variable/inter';
import './style.css';
import { ApolloProvider } from '@apollo/client/react';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Route, Switch } from 'wouter';
import { Chat } from './Chat.tsx';
import { apollo } from './client.ts';
import { Job } from './Job.tsx';
import { Jobs } from './Jobs.tsx';
import { SignIn } from './SignIn.tsx';
import { token } from './session.ts';

const root = document.querySelector('#root');
if (root === null) throw new Error('index.html has no element with the id root');

createRoot(root).render(
  <StrictMode>
    <ApolloProvider client={apollo}>
      <Switch>
        {!token && <Route component={SignIn} />}
        <Route path="/jobs/:id">{({ id }) => <Job id={id} />}</Route>
        <Route path="/jobs/:id/chat">{({ id }) => <Chat job={id} />}</Route>
        <Route component={Jobs} />
      </Switch>
    </ApolloProvider>
  </StrictMode>,
);
