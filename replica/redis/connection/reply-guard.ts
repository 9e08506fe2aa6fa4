/**
 * A reply that ioredis does not expect ends the connection. By itself, ioredis throws an uncaught error for some,
 * such as a null that no command waits for, and carries on out of step after others. It has no option for this, so this
 * module wraps the private method through which it handles each reply. Other clients in the process are not affected.
 */
import { createRequire } from 'node:module';
import type { Redis } from 'ioredis';
import { invariant } from '../../../common/invariant.ts';
import { isUnasked, outOfStep } from './problems.ts';

interface DataHandler {
  readonly redis: Redis;
  dispatch(handle: () => void): void;
}

const guarded = new WeakSet<Redis>();
/** Sockets whose further replies would be taken for those of other commands. */
const distrusted = new WeakSet<object>();

const handler: DataHandler = createRequire(import.meta.url)('ioredis/built/DataHandler.js').default.prototype;
const { dispatch } = handler;
invariant(typeof dispatch === 'function', 'ioredis handles replies in DataHandler.dispatch');
handler.dispatch = function (handle) {
  const { redis } = this;
  if (!guarded.has(redis)) return dispatch.call(this, handle);
  try {
    if (!distrusted.has(redis.stream)) handle();
  } catch {
    distrust(redis);
  }
};

export function guardReplies(redis: Redis): Redis {
  guarded.add(redis);
  return redis.on('error', (error) => {
    if (isUnasked(error)) distrust(redis);
  });
}

function distrust({ stream }: Redis): void {
  distrusted.add(stream);
  stream.destroy(new Error(outOfStep));
}
