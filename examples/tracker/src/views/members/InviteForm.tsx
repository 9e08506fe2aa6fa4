import { Button, CopyButton, Group, TextInput } from '@mantine/core';
import { useState } from 'react';
import { invite } from '../../api/invitations.ts';
import type { Role } from '../../api/members.ts';
import { needsText, submitted } from '../common/form.ts';
import { useAction } from '../common/useAction.ts';
import { useWorkspace } from '../shell/workspace.ts';
import { RoleSelect } from './RoleSelect.tsx';

export function InviteForm() {
  const { me } = useWorkspace();
  const { run, isRunning } = useAction();
  const [role, setRole] = useState<Role>('MEMBER');
  const [link, setLink] = useState<string>();

  const submit = submitted((field, form) =>
    run(async () => {
      const code = await invite({ inviter: me._id, role, note: field('note').trim() });
      setLink(`${location.origin}/join#${code}`);
      form.reset();
    }),
  );

  return (
    <>
      <form onSubmit={submit}>
        <Group gap="xs">
          <TextInput
            name="note"
            aria-label="Who is it for?"
            placeholder="Who is it for?"
            flex="1 1 200px"
            maxLength={100}
            {...needsText}
          />
          <RoleSelect label="Role" value={role} onChange={setRole} />
          <Button type="submit" loading={isRunning}>
            Create link
          </Button>
        </Group>
      </form>
      {link && (
        <Group gap="xs" align="end" wrap="nowrap">
          <TextInput
            label="Invitation link"
            description="Copy it now: it is shown only once."
            variant="filled"
            flex={1}
            readOnly
            value={link}
          />
          <CopyButton value={link}>
            {({ copy, copied }) => (
              <Button variant="light" onClick={copy}>
                {copied ? 'Copied' : 'Copy'}
              </Button>
            )}
          </CopyButton>
        </Group>
      )}
    </>
  );
}
