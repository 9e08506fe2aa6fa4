import { Button, Group, Paper, Stack, Text, Title } from '@mantine/core';
import { revokeInvitation, useInvitations } from '../../api/invitations.ts';
import { Time } from '../common/Time.tsx';
import { useAction } from '../common/useAction.ts';
import { useWorkspace } from '../shell/workspace.ts';
import { InviteForm } from './InviteForm.tsx';
import { roleNames } from './RoleSelect.tsx';

export function Invitations() {
  const invitations = useInvitations(useWorkspace().id);
  const { run } = useAction();
  return (
    <section aria-label="Invitations">
      <Title order={2} size="h4" mt={40}>
        Invitations
      </Title>
      <Text c="dimmed" size="sm" mb="md">
        An invitation is a link. It admits one person, and expires after a week. Creating or revoking one needs a
        connection.
      </Text>
      <Paper withBorder p="md">
        <Stack>
          <InviteForm />
          {invitations.map(({ _id: id, note, role, until }) => (
            <Group key={id} wrap="nowrap">
              <Stack gap={0} flex={1} miw={0}>
                <Text size="sm" fw={500} truncate>
                  {note}
                </Text>
                <Text size="xs" c="dimmed">
                  {role && roleNames[role]} · Expires <Time value={until} />
                </Text>
              </Stack>
              <Button size="xs" variant="default" onClick={() => run(() => revokeInvitation(id))}>
                Revoke
              </Button>
            </Group>
          ))}
        </Stack>
      </Paper>
    </section>
  );
}
