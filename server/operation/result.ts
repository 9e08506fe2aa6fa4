/** Results of operations, with their extensions. */
import type { ExecutionResult } from 'graphql';
import type { Decision } from '../../access/decisions.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Explanation } from '../../resolvers/profile.ts';
import type { Warnings } from '../../resolvers/warnings.ts';
import { isTokenAsked } from './causality.ts';
import type { OperationRequest } from './request.ts';

/** What a client can compare with events and other answers. */
export interface Causality {
  readonly token: string;
  /** The name of the transaction that wrote, `origin:number`. Live events name it when they first show it. */
  readonly write?: string | undefined;
  /** Its id for `undo`, in a site that keeps history. */
  readonly transaction?: string;
}

export type ResultExtensions = {
  /** Left out for clients that opt out. */
  readonly causality?: Causality;
  /** Only if the mutation was carried out before. */
  readonly idempotency?: { readonly replayed: true };
  /** Only if the resolver of a queued mutation has not done what its user expects (V140). */
  readonly skipped?: true;
  /** Names in the operation that do not exist, and scans of large collections. */
  readonly warnings?: readonly string[];
  readonly explain?: readonly Explanation[];
  /** Only if nothing was to be stored. */
  readonly dryRun?: true;
  /** Only for `viewAs`. */
  readonly access?: readonly Decision[];
};

/** The result as the client receives it. */
export type Result = ExecutionResult<Record<string, unknown>, ResultExtensions>;

/** L81. Finds secrets in the JSON of a result. */
export interface SecretFinder {
  /** Whether a response also stays plain if a proxy may read it with `fetch`. */
  readonly sparesFetchProxies: boolean;
  areIn(json: string): boolean;
  areInPieces(pieces: Iterable<string>): Steps<boolean>;
}

export interface Answer {
  readonly result: Result;
  /**
   * The token of the version that the result shows, also if the client opted out; undefined if there is none.
   */
  readonly token: string | undefined;
  /** True if a mutation was committed: the response must then not be replaced by an error. */
  readonly hasWritten?: boolean;
  /** Undefined if the result must not be compressed. */
  readonly compressUnless?: SecretFinder | undefined;
}

/** @param token undefined if it is not to be sent */
export const shows = (
  token: string | undefined,
  shown: Result,
  warnings: Pick<Warnings, 'messages'> | undefined,
): Result => wrote(token === undefined ? undefined : { token }, shown, warnings);

/** @param isReplayed whether the mutation was carried out before */
export function wrote(
  causality: Causality | undefined,
  shown: Result,
  warnings: Pick<Warnings, 'messages'> | undefined,
  isReplayed = false,
): Result {
  const messages = warnings?.messages ?? [];
  if (causality === undefined && messages.length === 0) return extended(shown, undefined);
  if (!isReplayed && messages.length === 0) return extended(shown, { causality });
  return extended(shown, {
    ...(causality && { causality }),
    ...(isReplayed && { idempotency: { replayed: true } }),
    ...(messages.length > 0 && { warnings: messages }),
  });
}

export const asSkipped = (shown: Result): Result => extended(shown, { ...shown.extensions, skipped: true });

/** @param shown contains its token, which is removed if the client opted out */
export function answerTo(
  request: OperationRequest,
  shown: Result,
  isMutation: boolean,
  compressUnless?: SecretFinder,
): Answer {
  const causality = shown.extensions?.causality;
  const isComplete = causality === undefined || isTokenAsked(request);
  return {
    result: isComplete ? shown : withoutCausality(shown),
    token: causality?.token,
    hasWritten: isMutation && causality !== undefined,
    compressUnless,
  };
}

function withoutCausality(shown: Result): Result {
  const { causality: _, ...others } = shown.extensions ?? {};
  return extended(shown, Object.keys(others).length > 0 ? others : undefined);
}

/** The code of the first error. */
export function codeOf({ errors }: Result): string | undefined {
  const [error] = errors ?? [];
  return error === undefined ? undefined : String(error.extensions.code);
}

/** Copies member by member, as a spread of graphql-js's objects is slow. */
function extended({ data, errors }: Result, extensions: ResultExtensions | undefined): Result {
  if (extensions === undefined) {
    if (errors === undefined) return { data };
    return data === undefined ? { errors } : { errors, data };
  }
  if (errors === undefined) return { data, extensions };
  return data === undefined ? { errors, extensions } : { errors, data, extensions };
}
