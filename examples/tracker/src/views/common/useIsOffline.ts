import { useNetwork } from '@mantine/hooks';
import { useEffect, useState } from 'react';
import { useStatus } from '../../api/client.ts';

const connectingMilliseconds = 2000;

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
  return !useNetwork().online || (hasWaited && (error === undefined || error.code === 'STORAGE_FAILED'));
}
