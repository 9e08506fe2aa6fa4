import { Select, SimpleGrid, Stack, TagsInput } from '@mantine/core';
import { changeLabels, type Issue, targetOf, updateIssue } from '../../api/issues.ts';
import { savesOnBlur } from '../common/leaving.ts';
import { statuses, statusOf } from '../common/statuses.tsx';
import { useWrite } from '../common/useWrite.ts';
import { memberOptions, useWorkspace } from '../shell/workspace.ts';

interface Props {
  readonly issue: Issue;
  /** Those of the whole workspace, as suggestions. */
  readonly labels: readonly string[];
}

export function Properties({ issue, labels }: Props) {
  const workspace = useWorkspace();
  const [update] = useWrite(updateIssue);
  const [change] = useWrite(changeLabels);
  const target = targetOf(issue);
  const own = issue.labels ?? [];

  function setLabels(next: readonly string[]) {
    const added = next.filter((label) => !own.includes(label));
    const gone = own.filter((label) => !next.includes(label));
    if (added.length > 0) void change({ ...target, fields: { labels: added } });
    if (gone.length > 0) void change({ ...target, discard: { labels: gone } });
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
          onChange={(status) => status && update({ ...target, fields: { status } })}
        />
        <Select
          label="Assignee"
          placeholder="Nobody"
          data={memberOptions(workspace.members)}
          clearable
          value={issue.assigneeId}
          onChange={(assignee) => update({ ...target, fields: { assignee } })}
        />
      </SimpleGrid>
      <TagsInput
        label="Labels"
        placeholder="Add a label"
        maxLength={30}
        data={labels}
        value={own}
        onChange={setLabels}
        {...savesOnBlur}
      />
    </Stack>
  );
}
