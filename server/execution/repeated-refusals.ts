/**
 * Decides when a temporary error becomes final, if the app's code has not said that it is temporary. An outbox
 * sends its writes in order, so one write that is refused for ever would hold up all later ones. The server decides,
 * because clients retry every temporary error without end.
 */
import type { GraphQLErrorExtensions } from 'graphql';
import { LRUCache } from 'lru-cache';
import { retryOf } from '../../common/errors.ts';
import { refusalLimits } from '../../common/limits/operations.ts';
import type { OperationRequest } from '../operation/request.ts';

export type RefusalVerdict = { readonly kind: 'final' } | { readonly kind: 'temporary'; readonly waitSeconds?: number };

interface RefusedWrite {
  readonly firstRefusedAt: number;
  attempts: number;
  /** Since this time, no control has been refused. */
  aloneSince: number;
  passedControls: number;
}

type Refused = { readonly extensions?: GraphQLErrorExtensions | undefined };

export const isTemporary = ({ extensions }: Refused): boolean => extensions?.retry !== 'never';

export const isRetryAssumed = ({ extensions }: Refused): boolean => extensions?.retryAssumed === true;

/** Whether a client sends the request again only because the server has assumed that this helps. */
export function isOnlyAssumedTemporary(errors: readonly Refused[]): boolean {
  const temporary = errors.filter(isTemporary);
  return temporary.length > 0 && temporary.every(isRetryAssumed);
}

/** Clients act on some temporary codes whatever `retry` says, so a final error cannot keep such a code. */
export function finalExtensions({ extensions = {} }: Refused): GraphQLErrorExtensions {
  const { retryAssumed: _assumed, retryAfterSeconds: _seconds, http: _http, code, ...others } = extensions;
  return { ...others, code: retryOf(code) === 'never' ? code : 'BAD_USER_INPUT', retry: 'never' };
}

export class RepeatedRefusals {
  readonly #writes = new LRUCache<string, RefusedWrite>({ max: refusalLimits.writes });
  readonly #elapsed: () => number;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(elapsed: () => number) {
    this.#elapsed = elapsed;
  }

  /**
   * Counts one refused attempt of a queued write.
   * @param passesControl tries another mutation of the same sender, which changes nothing
   */
  async judge(request: OperationRequest, passesControl: () => Promise<boolean>): Promise<RefusalVerdict> {
    const key = keyOf(request);
    if (key === undefined) return { kind: 'temporary' };
    const now = this.#elapsed();
    const write = this.#writes.get(key) ?? { firstRefusedAt: now, attempts: 0, aloneSince: now, passedControls: 0 };
    this.#writes.set(key, write);
    write.attempts += 1;
    if (write.attempts <= refusalLimits.attemptsWithoutControl) return { kind: 'temporary' };
    if (!(await passesControl())) {
      write.aloneSince = now;
      write.passedControls = 0;
      return backoffAfter(now - write.firstRefusedAt);
    }
    write.passedControls += 1;
    if (write.passedControls < refusalLimits.passedControls) return { kind: 'temporary' };
    if (now - write.aloneSince < refusalLimits.aloneMilliseconds) return { kind: 'temporary' };
    this.#writes.delete(key);
    return { kind: 'final' };
  }
}

function keyOf({ principal, extensions, idempotencyKey }: OperationRequest): string | undefined {
  const text = extensions?.idempotencyKey ?? idempotencyKey?.text;
  if (typeof text !== 'string' || text.length > refusalLimits.keyCharacters) return undefined;
  return JSON.stringify([principal.subject, text]);
}

/** A limiter that counts refused attempts would never pass a client that keeps trying every few seconds. */
function backoffAfter(refusedMilliseconds: number): RefusalVerdict {
  const { backoffShare, backoffSeconds } = refusalLimits;
  const seconds = Math.floor((backoffShare * refusedMilliseconds) / 1_000);
  if (seconds < backoffSeconds.least) return { kind: 'temporary' };
  return { kind: 'temporary', waitSeconds: Math.min(seconds, backoffSeconds.most) };
}
