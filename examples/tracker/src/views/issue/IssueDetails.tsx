import { ActionIcon, Divider, Group, Stack, Text } from '@mantine/core';
import { Trash2 } from 'lucide-react';
import { lazy, Suspense } from 'react';
import { useLocation } from 'wouter';
import { type Issue, removeIssue, targetOf } from '../../api/issues.ts';
import { Confirm } from '../common/Confirm.tsx';
import { nameOf } from '../common/Person.tsx';
import { Time } from '../common/Time.tsx';
import { useWrite } from '../common/useWrite.ts';
import { useWorkspace } from '../shell/workspace.ts';
import { Activity } from './Activity.tsx';
import { Comments } from './Comments.tsx';
import { Conflicts } from './Conflicts.tsx';
import { offerUndo } from './Deleted.tsx';
import { Files } from './Files.tsx';
import classes from './issue.module.css';
import { Properties } from './Properties.tsx';
import { TitleInput } from './TitleInput.tsx';

// The editor and Yjs are large, and the board does not need them.
const DescriptionEditor = lazy(() => import('./DescriptionEditor.tsx'));

export function IssueDetails({ issue, labels }: { readonly issue: Issue; readonly labels: readonly string[] }) {
  const [, navigate] = useLocation();
  const { id: workspace, me } = useWorkspace();
  const [write] = useWrite(removeIssue);

  async function remove() {
    navigate('/');
    if (await write(targetOf(issue))) offerUndo(workspace, issue);
  }

  return (
    <Stack gap="lg">
      <div>
        <Group wrap="nowrap" align="start">
          <TitleInput issue={issue} />
          {(me.role === 'OWNER' || me.userId === issue.authorId) && (
            <Confirm question="Delete this issue with its comments and files?" answer="Delete" action={remove}>
              <ActionIcon variant="subtle" color="gray" mt={6} aria-label="Delete issue">
                <Trash2 size={16} />
              </ActionIcon>
            </Confirm>
          )}
        </Group>
        <Text size="xs" c="dimmed">
          Opened by {nameOf(issue.author)} on <Time value={issue.createdAt} />
          {issue.updatedAt && ' · Updated '}
          <Time value={issue.updatedAt} />
        </Text>
      </div>
      <Conflicts issue={issue} />
      <Properties issue={issue} labels={labels} />
      <div>
        <Text size="sm" fw={600} mb={4}>
          Description
        </Text>
        <Suspense
          fallback={
            <div className={classes.description} data-loading>
              {issue.description}
            </div>
          }
        >
          <DescriptionEditor issue={issue} />
        </Suspense>
      </div>
      <Files issue={issue} />
      <Divider />
      <Comments issue={issue} />
      <Divider />
      <Activity issueId={issue._id} />
    </Stack>
  );
}
