'use client';
import { useSuspenseQuery } from '@apollo/client/react';
import { usePathname } from 'next/navigation';
import { Suspense, useEffect, useState } from 'react';
import { useTideline } from 'tideline/next';
import { Frame } from '../../components/Frame.tsx';
import { Home } from '../../components/Home.tsx';
import { Team } from '../../components/Team.tsx';
import { useIsSignedOut } from '../../lib/auth-client.ts';
import { viewerQuery } from '../../lib/operations.ts';
import { useHydrated } from '../../lib/use-hydrated.ts';

/** Offline, public/sw.js answers with this page. Its HTML has no data: the device fills it for the present user. */
export default function Page() {
  return (
    <Frame>
      <Content />
    </Frame>
  );
}

function Content() {
  const client = useTideline();
  const isHydrated = useHydrated();
  const [isCleared, setCleared] = useState(false);
  // A sign-out closes the client, so the screen's queries would fail.
  useEffect(() => client.onClear(() => setCleared(true)), [client]);
  return <Suspense>{isHydrated && !isCleared && <Screen />}</Suspense>;
}

function Screen() {
  const [, section, id] = usePathname().split('/');
  const user = useSuspenseQuery(viewerQuery, { errorPolicy: 'all' }).data?.viewer?.subject;
  const isSignedOut = useIsSignedOut();
  useEffect(() => {
    // The server may only have been slow.
    if (isSignedOut) location.replace('/sign-in');
  }, [isSignedOut]);
  if (!user) return <a href="/sign-in">Sign in when you are online</a>;
  return section === 'teams' && id ? <Team key={user} id={id} /> : <Home key={user} user={user} />;
}
