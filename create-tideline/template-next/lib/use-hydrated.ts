import { useSyncExternalStore } from 'react';

const noChanges = () => () => {};

/** False at the server, and until the page's scripts have taken over. */
export const useHydrated = (): boolean =>
  useSyncExternalStore(
    noChanges,
    () => true,
    () => false,
  );
