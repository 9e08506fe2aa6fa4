/**
 * Shows in the status that a user who is no longer signed in has unsent mutations, so that the app can ask them to sign
 * in again. It shows only their number: somebody else may be at the screen, so `status.unsent` lists none of them.
 */
import { ignore } from '../../../common/ignore.ts';
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import type { Status } from '../../connection/status.ts';
import type { User } from '../../connection/users.ts';
import { isJudged } from '../../outbox/outbox-write.ts';
import { storedWritesOf } from '../../outbox/stored-writes.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { partOf } from '../storage/user-storage.ts';

const problem = 'the user who was signed in last has unsent mutations on this device: sign in again to send them';

/** @param status a part that nothing else sets */
export async function reportUnsentOf(
  user: User,
  storage: DeviceStorage,
  status: Status,
  signal: AbortSignal,
): Promise<void> {
  const error = new RequestError(finalErrors('UNAUTHENTICATED', problem));
  const count = async () => {
    const writes = await storedWritesOf(partOf(storage, user)).catch(ignore);
    const waiting = writes?.filter((write) => !isJudged(write)).length;
    if (waiting !== undefined) status.set({ waiting, error: waiting > 0 ? error : undefined });
    // Another tab may still have the user's token, and send them.
    if (waiting !== 0) recount.schedule();
  };
  const recount = new Retry(count, { firstMilliseconds: 2_000, longestMilliseconds: 60_000, signal });
  await count();
}
