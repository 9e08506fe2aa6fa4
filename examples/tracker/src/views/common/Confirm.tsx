import { Button, Group, Popover, Text } from '@mantine/core';
import type { ReactElement } from 'react';
import { useAction } from './useAction.ts';

interface Props {
  readonly question: string;
  readonly answer: string;
  readonly action: () => Promise<unknown>;
  /** The button that asks. */
  readonly children: ReactElement;
}

/** Asks before an action that cannot be undone. */
export function Confirm({ question, answer, action, children }: Props) {
  const { run, isRunning } = useAction();
  return (
    <Popover position="bottom-end" width={260} shadow="md" withArrow trapFocus returnFocus>
      <Popover.Target>{children}</Popover.Target>
      <Popover.Dropdown>
        <Text size="sm">{question}</Text>
        <Group justify="end" mt="sm">
          <Button color="red.9" size="xs" loading={isRunning} onClick={() => run(action)}>
            {answer}
          </Button>
        </Group>
      </Popover.Dropdown>
    </Popover>
  );
}
