/** Asks before something that is hard to take back. */
import { Button, Group, Modal, Text } from '@mantine/core';
import { type ReactNode, useEffect, useState } from 'react';

export interface Question {
  /** Such as "Remove 12 documents?" */
  readonly title: string;
  readonly message?: ReactNode;
  /** The label of the button that agrees, such as "Remove". */
  readonly action: string;
  /** Colors that button red. True by default. */
  readonly isDangerous?: boolean;
}

type Asked = Question & { answer(isAgreed: boolean): void };

let show: ((asked: Asked) => void) | undefined;

/** @returns whether the user agreed */
export const confirm = (question: Question): Promise<boolean> =>
  new Promise((answer) => (show ? show({ ...question, answer }) : answer(false)));

/** Shows the questions of `confirm`. The app has one. */
export function Confirmations() {
  const [asked, setAsked] = useState<Asked>();
  const [isOpen, setIsOpen] = useState(false);
  useEffect(() => {
    show = (next) => {
      setAsked(next);
      setIsOpen(true);
    };
  }, []);
  const answer = (isAgreed: boolean) => {
    setIsOpen(false);
    asked?.answer(isAgreed);
  };
  return (
    <Modal opened={isOpen} onClose={() => answer(false)} title={asked?.title} zIndex={300} centered>
      <Text component="div" size="sm" style={{ overflowWrap: 'anywhere' }}>
        {asked?.message}
      </Text>
      {/* The attribute keeps Escape from closing a drawer below, too. */}
      <Group justify="flex-end" gap="xs" mt="lg" onKeyDown={({ key }) => key === 'Escape' && answer(false)}>
        <Button variant="default" data-autofocus data-mantine-stop-propagation onClick={() => answer(false)}>
          Cancel
        </Button>
        <Button
          color={asked?.isDangerous === false ? undefined : 'red'}
          data-mantine-stop-propagation
          onClick={() => answer(true)}
        >
          {asked?.action}
        </Button>
      </Group>
    </Modal>
  );
}
