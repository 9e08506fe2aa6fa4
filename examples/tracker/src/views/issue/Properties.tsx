import { Select, SimpleGrid, Stack, TagsInput } from '@mantine/core';
import { type Issue, labelsOf, setLabels, updateIssue } from '../../api/issues.ts';
import { savesOnBlur } from '../common/leaving.ts';
import { statuses, statusOf } from '../common/statuses.tsx';
import { memberOptions, useWorkspace } from '../shell/workspace.ts';

interface Props {
  readonly issue: Issue;
  /** Those of the whole workspace, as suggestions. */
  readonly labels: readonly string[];
}

export function Properties({ issue, labels }: Props) {
  const workspace = useWorkspace();
  const id = issue._id;
  return (
    <Stack gap="sm">
      <SimpleGrid cols={2} spacing="sm">
        <Select
          label="Status"
          data={statuses.map(({ value, label }) => ({ value, label }))}
          leftSection={statusOf(issue.status)?.icon}
          allowDeselect={false}
          value={issue.status}
          onChange={(status) => status && updateIssue(id, { status })}
        />
        <Select
          label="Assignee"
          placeholder="Nobody"
          data={memberOptions(workspace.members)}
          clearable
          value={issue.assignee ?? null}
          onChange={(assignee) => updateIssue(id, { assignee })}
        />
      </SimpleGrid>
      <TagsInput
        label="Labels"
        placeholder="Add a label"
        maxLength={30}
        data={labels}
        value={labelsOf(issue)}
        onChange={(next) => setLabels(id, next)}
        {...savesOnBlur}
      />
    </Stack>
  );
}
