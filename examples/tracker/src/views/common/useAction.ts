import { notifications } from '@mantine/notifications';
import { useState } from 'react';

const patienceMilliseconds = 3000;

/** Runs the writes of a view. It tells whether one is under way, and shows the error if the server refuses one. */
export function useAction() {
  const [running, setRunning] = useState(0);

  async function run(action: () => Promise<unknown>): Promise<void> {
    setRunning((count) => count + 1);
    // The connection retries a write until the server takes it, which can last as long as an outage.
    let notice: string | undefined;
    const timer = setTimeout(() => {
      const message = 'Keep this page open until your change is saved.';
      notice = notifications.show({ title: 'Waiting for the server', message, loading: true, autoClose: false });
    }, patienceMilliseconds);
    try {
      await action();
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      notifications.show({ color: 'red', title: 'That did not work', message });
    } finally {
      clearTimeout(timer);
      if (notice !== undefined) notifications.hide(notice);
      setRunning((count) => count - 1);
    }
  }

  return { run, isRunning: running > 0 };
}
