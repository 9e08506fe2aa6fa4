/** A write as the outbox stores it: plain data, from which any tab can send it. */

import { keyOfGeneration } from '../../common/operation-names.ts';
import type { EditMoment } from '../connection/moments.ts';
import type { GraphQLAnswerError } from '../connection/request-error.ts';
import type { Claims } from '../connection/token-claims.ts';
import type { User } from '../connection/users.ts';

/** When a write was made, in milliseconds. A write that contains several edits has the first and the last time. */
export interface Made {
  readonly first: number;
  readonly last: number;
}

/** As `basedOn`: the user had seen no value of the rows, so the write replaces only those of its own client. */
export const nothingSeen = '';

/** Rows that the user saw last under one token, each as its collection, a space and its id. */
export interface ShownGroup {
  readonly token: string;
  readonly rows: readonly string[];
}

/** W8. What the user of a write had seen. */
export interface Basis {
  /** A token of what the user had seen. Undefined if that is not known: the write then replaces all that is older. */
  readonly basedOn: string | undefined;
  /** The collections that `basedOn` speaks for; by default, all. */
  readonly collections?: readonly string[];
  /** Speaks for the other collections. */
  readonly lastContact?: string;
  /** For these rows, their own token counts before the two others. */
  readonly shown?: readonly ShownGroup[];
  /** Set if the app has passed `basedOn`. A connection at the time of the write then says nothing. */
  readonly isExplicit?: true;
}

/** W8. With these, an edit replaces only what its user had seen. */
export interface Causality extends Basis {
  /** Up to this time of `Outbox.now`, the caller waits for the server's result while the device is connected. */
  readonly awaitedUntil?: number | undefined;
  /** By the device's clock, in milliseconds. */
  readonly writtenAt: number;
  /** W41. A stored write may lack it. */
  readonly moment?: EditMoment | undefined;
  /**
   * The client name. The server lets a write replace all earlier writes with the same name. By default, all writes of a
   * store share one.
   */
  readonly client?: string | undefined;
}

export interface WriteRequest<Body extends object = object> {
  /** Relative to the GraphQL endpoint. */
  readonly path: string;
  /** A member that Tideline's answer has. */
  readonly member: string;
  readonly body: Body;
  /** The HTTP headers that the app has given an operation. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly causality?: Causality | undefined;
  /** Whether it does no harm to apply it twice. It then needs no stamp, and never expires. */
  readonly mayRepeat?: boolean;
}

/**
 * Why a write lets others pass.
 * - `fault`: the server failed at its rows, and wrote nothing.
 * - `unavailable`: the replica cannot take it now. It may have counted.
 * - `unanswered`: it gets no answer, although other requests do. It may have counted.
 * - `overtook`: it was refused, but may need an older write that the server lacks.
 * - `anonymous`: it was denied without a token, but may belong to a user.
 */
export type Deferral = 'fault' | 'unavailable' | 'unanswered' | 'overtook' | 'anonymous';

export interface Lease {
  readonly tab: string;
  readonly until: number;
}

export interface OutboxWrite {
  /** Unique, and the `Idempotency-Key` of its request. */
  readonly key: string;
  /** The key of the operation that this write retries, which is then its `Idempotency-Key`. */
  readonly originalKey?: string | undefined;
  /** The name of the `WriteSource` that made it. */
  readonly source: string;
  /** The name of the collection on the server. */
  readonly collection: string;
  /** The documents that it writes. Writes to the same document never pass each other. */
  readonly ids: readonly string[];
  /** Null until somebody signs in. */
  readonly user: User | null;
  /** For a write without an access token: who was signed in before, and may only have lacked their token. */
  readonly formerUser?: User | undefined;
  /** The first release stored no user. */
  readonly isOwnerUnknown?: boolean;
  readonly made: Made;
  /** @see presentClaims */
  readonly claims?: Claims | undefined;
  /** The endpoint for which it was made. Other pages send it only there, unless they have its source. */
  readonly address?: string | undefined;
  /** Missing in a placeholder, which keeps the turn for edits that its source stores itself. */
  readonly request?: WriteRequest;
  /** For a removal, the tokens of all collections as they were shown. */
  readonly seen?: readonly string[] | undefined;
  /** Whether only its source can send it. */
  readonly needsSource?: boolean;
  /**
   * `sent`: an attempt has begun, and its outcome is not known. A write that the server takes is deleted,
   * but an operation stays `accepted` until the device's rows include it.
   */
  readonly state: 'queued' | 'sent' | 'deferred' | 'refused' | 'accepted';
  /** Keeps other tabs from sending it. Two that do so anyway use the same key. */
  readonly lease?: Lease | undefined;
  /** How many of the write's idempotency keys a fence has used up (W36). */
  readonly generation?: number;
  /** W18. The idempotency stamp from before its first attempt. */
  readonly since?: string | undefined;
  /** V39. The causality token of an accepted operation. */
  readonly acceptedAt?: string | undefined;
  /** V172. Since when the device's site is known to lack this operation, which a linked site has accepted. */
  readonly awaitedSince?: number | undefined;
  /** Whether the operation has been sent to a second site after the first had accepted it. */
  readonly isResent?: boolean;
  /** Of the last time that it was deferred. */
  readonly deferral?: Deferral | undefined;
  readonly errors?: readonly GraphQLAnswerError[] | undefined;
  /** The errors of an operation's last failed attempt, stored so that all tabs can show them. */
  readonly lastErrors?: readonly GraphQLAnswerError[] | undefined;
  /** Set if the app has cancelled the operation after an attempt, so that only its fence is sent. */
  readonly isCancelling?: boolean;
}

/** Whether the server has given its last word on a write. */
export const isJudged = ({ state }: OutboxWrite): boolean => state === 'refused' || state === 'accepted';

/** Whether a request is a GraphQL operation of the device client. */
export const isOperation = (request: WriteRequest | undefined): boolean => request?.path === '';

export const operationRequest = <Body extends object>(body: Body, causality?: Causality): WriteRequest<Body> => ({
  path: '',
  member: 'data',
  body,
  causality,
});

/** Only writes with the same headers can share a batch. */
export const haveSameHeaders = (one: OutboxWrite | undefined, other: OutboxWrite): boolean =>
  JSON.stringify(one?.request?.headers) === JSON.stringify(other.request?.headers);

type WriteKeys = Pick<OutboxWrite, 'key' | 'originalKey' | 'generation'>;

export const idempotencyKeyOf = ({ key, originalKey = key, generation = 0 }: WriteKeys): string =>
  keyOfGeneration(originalKey, generation);

/** A request to the replication endpoint. */
export const pushRequest = <Body extends object>(
  collection: string,
  body: Body,
  causality?: Causality,
): WriteRequest<Body> => ({
  path: `api/v1/replication/${encodeURIComponent(collection)}/push`,
  member: 'conflicts',
  body,
  causality,
});
