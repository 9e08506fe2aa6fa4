/** The types of the tools that own code gets outside of a request: in the handler of a sink, and in a schedule. */

import type { Sources } from './document-types.ts';
import type { EraseOptions, MutationTools, Reader } from './tool-types.ts';

/** Each call of `get`, `find`, `count` or `aggregate` reads the present version. */
export interface JobTools<Collections extends Sources> extends Reader<Collections> {
  /** Aborts when the work should end: its time is over, the server stops, or another replica takes over. */
  readonly signal: AbortSignal;
  /**
   * Commits one transaction. It counts once, however often the work is repeated.
   * @param run must only read and write through its argument: it runs again at the commit if others wrote meanwhile
   * @param name tells it from the other transactions of this work; by default, the order of the calls does
   * @returns what `run` returned; undefined if the transaction has counted in an earlier attempt
   */
  transaction<Result>(run: (tools: MutationTools<Collections>) => Result, name?: string): Promise<Result | undefined>;
  /** As in a custom resolver, in a transaction of its own that counts once. */
  erase(collection: keyof Collections, id: string, options?: EraseOptions): Promise<void>;
  endSessions(subject: string): Promise<void>;
}
