'use client';
import { type ReactNode, useEffect } from 'react';
import { createClient, indexedDbStorage } from 'tideline/client';
import { type SealedRequest, TidelineProvider } from 'tideline/next';
import { resolvers } from '../resolvers.ts';
import { Header } from './Header.tsx';

/** The browser keeps what your queries read. Queries and mutations run on that copy: at once, live, and offline. */
const makeClient = () =>
  createClient({
    url: '/graphql',
    storage: indexedDbStorage('tasks'),
    resolvers,
  });

/** A user whose session has ended may see only the sign-in. A client that runs there deletes their data. */
export function Cleanup() {
  useEffect(() => {
    const client = makeClient();
    return () => void client.close();
  }, []);
  return null;
}

/** Surrounds the pages of a user who is signed in. */
export function Frame({ request, children }: { readonly request?: SealedRequest; readonly children: ReactNode }) {
  useEffect(() => {
    const workers = navigator.serviceWorker;
    if (process.env.NODE_ENV === 'production') workers?.register(`/sw.js?${process.env.BUILT_AT}`).catch(console.warn);
    else void workers?.getRegistration().then((worker) => worker?.unregister());
  }, []);
  return (
    <TidelineProvider request={request} makeClient={makeClient}>
      <Header />
      <main>{children}</main>
    </TidelineProvider>
  );
}
