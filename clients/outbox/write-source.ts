import type { Waiting } from '../connection/endpoint.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import type { OutboxWrite, WriteRequest } from './outbox-write.ts';
import type { Verdict } from './transitions.ts';

/** What an adapter gives the outbox. It puts its writes into a `WriteStore`, and watches them there. */
export interface WriteSource {
  /** The same in all tabs. */
  readonly name: string;
  /** Whether this tab can send for the source now; by default, always. Call `Outbox.wake` when that changes. */
  isReady?(): boolean;
  /**
   * For a source that joins writes, or makes their requests late. By default, the write's own request is posted.
   * @returns undefined if the source has changed its writes instead, or the turn is over
   */
  send?(turn: Turn): Promise<Verdict | undefined>;
  /** @param error why the writes of a user cannot be sent; undefined once they can, or if it is the network */
  waiting(user: User | null, error: RequestError | undefined, attempt: number): void;
  /** Before a refusal is final, queues edits whose placeholders were lost. @returns undefined if none can be */
  findUnqueued?(): Promise<unknown> | undefined;
  /** Whether the app has opened this source instead of a placeholder's own, so that nothing should wait for that. */
  replaces?(placeholder: OutboxWrite): boolean;
  /** Whether later writes may overtake this write for now. Call `Outbox.wake` when that changes. */
  isAside?(write: OutboxWrite): boolean;
  /** Whether the server answers this write at once, so that the request may be repeated after a short silence. */
  isPrompt?(write: OutboxWrite): boolean;
  /** V9. The version that a replica must have before it takes a write of this source. */
  readonly after?: () => string;
  /** All writes of a user that are left are deferred, or wait for those. */
  rested?(): void;
}

export interface Turn {
  readonly write: OutboxWrite;
  /** Ends with the turn. */
  readonly signal: AbortSignal;
  /** The write, and the writes of its source that directly follow it. */
  due(most: number): readonly OutboxWrite[];
  /**
   * Sends until there is a verdict.
   * @param isJoined whether the source will answer a verdict by sending the write's edits under another key
   * @returns undefined if the turn is over, and the outcome not known
   */
  post(late?: LateRequest, isJoined?: (verdict: Verdict) => boolean): Promise<Verdict | undefined>;
}

/** The request for a placeholder. Its source may drop it after a verdict, unless it `mayHaveCounted`. */
export interface LateRequest extends Pick<OutboxWrite, 'key' | 'user' | 'isOwnerUnknown' | 'since'> {
  readonly request: WriteRequest;
  /** Of the source's last write, in case the outbox has no storage. */
  readonly token: string | undefined;
  /** May throw to end the turn. */
  readonly waiting: Waiting;
  /** Stores the write's idempotency stamp (W18). The first attempt waits for that. */
  storeStamp(since: string): Promise<void>;
}
