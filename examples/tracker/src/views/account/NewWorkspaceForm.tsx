import { Button, TextInput } from '@mantine/core';
import { newId } from 'tideline/client/early';
import { useLocation } from 'wouter';
import { createWorkspace } from '../../api/workspaces.ts';
import { needsText, submitted } from '../common/form.ts';
import { useWrite } from '../common/useWrite.ts';

export function NewWorkspaceForm() {
  const [, navigate] = useLocation();
  const [create, isSaving] = useWrite(createWorkspace);
  const submit = submitted(async (field) => {
    const id = newId();
    const isCreated = await create({ id, fields: { _id: id, name: field('name').trim() } });
    // The start page opens a first workspace as soon as it shows, and the user may have gone on from there.
    if (isCreated && !location.pathname.startsWith(`/w/${id}`)) navigate(`~/w/${id}`);
  });
  return (
    <form onSubmit={submit}>
      <TextInput name="name" label="Workspace name" maxLength={100} data-autofocus {...needsText} />
      <Button type="submit" mt="md" fullWidth loading={isSaving}>
        Create workspace
      </Button>
    </form>
  );
}
