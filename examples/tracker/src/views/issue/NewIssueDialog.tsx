import { Button, Group, Modal, Stack, Textarea, TextInput } from '@mantine/core';
import { createIssue, type Issue, type Status } from '../../api/issues.ts';
import { byRank, rankAt } from '../../api/ranks.ts';
import { needsText, submitted } from '../common/form.ts';
import { useDraft } from '../common/useDraft.ts';
import { useWorkspace } from '../shell/workspace.ts';

interface Props {
  /** The dialog is open while it has a status. */
  readonly status: Status | undefined;
  /** The new issue goes above these. */
  readonly issues: readonly Issue[];
  readonly onClose: () => void;
}

export function NewIssueDialog({ status, issues, onClose }: Props) {
  const { id: workspace } = useWorkspace();
  const [title, setTitle] = useDraft(`title ${workspace}`);
  const [description, setDescription] = useDraft(`description ${workspace}`);

  function clearAndClose() {
    setTitle('');
    setDescription('');
    onClose();
  }

  const submit = submitted(() => {
    if (status === undefined) return;
    const rank = rankAt([...issues].sort(byRank), 0);
    createIssue({ workspace, status, rank, title: title.trim(), description });
    clearAndClose();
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
