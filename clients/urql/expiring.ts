import type { OperationResult } from '@urql/core';

/**
 * V25. With suspense, the hooks of React keep each query's last result, and give it to a new hook without asking an
 * exchange. They keep promises in the same place: a hook suspends on a promise, and then asks again. So a result that
 * is outdated has no data, and acts as a promise.
 * @param renewed resolves once urql can be asked again
 */
export function expiring(
  result: OperationResult,
  isOutdated: () => boolean,
  renewed: () => Promise<void>,
): OperationResult {
  const wait = (resolve: (blank: OperationResult) => void) =>
    renewed().then(() => resolve({ ...result, data: undefined }));
  return new Proxy(result, {
    has: (target, name) => (name === 'then' ? isOutdated() : name in target),
    get(target, name) {
      if (name === 'then' && isOutdated()) return wait;
      return name === 'data' && isOutdated() ? undefined : Reflect.get(target, name);
    },
  });
}
