import { Alert, Button, Group, Paper, Stack, Text } from '@mantine/core';
import { Split } from 'lucide-react';
import { conflictsOf } from '../../api/conflicts.ts';
import { type Issue, targetOf, updateIssue } from '../../api/issues.ts';
import { fieldNames, inWords } from '../common/fields.ts';
import { Time } from '../common/Time.tsx';
import { useWrite } from '../common/useWrite.ts';
import { useWorkspace } from '../shell/workspace.ts';

export function Conflicts({ issue }: { readonly issue: Issue }) {
  const { members } = useWorkspace();
  const [update] = useWrite(updateIssue);
  return conflictsOf(issue).map(({ field, variants }) => (
    <Alert key={field} color="orange" icon={<Split size={18} />} title={`${fieldNames[field]}: which one is right?`}>
      <Stack gap="xs">
        <Text size="sm">These edits were made without seeing each other. The latest is shown.</Text>
        {variants.map(({ value, writtenAt }, index) => {
          const words = inWords(field, value, members);
          return (
            <Paper key={String(value)} p="xs" pl="sm">
              <Group wrap="nowrap" justify="space-between">
                <div>
                  <Text size="sm" fw={500} style={{ overflowWrap: 'anywhere' }}>
                    {words}
                  </Text>
                  <Text size="xs" c="dimmed">
                    <Time value={writtenAt} hasSeconds />
                    {index === 0 && ' ·\u00a0Shown'}
                  </Text>
                </div>
                <Button
                  size="xs"
                  variant="default"
                  flex="none"
                  aria-label={`Keep ${words}`}
                  onClick={() => update({ ...targetOf(issue), fields: { [field]: value } })}
                >
                  Keep
                </Button>
              </Group>
            </Paper>
          );
        })}
      </Stack>
    </Alert>
  ));
}
