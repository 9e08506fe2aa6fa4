import { Button, Group, Popover, Text } from '@mantine/core';
import type { ReactElement } from 'react';

interface Props {
  readonly question: string;
  readonly answer: string;
  readonly action: () => void;
  /** The button that asks. */
  readonly children: ReactElement;
}

/** Asks before an action that removes something. */
export function Confirm({ question, answer, action, children }: Props) {
  return (
    <Popover position="bottom-end" width={260} shadow="md" withArrow trapFocus returnFocus>
      <Popover.Target>{children}</Popover.Target>
      <Popover.Dropdown>
        <Text size="sm">{question}</Text>
        <Group justify="end" mt="sm">
          <Button color="red.9" size="xs" onClick={action}>
            {answer}
          </Button>
        </Group>
      </Popover.Dropdown>
    </Popover>
  );
}
