import { Button, Group, Modal, Stack, Textarea, TextInput } from '@mantine/core';
import { createIssue, type Issue, type Status } from '../../api/issues.ts';
import { byRank, rankAt } from '../../api/ranks.ts';
import { needsText, submitted } from '../common/form.ts';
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

  const submit = submitted((field) => {
    if (status === undefined) return;
    const rank = rankAt(issues.toSorted(byRank), 0);
    createIssue({ workspace, status, rank, title: field('title').trim(), description: field('description') });
    onClose();
  });

  return (
    <Modal opened={status !== undefined} onClose={onClose} title="New issue" size="lg">
      <form onSubmit={submit}>
        <Stack>
          <TextInput name="title" label="Title" maxLength={200} autoComplete="off" data-autofocus {...needsText} />
          <Textarea name="description" label="Description" maxLength={10_000} autosize minRows={4} />
          <Group justify="end">
            <Button variant="default" onClick={onClose}>
              Cancel
            </Button>
            <Button type="submit">Create issue</Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
