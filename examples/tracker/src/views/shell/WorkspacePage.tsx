import { AppShell, Button } from '@mantine/core';
import { Lock } from 'lucide-react';
import { Link, Route, Switch } from 'wouter';
import { isMe, useMembers } from '../../api/members.ts';
import { BoardPage } from '../board/BoardPage.tsx';
import { Empty } from '../common/Empty.tsx';
import { Loaded } from '../common/Loaded.tsx';
import { MembersPage } from '../members/MembersPage.tsx';
import { Header } from './Header.tsx';
import { WorkspaceContext } from './workspace.ts';

export function WorkspacePage({ workspaceId }: { readonly workspaceId: string }) {
  const live = useMembers(workspaceId);
  // The list is live, so the workspace closes at the moment when an owner removes the user.
  const me = live.data?.find(isMe);
  return (
    <AppShell header={{ height: 56 }}>
      <Header workspaceId={workspaceId} />
      <AppShell.Main h="100dvh">
        <Loaded live={live}>
          {(members) =>
            me ? (
              <WorkspaceContext value={{ id: workspaceId, members, me }}>
                <Switch>
                  <Route path="/members" component={MembersPage} />
                  <Route component={BoardPage} />
                </Switch>
              </WorkspaceContext>
            ) : (
              <Empty icon={Lock} title="You are not a member of this workspace" hint="Ask its owner for an invitation.">
                <Button component={Link} href="~/" variant="default">
                  Go to your workspaces
                </Button>
              </Empty>
            )
          }
        </Loaded>
      </AppShell.Main>
    </AppShell>
  );
}
