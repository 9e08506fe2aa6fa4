import { Modal, Stack } from '@mantine/core';
import { type ReactNode, useEffect, useState } from 'react';

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ReactNode;
}

/** A modal that is open while it is mounted. */
export function Dialog({ title, onClose, children }: DialogProps) {
  useFocusBack();
  return (
    <Modal opened size="lg" title={title} onClose={onClose} style={{ overflowWrap: 'anywhere' }}>
      <Stack gap="sm">{children}</Stack>
    </Modal>
  );
}

/** Mantine gives the focus back when a drawer or a modal closes, but not when it is unmounted. */
export function useFocusBack(): void {
  const [opener] = useState(document.activeElement);
  useEffect(
    () => () => {
      if (opener instanceof HTMLElement) opener.focus({ preventScroll: true });
    },
    [opener],
  );
}
