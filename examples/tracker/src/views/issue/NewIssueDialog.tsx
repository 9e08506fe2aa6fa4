import { Button, Group, Modal, Stack, Textarea, TextInput } from '@mantine/core';
import { createIssue, type Status } from '../../api/issues.ts';
import { type Ranked, rankAt } from '../../api/ranks.ts';
import { needsText, submitted } from '../common/form.ts';
import { useKeptText } from '../common/useKeptText.ts';
import { useWrite } from '../common/useWrite.ts';
import { useWorkspace } from '../shell/workspace.ts';

interface Props {
  /** The dialog is open while it has a status. */
  readonly status: Status | undefined;
  /** The new issue goes above these. */
  readonly top: readonly Ranked[];
  readonly onClose: () => void;
}

export function NewIssueDialog({ status, top, onClose }: Props) {
  const { id: workspace } = useWorkspace();
  const [create, isSaving] = useWrite(createIssue);
  const [title, setTitle] = useKeptText(`title ${workspace}`);
  const [description, setDescription] = useKeptText(`description ${workspace}`);

  function clearAndClose() {
    setTitle('');
    setDescription('');
    onClose();
  }

  const submit = submitted(async () => {
    if (status === undefined || isSaving) return;
    const fields = { workspace, status, rank: rankAt(top, 0), title: title.trim(), description };
    if (await create({ fields })) clearAndClose();
  });

  return (
    <Modal opened={status !== undefined} onClose={onClose} title="New issue" size="lg">
      <form onSubmit={submit}>
        <Stack>
          <TextInput
            label="Title"
            value={title}
            onChange={(event) => setTitle(event.currentTarget.value)}
            maxLength={200}
            autoComplete="off"
            data-autofocus
            {...needsText}
          />
          <Textarea
            label="Description"
            value={description}
            onChange={(event) => setDescription(event.currentTarget.value)}
            maxLength={10_000}
            autosize
            minRows={4}
          />
          <Group justify="end">
            <Button variant="default" onClick={clearAndClose}>
              Cancel
            </Button>
            <Button type="submit">Create issue</Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
