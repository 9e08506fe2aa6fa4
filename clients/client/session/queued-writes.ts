/**
 * Decides which queued mutations an operation at the server must wait for, so that it sees their effects.
 *
 * Known limit: nothing waits for a mutation that only a linked site has, as the link may be down for days. So after a
 * move between sites, a query that the server answers may lack the user's own writes.
 */
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import type { OperationQueue } from '../queue/operation-queue.ts';
import type { DeviceStore } from '../rows/device-store.ts';

/** An upload may take hours, so an operation waits only this long for the mutations behind one. */
const uploadPatienceMilliseconds = 3_000;

/** @returns a test whether the server has all mutations that are queued now */
export function queuedWritesOf(store: DeviceStore, queue: OperationQueue): () => boolean {
  const now = queue.outbox.now();
  const begunAt = performance.now();
  const skipsUploads = () => queue.uploads?.isPaused || performance.now() - begunAt > uploadPatienceMilliseconds;
  const isAwaited = (write: OutboxWrite) => {
    if (write.state === 'accepted' || write.made.last > now) return false;
    return !(skipsUploads() && queue.isAside(write));
  };
  return () => store.findPending(isAwaited) === undefined;
}
