import { Alert, Button } from '@mantine/core';
import { useWindowEvent } from '@mantine/hooks';
import { useMutation } from '@tanstack/react-query';
import { Link, useLocation } from 'wouter';
import { codeOf } from '../../api/client.ts';
import { useInvitationActions } from '../../api/invitations.ts';
import { SignOutLink } from './SignOutLink.tsx';
import { Welcome } from './Welcome.tsx';

/** The code follows the `#` of the link, which keeps it out of the logs of servers. */
export function JoinPage() {
  const [, navigate] = useLocation();
  const { accept } = useInvitationActions();
  const { mutate, isPending, error, reset } = useMutation({
    mutationFn: () => accept({ code: location.hash.slice(1) }),
    onSuccess: ({ membership }) => navigate(`/w/${membership.workspaceId}`, { replace: true }),
  });
  // Another link in the same tab does not load the page again.
  useWindowEvent('hashchange', reset);
  return (
    <Welcome title="You are invited" hint="The members of the workspace will see your name, but not your email.">
      {error && (
        <Alert color="red">{codeOf(error) === 'NOT_UNIQUE' ? 'You are a member already.' : error.message}</Alert>
      )}
      <Button loading={isPending} onClick={() => mutate()}>
        Accept invitation
      </Button>
      <Button component={Link} href="/" variant="default">
        Not now
      </Button>
      <SignOutLink />
    </Welcome>
  );
}
