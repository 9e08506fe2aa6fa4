import { notifications } from '@mantine/notifications';
import { useState } from 'react';

export const notify = ({ message }: Error) => notifications.show({ color: 'red', title: 'That did not work', message });

/** Runs what needs the server. It tells whether that is under way, and shows the error if it fails. */
export function useAction(onError: (error: Error) => void = notify) {
  const [running, setRunning] = useState(0);

  async function run(action: () => Promise<unknown>): Promise<void> {
    setRunning((count) => count + 1);
    try {
      await action();
    } catch (error) {
      onError(error instanceof Error ? error : new Error(String(error)));
    } finally {
      setRunning((count) => count - 1);
    }
  }

  return { run, isRunning: running > 0 };
}
