import { Avatar, Group, Text } from '@mantine/core';
import type { Issue } from '../../api/issues.ts';
import { useViewers } from '../../api/viewers.ts';
import { Face, nameOf } from '../common/Person.tsx';
import { useWorkspace } from '../shell/workspace.ts';

const mostFaces = 4;

/** Who else has the issue open. */
export function Viewers({ issue }: { readonly issue: Issue }) {
  const ids = useViewers(issue);
  const viewers = useWorkspace().members.filter(({ userId }) => userId && ids.includes(userId));
  const [first] = viewers;
  if (first === undefined) return null;
  return (
    <Group gap={8} role="group" aria-label="Viewers" wrap="nowrap">
      <Avatar.Group spacing={6}>
        {viewers.slice(0, mostFaces).map(({ _id, user }) => (
          <Face key={_id} user={user} size={30} />
        ))}
      </Avatar.Group>
      <Text size="xs" c="dimmed" truncate maw={180}>
        {viewers.length === 1 ? `${nameOf(first.user)} is here` : `${viewers.length} others are here`}
      </Text>
    </Group>
  );
}
