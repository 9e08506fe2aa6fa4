import { Badge, Group, Loader } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { CloudOff, CloudUpload } from 'lucide-react';
import { useStatus } from '../../api/client.ts';
import { changes } from '../common/plural.ts';
import { useIsOffline } from '../common/useIsOffline.ts';
import classes from './shell.module.css';

const badge = { size: 'lg', tt: 'none', fw: 500, lts: 0 } as const;

/** Says nothing while all is well. */
export function SyncState() {
  const { waiting, loading, error } = useStatus();
  const isOffline = useIsOffline();
  // With a good network, a change or a load is over before anybody could read about it.
  const [isSlow] = useDebouncedValue(waiting > 0, 1000);
  const [isLong] = useDebouncedValue(loading !== undefined, 300);
  const isLoading = loading !== undefined && isLong && !isOffline && error === undefined;
  return (
    <Group role="status" aria-label="Synchronization" gap={6} wrap="nowrap" className={classes.state}>
      {isOffline && (
        <Badge {...badge} variant="light" color="orange" leftSection={<CloudOff size={14} />}>
          Offline
        </Badge>
      )}
      {waiting > 0 && (isSlow || isOffline) && (
        <Badge {...badge} variant="default" leftSection={<CloudUpload size={14} />}>
          {changes(waiting)} waiting
        </Badge>
      )}
      {isLoading && (
        <Badge {...badge} variant="default" leftSection={<Loader size={12} />}>
          Loading
          {/* A screen reader would read out each new number. */}
          <span aria-hidden>
            {loading.loaded > 0 && ` ${loading.loaded.toLocaleString()}`}
            {loading.total ? ` of ${loading.total.toLocaleString()}` : '…'}
          </span>
        </Badge>
      )}
    </Group>
  );
}
