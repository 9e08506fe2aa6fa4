import { Select, SimpleGrid, Stack, TagsInput } from '@mantine/core';
import { type Issue, useIssueActions, useLabels } from '../../api/issues.ts';
import { statuses, statusOf } from '../common/statuses.tsx';
import { useAction } from '../common/useAction.ts';
import { memberOptions, useWorkspace } from '../shell/workspace.ts';

export function Properties({ issue }: { readonly issue: Issue }) {
  const workspace = useWorkspace();
  const { data: knownLabels } = useLabels(workspace.id);
  const { update } = useIssueActions();
  const { run } = useAction();
  const id = issue._id;
  const labels = issue.labels ?? [];

  function setLabels(next: readonly string[]) {
    const add = { labels: next.filter((label) => !labels.includes(label)) };
    const discard = { labels: labels.filter((label) => !next.includes(label)) };
    return run(() => update({ id, add, discard }));
  }

  return (
    <Stack gap="sm">
      <SimpleGrid cols={2} spacing="sm">
        <Select
          label="Status"
          data={statuses.map(({ value, label }) => ({ value, label }))}
          leftSection={statusOf(issue.status)?.icon}
          allowDeselect={false}
          value={issue.status}
          onChange={(status) => run(() => update({ id, set: { status } }))}
        />
        <Select
          label="Assignee"
          placeholder="Nobody"
          data={memberOptions(workspace.members)}
          clearable
          value={issue.assigneeId}
          onChange={(assignee) => run(() => update({ id, set: { assignee } }))}
        />
      </SimpleGrid>
      <TagsInput
        label="Labels"
        placeholder="Add a label"
        maxLength={30}
        data={knownLabels}
        value={labels}
        onChange={setLabels}
      />
    </Stack>
  );
}
