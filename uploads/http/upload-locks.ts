/**
 * Lets one request of this replica at a time use an upload. One that comes while another holds the upload asks that one
 * to stop: its client has probably lost the connection, and tries again.
 */
import { once } from 'node:events';
import { ERRORS, type Lock, type Locker, type RequestRelease } from './tus.ts';

interface HeldLock {
  readonly stop: RequestRelease;
  readonly ended: Promise<void>;
  end(): void;
}

export class UploadLocks implements Locker {
  readonly #heldById = new Map<string, HeldLock>();

  newLock(id: string): Lock {
    return {
      lock: async (signal, stop) => {
        for (let held = this.#heldById.get(id); held !== undefined; held = this.#heldById.get(id)) {
          await held.stop();
          if (!signal.aborted) await Promise.race([held.ended, once(signal, 'abort')]);
          if (signal.aborted) throw ERRORS.ABORTED;
        }
        this.#heldById.set(id, heldBy(stop));
      },
      unlock: async () => {
        const held = this.#heldById.get(id);
        this.#heldById.delete(id);
        held?.end();
      },
    };
  }
}

function heldBy(stop: RequestRelease): HeldLock {
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  return { stop, ended, end };
}
