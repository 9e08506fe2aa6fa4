import { ActionIcon, Divider, Group, Stack, Text } from '@mantine/core';
import { Trash2 } from 'lucide-react';
import { useLocation } from 'wouter';
import { type Issue, useIssueActions } from '../../api/issues.ts';
import { Confirm } from '../common/Confirm.tsx';
import { nameOf } from '../common/Person.tsx';
import { Time } from '../common/Time.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import { Comments } from './Comments.tsx';
import { EditableText } from './EditableText.tsx';
import { Files } from './Files.tsx';
import { Properties } from './Properties.tsx';

export function IssueDetails({ issue }: { readonly issue: Issue }) {
  const [, navigate] = useLocation();
  const { me } = useWorkspace();
  const { update, remove } = useIssueActions();
  const id = issue._id;
  return (
    <Stack gap="lg">
      <div>
        <Group wrap="nowrap" align="start">
          <EditableText
            isTitle
            label="Title"
            maxLength={200}
            value={issue.title ?? ''}
            onSave={(title) => update({ id, set: { title } })}
          />
          {(me.role === 'OWNER' || me.userId === issue.authorId) && (
            <Confirm
              question="Delete this issue with its comments and files?"
              answer="Delete"
              action={() => remove({ id }).then(() => navigate('/'))}
            >
              <ActionIcon variant="subtle" color="gray" mt={6} aria-label="Delete issue">
                <Trash2 size={16} />
              </ActionIcon>
            </Confirm>
          )}
        </Group>
        <Text size="xs" c="dimmed">
          Opened by {nameOf(issue.author)} on <Time value={issue.createdAt} /> · Updated{' '}
          <Time value={issue.updatedAt} />
        </Text>
      </div>
      <Properties issue={issue} />
      <EditableText
        label="Description"
        maxLength={10_000}
        value={issue.description ?? ''}
        onSave={(description) => update({ id, set: { description } })}
      />
      <Files issueId={id} />
      <Divider />
      <Comments issueId={id} />
    </Stack>
  );
}
