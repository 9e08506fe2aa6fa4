/** Sends a mutation that is not in the outbox: the device cannot run it, or cannot store it. */
import { fenceDocument } from '../../../common/fence-document.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import type { RequestOptions } from '../../connection/connection.ts';
import { pause } from '../../connection/pause.ts';
import { newKey } from '../../connection/random.ts';
import { RequestError } from '../../connection/request-error.ts';
import type { Trial } from '../../device/engine-types.ts';
import { requireLogged } from '../../outbox/fence.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { idempotencyKeyOf, isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { bodyOf } from '../../outbox/request-body.ts';
import { isKeyTaken } from '../../outbox/transitions.ts';
import { StorageError } from '../../storage/storage.ts';
import { resultFrom, tokenIn } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { askServer, isOnline, whileOnline } from '../link/server-operations.ts';
import { type OperationQueue, queueNameOf } from '../queue/operation-queue.ts';
import { neverSynced, withSchemaHint } from '../rows/shown-state.ts';
import { type Call, keysOf } from './draft.ts';
import type { MutationSession } from './host.ts';
import { unknownOutcome } from './transitions.ts';

/** How long a mutation from memory, or a fence, is repeated after an attempt that may have arrived. */
const repeatMilliseconds = 8_000;

const lostAnswer = unknownOutcome(
  'this mutation is not queued, and the server has not answered it, so it may have been committed',
);

export const unstorable = (cause: unknown, remedy: string): StorageError =>
  new StorageError(cause ?? 'its storage is not ready', `The mutation was not sent: ${remedy}`);

/** A mutation's place among the writes of the outbox. */
export class Place {
  /** Whether the server has all mutations that were queued before this one. */
  readonly #hasEarlier: () => boolean;
  readonly #link: OnlineLink;
  readonly #outbox: Outbox;
  readonly #time: number;
  #release: (() => void) | undefined;

  constructor(link: OnlineLink) {
    this.#link = link;
    this.#outbox = Outbox.of(link.connection);
    this.#hasEarlier = link.earlierWrites();
    this.#time = this.#outbox.now();
  }

  /** Keeps the outbox from sending later writes, until `leave`. */
  hold(): void {
    this.#release ??= this.#outbox.hold(this.#time);
  }

  leave(): void {
    this.#release?.();
  }

