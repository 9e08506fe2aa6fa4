import { ActionIcon, Badge, Container, Group, Paper, Stack, Text, Title } from '@mantine/core';
import { LogOut, UserMinus } from 'lucide-react';
import { type Member, removeMember, updateMember } from '../../api/members.ts';
import { Confirm } from '../common/Confirm.tsx';
import { Face, nameOf } from '../common/Person.tsx';
import { useWrite } from '../common/useWrite.ts';
import { useWorkspace } from '../shell/workspace.ts';
import { Invitations } from './Invitations.tsx';
import { RoleSelect, roleNames } from './RoleSelect.tsx';

export function MembersPage() {
  const { members, me } = useWorkspace();
  return (
    <Container size="sm" py="xl">
      <Title order={1} size="h3">
        Members
      </Title>
      <Text c="dimmed" size="sm" mb="md">
        Every member works on all issues. Owners also invite and remove people.
      </Text>
      <Paper withBorder p="md">
        <Stack component="ul" m={0} p={0} aria-label="Members">
          {members.map((member) => (
            <MemberRow key={member._id} member={member} />
          ))}
        </Stack>
      </Paper>
      {me.role === 'OWNER' && <Invitations />}
    </Container>
  );
}

/** Online, an owner learns at once if a change of rights is refused, from a notice that outlives this page. */
const judged = { waitFor: 'server', listRefusals: false };

/** It offers only what the rules of `memberships` allow. The server enforces them. */
function MemberRow({ member: { _id: id, user, role } }: { readonly member: Member }) {
  const { me } = useWorkspace();
  const [update] = useWrite(updateMember);
  const [remove] = useWrite(removeMember);
  const name = nameOf(user);
  const mayManage = me.role === 'OWNER' && id !== me._id;
  const mayLeave = me.role === 'MEMBER' && id === me._id;
  return (
    <Group component="li" gap="sm" wrap="nowrap">
      <Face user={user} size={36} />
      <Stack gap={0} flex={1} miw={0}>
        <Text size="sm" fw={500} truncate>
          {name}
        </Text>
        <Text size="xs" c="dimmed" truncate>
          {user?.email}
        </Text>
      </Stack>
      {mayManage ? (
        <RoleSelect
          label={`Role of ${name}`}
          value={role}
          onChange={(next) => update({ id, fields: { role: next } }, judged)}
        />
      ) : (
        <Badge variant="default" tt="none" size="lg" fw={500}>
          {role && roleNames[role]}
        </Badge>
      )}
      {mayManage && (
        <Confirm question={`Remove ${name} from this workspace?`} answer="Remove" action={() => remove({ id }, judged)}>
          <ActionIcon variant="subtle" color="gray" aria-label={`Remove ${name}`}>
            <UserMinus size={16} />
          </ActionIcon>
        </Confirm>
      )}
      {mayLeave && (
        <Confirm question="You need a new invitation to come back." answer="Leave" action={() => remove({ id })}>
          <ActionIcon variant="subtle" color="gray" aria-label="Leave this workspace">
            <LogOut size={16} />
          </ActionIcon>
        </Confirm>
      )}
    </Group>
  );
}
