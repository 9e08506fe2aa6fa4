import { notifications } from '@mantine/notifications';
import { useState } from 'react';

/** Runs the writes of a view. It tells whether one is under way, and shows the error if the server refuses one. */
export function useAction() {
  const [running, setRunning] = useState(0);

  async function run(action: () => Promise<unknown>): Promise<void> {
    setRunning((count) => count + 1);
    try {
      await action();
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      notifications.show({ color: 'red', title: 'That did not work', message });
    } finally {
      setRunning((count) => count - 1);
    }
  }

  return { run, isRunning: running > 0 };
}
