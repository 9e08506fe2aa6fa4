import { Button, Group, Paper, Stack, Text, Title } from '@mantine/core';
import { useInvitationActions, useInvitations } from '../../api/invitations.ts';
import { Loaded } from '../common/Loaded.tsx';
import { Time } from '../common/Time.tsx';
import { useAction } from '../common/useAction.ts';
import { useWorkspace } from '../shell/workspace.ts';
import { InviteForm } from './InviteForm.tsx';
import { roleNames } from './RoleSelect.tsx';

export function Invitations() {
  const live = useInvitations(useWorkspace().id);
  const { revoke } = useInvitationActions();
  const { run } = useAction();
  return (
    <section aria-label="Invitations">
      <Title order={2} size="h4" mt={40}>
        Invitations
      </Title>
      <Text c="dimmed" size="sm" mb="md">
        An invitation is a link. It admits one person, and expires after a week.
      </Text>
      <Paper withBorder p="md">
        <Stack>
          <InviteForm />
          <Loaded live={live}>
            {(invitations) =>
              invitations.map(({ _id: id, note, role, until }) => (
                <Group key={id} wrap="nowrap">
                  <Stack gap={0} flex={1} miw={0}>
                    <Text size="sm" fw={500} truncate>
                      {note}
                    </Text>
                    <Text size="xs" c="dimmed">
                      {role && roleNames[role]} · Expires <Time value={until} />
                    </Text>
                  </Stack>
                  <Button size="xs" variant="default" onClick={() => run(() => revoke({ id }))}>
                    Revoke
                  </Button>
                </Group>
              ))
            }
          </Loaded>
        </Stack>
      </Paper>
    </section>
  );
}
