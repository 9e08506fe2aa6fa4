import type { OperationClient, Result } from '../client/api/types.ts';

/**
 * The app's updater puts a queued mutation's effect into lists that the server answers. If that mutation is refused or
 * cancelled, those lists get no new result, so the adapter must write their last results again.
 * @returns a function that takes a mutation's result, and calls `rewrite` once the server has caught up
 */
export function afterVerdicts(client: OperationClient, rewrite: () => void): (result: Result) => Promise<void> {
  let isWaiting = false;
  return async ({ extensions }) => {
    const isQueued = extensions.source === 'device' && extensions.id !== undefined;
    if (isWaiting || !isQueued) return;
    isWaiting = true;
    await Promise.allSettled([client.synced()]);
    isWaiting = false;
    rewrite();
  };
}
