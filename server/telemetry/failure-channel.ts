/**
 * Publishes each 5xx answer and each logged error on a diagnostics channel of Node. The tests subscribe to it, so
 * that they see a failure whatever the host, the logger and the log level are (test/servers/failure-guard.ts).
 */
import { channel } from 'node:diagnostics_channel';
import type { Logger } from '../../common/logger.ts';

export type ServerFailure =
  | {
      readonly kind: 'answer';
      readonly status: number;
      readonly method: string;
      readonly path: string;
      readonly code: string | undefined;
      /** False while the server starts or shuts down, when it refuses requests by design. */
      readonly isServing: boolean;
    }
  | { readonly kind: 'log'; readonly message: string; readonly cause: string | undefined };

export const failureChannelName = 'tideline:failure';

const failures = channel(failureChannelName);

export function publishFailure(failure: ServerFailure): void {
  failures.publish(failure);
}

export function publishLoggedError(fields: object, message: string): void {
  if (!failures.hasSubscribers) return;
  const thrown: unknown = Reflect.get(fields, 'err') ?? Reflect.get(fields, 'error');
  publishFailure({ kind: 'log', message, cause: thrown instanceof Error ? thrown.message : undefined });
}

/** Returns a logger that passes every entry on, and also publishes the errors. */
export function publishingErrors(logger: Logger): Logger {
  return {
    debug: (fields, message) => logger.debug?.(fields, message),
    info: (fields, message) => logger.info(fields, message),
    warn: (fields, message) => logger.warn(fields, message),
    error(fields, message) {
      publishLoggedError(fields, message);
      logger.error(fields, message);
    },
  };
}
