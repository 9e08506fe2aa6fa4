/**
 * Posts one write until the server commits or refuses it.
 *
 * A refused attempt says nothing about an earlier attempt that is still on its way. So before an idempotency key is
 * given up, a fence uses it for a request that changes nothing (W36). Either the fence is committed, and no attempt can
 * be any more, or an attempt has been committed. A tab that finds its key fenced continues under the next key.
 */

import { fenceDocument } from '../../common/fence-document.ts';
import type { RequestOptions } from '../connection/connection.ts';
import { RequestError } from '../connection/request-error.ts';
import { Attempts, type DeliveryOptions, type KeyState, type Outcome } from './attempts.ts';
import { requireLogged } from './fence.ts';
import { isOperation, type OutboxWrite, operationRequest, pushRequest, type WriteRequest } from './outbox-write.ts';
import {
  isKeyTaken,
  isUntried,
  leaseMilliseconds,
  mayHaveCounted,
  type Verdict,
  verdictOnTakenKey,
} from './transitions.ts';
import type { LateRequest } from './write-source.ts';

/** The removal of a document that never existed makes no command, so no rule or resolver sees it. */
const emptyRow = { newDocumentState: { _id: 'fence', _deleted: true } };

export class Delivery {
  readonly #write: OutboxWrite;
  readonly #late: LateRequest | undefined;
  readonly #options: DeliveryOptions;
  readonly #key: KeyState;

  constructor(write: OutboxWrite, late: LateRequest | undefined, options: DeliveryOptions) {
    this.#write = write;
    this.#late = late;
    this.#options = options;
    this.#key = {
      since: (late ?? write).since,
      generation: write.generation ?? 0,
      isInDoubt: late === undefined || late.since !== undefined,
      aloneUntil: late === undefined && isUntried(write) ? performance.now() + leaseMilliseconds : 0,
    };
  }

  /** @see Turn.post @throws what the functions of the late request throw */
  async run(isJoined?: (verdict: Verdict) => boolean): Promise<Verdict | undefined> {
    const { request, isOwnerUnknown = false, user } = this.#late ?? this.#write;
    if (request === undefined) return undefined;
    const answer = await this.#post(request);
    if (answer instanceof RequestError && isKeyTaken(answer)) {
      const fenced = await this.#fence(verdictOnTakenKey(answer));
      if (fenced !== 'fenced') return fenced;
      this.#key.generation += 1;
      return this.#late ? { kind: 'deferred', deferral: 'fault', error: undefined } : await this.run(isJoined);
    }
    const lacksOwner = isOwnerUnknown && user === null && this.#options.connection.hasUsers;
    const verdict = answer instanceof RequestError ? this.#options.refused(answer, lacksOwner) : answer;
    if (verdict === undefined || mayHaveCounted(verdict) || request.mayRepeat || !this.#key.isInDoubt) return verdict;
    if (verdict.kind !== 'refused' && !this.#late && !isJoined?.(verdict)) return verdict;
    const fenced = await this.#fence(verdict);
    return fenced === 'fenced' ? verdict : fenced;
  }

  /** @param otherwise stands if the server takes no fence from this user */
  async #fence(otherwise: Verdict): Promise<'fenced' | Verdict | undefined> {
    const { request, collection } = this.#write;
    // The refusal of an only attempt needs no log, so it does not hold up the outbox while a replica is cut off.
    const isAlone = performance.now() < this.#key.aloneUntil;
    const answer = await this.#post(
      isOperation(request) ? operationRequest({ query: fenceDocument }) : pushRequest(collection, { rows: [emptyRow] }),
      isAlone ? undefined : requireLogged,
    );
    if (answer instanceof RequestError) {
      const refusal = { kind: 'refused', error: answer } as const;
      if (isKeyTaken(answer)) return verdictOnTakenKey(answer);
      return mayHaveCounted(refusal) ? refusal : otherwise;
    }
    return answer?.kind === 'deferred' ? { ...answer, deferral: 'unanswered' } : answer && 'fenced';
  }

  /** The fence has the write's headers too, because a gateway or a plugin may need them. */
  #post(request: WriteRequest, checkToken?: RequestOptions['checkToken']): Promise<Outcome> {
    const headers = this.#write.request?.headers;
    return new Attempts({ ...request, headers }, this.#write, this.#late, this.#key, this.#options).run(checkToken);
  }
}
