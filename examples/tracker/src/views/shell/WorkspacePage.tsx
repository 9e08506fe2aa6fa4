import { Button } from '@mantine/core';
import { Lock } from 'lucide-react';
import { useEffect, useMemo } from 'react';
import { Link, Route, Switch } from 'wouter';
import { isMe, useMembers } from '../../api/members.ts';
import { rememberWorkspace } from '../../api/session.ts';
import { BoardPage } from '../board/BoardPage.tsx';
import { Empty } from '../common/Empty.tsx';
import { Loading } from '../common/Loading.tsx';
import { MembersPage } from '../members/MembersPage.tsx';
import { Header } from './Header.tsx';
import { Refusals } from './Refusals.tsx';
import { WorkspaceContext } from './workspace.ts';

export function WorkspacePage({ workspaceId: id }: { readonly workspaceId: string }) {
  const members = useMembers(id);
  // The list is live, so the workspace closes at the moment when an owner removes the user.
  const workspace = useMemo(() => {
    const me = members?.find(isMe);
    return members && me && { id, members, me };
  }, [id, members]);
  useEffect(() => rememberWorkspace(id), [id]);

  const closed = (
    <Empty icon={Lock} title="You are not a member of this workspace" hint="Ask its owner for an invitation.">
      <Button component={Link} href="~/" variant="default">
        Go to your workspaces
      </Button>
    </Empty>
  );
  return (
    <>
      <Header workspaceId={id} />
      <Refusals members={members ?? []} />
      <main>
        {workspace && (
          <WorkspaceContext value={workspace}>
            <Switch>
              <Route path="/members" component={MembersPage} />
              <Route component={BoardPage} />
            </Switch>
          </WorkspaceContext>
        )}
        {!workspace && (members ? closed : <Loading />)}
      </main>
    </>
  );
}
