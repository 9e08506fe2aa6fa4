import { Drawer, Group } from '@mantine/core';
import { FileQuestion } from 'lucide-react';
import { Redirect, useLocation, useRoute } from 'wouter';
import { useStatus } from '../../api/client.ts';
import { keyOf, useIssue } from '../../api/issues.ts';
import { Empty } from '../common/Empty.tsx';
import { Loading } from '../common/Loading.tsx';
import { SyncState } from '../shell/SyncState.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import { IssueDetails } from './IssueDetails.tsx';
import { Viewers } from './Viewers.tsx';

/** Shows the issue that the address names. */
export function IssueDrawer({ labels }: { readonly labels: readonly string[] }) {
  const [, navigate] = useLocation();
  const [isOpen, parameters] = useRoute('/issues/:key');
  const key = parameters?.key ?? '';
  const { issue, isLoading } = useIssue(useWorkspace().id, key);
  return (
    <Drawer.Root opened={isOpen} onClose={() => navigate('/')} position="right" size={640}>
      <Drawer.Overlay />
      <Drawer.Content>
        <Drawer.Header component="div" style={{ gap: 12 }}>
          <Group gap="xs" flex={1}>
            <Drawer.Title mr="auto">{issue?.number ? `Issue #${issue.number}` : 'Issue'}</Drawer.Title>
            {issue && <Viewers issue={issue} />}
            {/* The drawer covers the page's header. */}
            <SyncState />
          </Group>
          <Drawer.CloseButton />
        </Drawer.Header>
        <Drawer.Body>
          {issue && keyOf(issue) !== key && <Redirect to={`/issues/${keyOf(issue)}`} replace />}
          {issue ? (
            <IssueDetails key={issue._id} issue={issue} labels={labels} />
          ) : (
            isOpen && <Missing isLoading={isLoading} />
          )}
        </Drawer.Body>
      </Drawer.Content>
    </Drawer.Root>
  );
}

function Missing({ isLoading }: { readonly isLoading: boolean }) {
  if (useStatus().loading || isLoading) return <Loading />;
  return <Empty icon={FileQuestion} title="There is no such issue" hint="Somebody may have deleted it." />;
}
