import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** A weak reference holds its target until the task ends, and each finalizer needs a further round. */
export async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');
  for (let round = 0; round < 10; round += 1) {
    await setImmediate();
    collectGarbage();
  }
  return reference.deref() === undefined;
}
