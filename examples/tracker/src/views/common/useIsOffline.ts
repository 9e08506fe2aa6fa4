import { useNetwork } from '@mantine/hooks';
import { useEffect, useState } from 'react';
import { useStatus } from '../../api/client.ts';

const connectingMilliseconds = 2000;

/** Any other error gives a better reason for the missing connection. */
const offlineCodes: ReadonlySet<string> = new Set(['NO_ANSWER', 'STORAGE_FAILED']);

/** Whether the server is out of reach. A page that has just begun to connect does not say so yet. */
export function useIsOffline(): boolean {
  const { isConnected, error } = useStatus();
  const [hasWaited, setHasWaited] = useState(false);
  useEffect(() => {
    if (isConnected) return undefined;
    const timer = setTimeout(() => setHasWaited(true), connectingMilliseconds);
    return () => {
      clearTimeout(timer);
      setHasWaited(false);
    };
  }, [isConnected]);
  return !useNetwork().online || (hasWaited && (error === undefined || offlineCodes.has(error.code)));
}
