/** V25. What the subscribers of a query get between the former user's last result and the next user's first. */
import { type Client, makeOperation, type Operation, type OperationResult } from '@urql/core';
import { fromValue, lazy, map, mergeMap, onEnd, pipe, type Source } from 'wonka';

/** By the `extensions` of each blank result, which Graphcache passes on as they are: waits until the blank is over. */
const waitsByMark = new WeakMap<object, () => Promise<void>>();

/** The `extensions` for a blank result. @param renewed resolves once urql can be asked again */
export function markBlank(renewed: () => Promise<void>): Record<string, unknown> {
  const mark = {};
  waitsByMark.set(mark, renewed);
  return mark;
}

/** Where the suspending hooks of React put each result, before they take it. */
interface HookCache {
  get(key: number): unknown;
  set(key: number, result: undefined): void;
}

const waitOf = ({ extensions }: OperationResult) => extensions && waitsByMark.get(extensions);

/** The hooks of React take `fetching` from a result, but Graphcache drops that member. */
const asFetching = (result: OperationResult) => (waitOf(result) ? { ...result, fetching: true } : result);

/**
 * urql has no call that makes a mounted hook suspend. But the hook reads a result's `data` in a state updater, which
 * React runs during the render. So for such a hook, and for no other subscriber, that read throws a promise.
 */
function suspending(urql: Client, result: OperationResult): Source<OperationResult> {
  const wait = waitOf(result);
  const cache: HookCache | undefined = Reflect.get(urql, '_react');
  if (wait === undefined || cache === undefined) return fromValue(result);
  const { key } = result.operation;
  let isOver = false;
  let isWithHook = false;
  const over = wait().then(() => {
    isOver = true;
  });
  const blank = {
    ...result,
    get data() {
      isWithHook ||= cache.get(key) === blank;
      if (isWithHook && !isOver) throw over;
      return result.data;
    },
  };
  // A hook that mounts later would take the blank from the cache, and never ask for the answer.
  const evict = () => {
    if (cache.get(key) !== blank) return;
    isWithHook = true;
    cache.set(key, undefined);
  };
  return pipe(fromValue(blank), onEnd(evict));
}

/** Sends a query past the app's cache. `withOwnPolicy` undoes this behind the cache. */
function pastCache(operation: Operation): Operation {
  const { kind, context } = operation;
  if (context.requestPolicy === 'cache-only') return operation;
  return makeOperation(kind, operation, {
    ...context,
    requestPolicy: 'network-only',
    ownPolicy: context.requestPolicy,
  });
}

export function withOwnPolicy(operation: Operation): Operation {
  const { ownPolicy, ...context } = operation.context;
  return ownPolicy ? makeOperation(operation.kind, operation, { ...context, requestPolicy: ownPolicy }) : operation;
}

/**
 * Has hooks load or suspend on a blank result. No exchange of ours runs before the app's cache, so this wraps a method
 * of the client.
 * @param isCacheOutdated whether that cache may answer a query with a former user's data
 */
export function showLoadingBetweenUsers(urql: Client, isCacheOutdated: (key: number) => boolean): void {
  const execute = urql.executeRequestOperation.bind(urql);
  function executeRequestOperation(operation: Operation) {
    if (operation.kind !== 'query') return execute(operation);
    const present = () => execute(isCacheOutdated(operation.key) ? pastCache(operation) : operation);
    // A hook keeps its source, and may subscribe to it again under another user.
    const marked = pipe(lazy(present), map(asFetching));
    const withSuspense = mergeMap((result: OperationResult) => suspending(urql, result));
    // The source also has methods, such as `toPromise`.
    return Object.assign(operation.context.suspense ? withSuspense(marked) : marked, present());
  }
  Object.assign(urql, { executeRequestOperation });
}
