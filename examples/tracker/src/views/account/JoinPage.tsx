import { Alert, Button } from '@mantine/core';
import { useWindowEvent } from '@mantine/hooks';
import { useState } from 'react';
import { Link, useLocation } from 'wouter';
import { acceptInvitation } from '../../api/invitations.ts';
import { codeOf } from '../../api/request.ts';
import { useAction } from '../common/useAction.ts';
import { SignOutLink } from './SignOutLink.tsx';
import { Welcome } from './Welcome.tsx';

/** The code follows the `#` of the link, which keeps it out of the logs of servers. */
export function JoinPage() {
  const [, navigate] = useLocation();
  const [error, setError] = useState<Error>();
  const { run, isRunning } = useAction(setError);
  const accept = async () => navigate(`/w/${await acceptInvitation(location.hash.slice(1))}`, { replace: true });
  // Another link in the same tab does not load the page again.
  useWindowEvent('hashchange', () => setError(undefined));
  return (
    <Welcome title="You are invited" hint="The members of the workspace will see your name, but not your email.">
      {error && (
        <Alert color="red">{codeOf(error) === 'NOT_UNIQUE' ? 'You are a member already.' : error.message}</Alert>
      )}
      <Button loading={isRunning} onClick={() => run(accept)}>
        Accept invitation
      </Button>
      <Button component={Link} href="/" variant="default">
        Not now
      </Button>
      <SignOutLink />
    </Welcome>
  );
}
