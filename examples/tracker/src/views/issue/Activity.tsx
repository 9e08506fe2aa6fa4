import { Button, Group, Stack, Text, Title } from '@mantine/core';
import { useState } from 'react';
import { useActivity, type Version } from '../../api/history.ts';
import { Face, nameOf } from '../common/Person.tsx';
import { Time } from '../common/Time.tsx';
import { useIsOffline } from '../common/useIsOffline.ts';
import { useWorkspace } from '../shell/workspace.ts';
import { changesIn } from './changes.ts';

const pageSize = 20;

/** An edit that took longer to arrive shows both of its times. */
const promptMilliseconds = 3000;

export function Activity({ issueId }: { readonly issueId: string }) {
  const [first, setFirst] = useState(pageSize);
  const { data, error } = useActivity(issueId, first);
  const isOffline = useIsOffline();
  const problem = isOffline
    ? 'The latest activity shows when you are online.'
    : error && 'The activity cannot be loaded.';
  const note = problem ?? (data?.history.nodes.length === 0 && 'No recent activity.');
  return (
    <Stack component="section" aria-label="Activity" gap="sm">
      <Title order={3} fz="sm" fw={600}>
        Activity
      </Title>
      {note && (
        <Text size="sm" c="dimmed">
          {note}
        </Text>
      )}
      <Stack component="ol" gap="sm" m={0} p={0}>
        {data?.history.nodes.map((version) => (
          <Entry key={version.transaction} version={version} />
        ))}
      </Stack>
      {data?.history.pageInfo.hasNextPage && (
        <Button variant="default" size="xs" disabled={isOffline} onClick={() => setFirst(first + pageSize)}>
          Show older activity
        </Button>
      )}
    </Stack>
  );
}

function Entry({ version }: { readonly version: Version }) {
  const { members } = useWorkspace();
  const { subject, time, writtenAt } = version;
  const changes = changesIn(version, members);
  if (changes.length === 0) return null;
  const user = subject === null ? { name: 'An admin' } : members.find(({ userId }) => userId === subject)?.user;
  const isLate = Date.parse(time) - Date.parse(writtenAt) > promptMilliseconds;
  return (
    <Group component="li" align="start" wrap="nowrap" gap="sm">
      <Face user={user} size={32} />
      <Stack gap={0} flex={1}>
        <Text size="sm" style={{ overflowWrap: 'anywhere' }}>
          <Text span inherit fw={600}>
            {nameOf(user)}
          </Text>{' '}
          {changes.join(' and ')}
        </Text>
        <Text size="xs" c="dimmed">
          {isLate && (
            <>
              Made offline <Time value={writtenAt} hasSeconds /> · Arrived{' '}
            </>
          )}
          <Time value={time} hasSeconds={isLate} />
        </Text>
      </Stack>
    </Group>
  );
}
