/** One step of the replication: sends the edits of the app, and stores what the server has, until nothing is left. */
import type { Lane } from '../connection/lane.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { Receiving } from './receiving.ts';
import type { Sending } from './sending.ts';

export interface Step {
  readonly sending: Sending;
  readonly receiving: Receiving;
  readonly lane: Lane;
  /** Milliseconds after which documents that stand aside are tried again. */
  readonly retryTime: number;
  isPaused(): boolean;
  waiting(error: RequestError): void;
}

/** @throws if something is left to do: call it again later */
export async function synchronize({ sending, receiving, lane, retryTime, isPaused, waiting }: Step): Promise<void> {
  let isRetry = true;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const retry = () => {
    [isRetry, timer] = [true, undefined];
    receiving.wake();
  };
  const hasWork = () => isRetry || lane.due(1).length > 0;
  try {
    while (!isPaused()) {
      const wasRetry = isRetry;
      isRetry = false;
      await sending.run(wasRetry);
      const { obstacle } = sending;
      if (obstacle !== undefined && timer === undefined) {
        waiting(obstacle);
        timer = setTimeout(retry, retryTime);
      }
      if (!(await receiving.catchUp(hasWork))) continue;
      if (obstacle === undefined) return;
      // Other edits, and the server's changes, do not wait for a document that stands aside.
      await receiving.until(() => {
        receiving.check();
        return hasWork();
      });
    }
  } finally {
    clearTimeout(timer);
  }
}
