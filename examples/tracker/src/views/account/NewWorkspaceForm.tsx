import { Button, TextInput } from '@mantine/core';
import { useLocation } from 'wouter';
import { createWorkspace } from '../../api/workspaces.ts';
import { needsText, submitted } from '../common/form.ts';
import { useAction } from '../common/useAction.ts';

export function NewWorkspaceForm() {
  const [, navigate] = useLocation();
  const { run, isRunning } = useAction();
  const submit = submitted((field) => run(async () => navigate(`~/w/${await createWorkspace(field('name').trim())}`)));
  return (
    <form onSubmit={submit}>
      <TextInput name="name" label="Workspace name" maxLength={100} data-autofocus {...needsText} />
      <Button type="submit" mt="md" fullWidth loading={isRunning}>
        Create workspace
      </Button>
    </form>
  );
}
