import { Button, Group, Modal, Stack, Textarea, TextInput } from '@mantine/core';
import type { Card } from '../../api/board.ts';
import { type Status, useIssueActions } from '../../api/issues.ts';
import { rankAt } from '../../api/ranks.ts';
import { needsText, submitted } from '../common/form.ts';
import { useAction } from '../common/useAction.ts';
import { useWorkspace } from '../shell/workspace.ts';

interface Props {
  /** The dialog is open while it has a status. */
  readonly status: Status | undefined;
  /** The new issue goes above these. */
  readonly cards: readonly Card[];
  readonly onClose: () => void;
}

export function NewIssueDialog({ status, cards, onClose }: Props) {
  const { id: workspace } = useWorkspace();
  const { create } = useIssueActions();
  const { run, isRunning } = useAction();

  const submit = submitted((field) =>
    run(async () => {
      const [title, description] = [field('title').trim(), field('description')];
      await create({ issue: { workspace, status, rank: rankAt(cards, 0), title, description } });
      onClose();
    }),
  );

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
            <Button type="submit" loading={isRunning}>
              Create issue
            </Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
