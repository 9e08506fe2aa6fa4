import { Button, Group, Text } from '@mantine/core';
import { notifications } from '@mantine/notifications';
import { useEffect } from 'react';
import { restoreIssue } from '../../api/history.ts';
import { type Issue, useIssue } from '../../api/issues.ts';
import { useAction } from '../common/useAction.ts';
import { useIsOffline } from '../common/useIsOffline.ts';

/** Only time in which the user can undo counts. */
const offerMilliseconds = 30_000;

export const offerUndo = (workspace: string, { _id: id, title }: Issue) =>
  notifications.show({
    id,
    title,
    message: <Deleted workspace={workspace} id={id} />,
    autoClose: false,
    position: 'bottom-left',
    withBorder: true,
  });

function Deleted({ workspace, id }: { readonly workspace: string; readonly id: string }) {
  const isOffline = useIsOffline();
  const { run, isRunning } = useAction();
  // The issue also returns if the server refuses the deletion.
  const isBack = useIssue(workspace, id).issue !== undefined;
  useEffect(() => {
    if (!isBack && (isOffline || isRunning)) return undefined;
    const timer = setTimeout(() => notifications.hide(id), isBack ? 0 : offerMilliseconds);
    return () => clearTimeout(timer);
  }, [id, isBack, isOffline, isRunning]);
  return (
    <Group justify="space-between" wrap="nowrap">
      <Text size="sm" c="dimmed">
        Deleted.{isOffline && ' You can undo this when you are online.'}
      </Text>
      <Button
        size="xs"
        flex="none"
        disabled={isOffline}
        loading={isRunning}
        onClick={() => run(() => restoreIssue(id))}
      >
        Undo
      </Button>
    </Group>
  );
}