  /** Sends after the earlier writes. Later requests carry the token of the answer, so that any replica includes it. */
  async send(request: () => Promise<Result>): Promise<Result> {
    await whileOnline(this.#link, this.#hasEarlier);
    const result = await request();
    // An earlier write that is still on its way may get a newer token, which this one must not replace.
    if (this.#hasEarlier()) this.#outbox.accepted({ source: queueNameOf(this.#link.user) }, tokenIn(result));
    return result;
  }
}

/**
 * The body of an ordinary online mutation. It replaces whatever the server has, unless the app has passed `basedOn`.
 * @param client the server lets a write replace all earlier ones under this name, even unseen ones
 */
export function plainBodyOf(call: Call, session: MutationSession | undefined, client: string): Call['request']['body'] {
  const { request, basedOn, seed, replaced } = call;
  const { body } = request;
  if (basedOn === undefined && replaced === undefined) return body;
  const anyRow: Trial = { kind: 'direct', result: {}, isOpenEnded: true };
  const basisOf = (token: string) => session?.seen.byMutation(request, anyRow, token).basis ?? { basedOn: token };
  const causality = basedOn === undefined ? undefined : { ...basisOf(basedOn), client };
  const extensions = { ...body.extensions, causality, device: { seed } };
  return { ...body, extensions };
}

/**
 * The body of a write that the storage did not take. Under the store's name it replaces the device's earlier writes, as
 * it should. But an earlier one that has yet to arrive would in turn replace it, and a stuck storage cannot tell which
 * have arrived. It then goes as an ordinary write, which replaces those that have, and is concurrent with the others.
 */
export function unstoredBodyOf(write: OutboxWrite, queue: OperationQueue, otherName: string): object {
  const { outbox, store } = queue;
  const isUnsent = (other: OutboxWrite) => !isJudged(other) && other.made.last < write.made.last;
  if (write.request === undefined || ![...store.writes.values()].some(isUnsent)) return queue.bodyOf(write);
  if (!write.request.causality?.isExplicit) return write.request.body;
  const writer = { client: otherName, after: queue.after(), ...outbox.whileConnected(write) };
  return bodyOf(write.request, outbox.clock, writer);
}

/** For a mutation that the device cannot run. @param trial says why, unless the device has no schema yet */
export async function sendDirect(link: OnlineLink, body: object, call: Call, trial?: Trial): Promise<Result> {
  const wasConnected = link.connection.status.get().isConnected;
  const sentAt = performance.now();
  const attempts = new Attempts(link, body, call, newKey());
  const result = await attempts.ask();
  if (result !== undefined) return await attempts.confirm(result);
  const { errors = [] } = withSchemaHint(trial?.result ?? neverSynced.offline);
  // Offline, a request fails at once. One that has hung may have arrived, even if the device seemed offline.
  const hasHung = performance.now() - sentAt > lineLimits.quietMilliseconds;
  const doubt = wasConnected || hasHung ? '. The connection was lost on the way, so the mutation may have counted' : '';
  return resultFrom('device', { errors: errors.map((error) => ({ ...error, message: error.message + doubt })) });
}

/**
 * For a mutation that the device cannot store. All attempts share one idempotency key.
 * @param cause why the storage is unusable @throws {StorageError} the device is offline, and nothing was sent
 */
export async function sendFromMemory(link: OnlineLink, body: object, call: Call, cause: unknown): Promise<Result> {
  // The status notices a lost network only later. Without the probe, a user who has just gone offline would be told
  // that the outcome is unknown, and could not safely try again.
  const isReachable = await isOnline(link);
  if (!isReachable || link.signal.aborted) throw unstorable(cause, 'go online, and make it again');
  const attempts = new Attempts(link, body, call, idempotencyKeyOf(keysOf(call)));
  const result = await attempts.untilAnswered();
  return result ? await attempts.confirm(result) : lostAnswer;
}

const isUnknown = ({ errors }: Result): boolean => errors?.[0]?.extensions?.code === 'OUTCOME_UNKNOWN';

/** A committed mutation may have errors too, but its result has a token. */
const isRefusal = (result: Result): boolean =>
  result.errors !== undefined && tokenIn(result) === undefined && !isUnknown(result);

const isTemporary = ({ errors }: Result): boolean => errors?.[0]?.extensions?.retry === 'same';

/** Whether an attempt that has failed with this error may have been committed, or may yet be. */
const leavesDoubt = (error: unknown): boolean =>
  error instanceof RequestError ? error.code === 'OUTCOME_UNKNOWN' : error !== undefined;

/** The attempts at one mutation. They share an idempotency key, so at most one of them is committed. */
class Attempts {
  readonly #link: OnlineLink;
  readonly #body: object;
  readonly #post: (body: object, checkToken: RequestOptions['checkToken']) => Promise<Result | undefined>;
  #isInDoubt = false;

  constructor(link: OnlineLink, body: object, { request }: Call, idempotencyKey: string) {
    this.#link = link;
    this.#body = body;
    this.#post = (json, checkToken) => {
      const extensions = { ...Reflect.get(json, 'extensions'), idempotencyKey };
      return askServer(link, { ...json, extensions }, request.headers, checkToken);
    };
  }

  /** Makes up to two attempts. @returns undefined if the server does not answer */
  ask(): Promise<Result | undefined> {
    return this.#post(this.#body, (_, error) => {
      this.#isInDoubt ||= leavesDoubt(error);
    });
  }

  untilAnswered(): Promise<Result | undefined> {
    return this.#repeat(() => this.ask(), isUnknown);
  }

  /**
   * A mutation that is reported as refused must not be committed later:
   * 1. The first attempt is delayed in the network.
   * 2. The server refuses the second attempt, which leaves the key unused.
   * 3. The reason for the refusal goes away, and the first attempt arrives.
   * So a fence, which is an empty mutation, uses the key up first (W36).
   * @param result the server's answer to the last attempt @returns the result for the caller
   */
  async confirm(result: Result): Promise<Result> {
    if (!this.#isInDoubt || !isRefusal(result)) return result;
    const fence = await this.#repeat(() => this.#post({ query: fenceDocument }, requireLogged), isTemporary);
    if (fence === undefined) return lostAnswer;
    if (fence.errors === undefined) return result;
    // A fence that is turned away, as for an expired token, says nothing about the earlier attempts.
    if (!isKeyTaken(new RequestError(fence.errors))) return lostAnswer;
    // An attempt has been committed. A replica that lacks it may refuse the repetition, which is then no verdict.
    const repeated = await this.untilAnswered();
    return repeated && tokenIn(repeated) !== undefined ? repeated : lostAnswer;
  }

  /** @param isOpen whether an answer settles nothing @returns undefined if no answer settles it within some seconds */
  async #repeat(ask: () => Promise<Result | undefined>, isOpen: typeof isUnknown): Promise<Result | undefined> {
    const { signal } = this.#link;
    let deadline: number | undefined;
    for (let round = 0; !signal.aborted; round += 1) {
      const result = await ask();
      if (result !== undefined && !isOpen(result)) return result;
      deadline ??= performance.now() + repeatMilliseconds;
      if (performance.now() >= deadline) break;
      await pause(Math.min(round, 3), signal);
    }
    return undefined;
  }
}
