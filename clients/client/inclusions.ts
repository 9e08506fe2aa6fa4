/**
 * V3. Learns which operations the rows include. The server tells of those that arrive while the sync is open, and looks
 * up the earlier ones. An operation that is made and sent while the sync opens would be neither, so it waits.
 */

import { syncLimits } from '../../common/limits/devices.ts';
import { sha256Hex } from '../../common/sha256.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import { idempotencyKeyOf, isJudged, type OutboxWrite } from '../outbox/outbox-write.ts';
import { inOrder } from '../outbox/write-queue.ts';
import type { OperationQueue } from './operation-queue.ts';

export interface Inclusion {
  readonly version: string;
  readonly included: readonly string[] | null;
  readonly expired: readonly string[] | null;
}

/** A WebSocket that does not open must not keep writes back for longer. */
const holdMilliseconds = 2_000;

const digestOf = (salt: string | null, key: string) => sha256Hex(JSON.stringify([salt, key, 0])).slice(0, 32);

const keysOf = (writes: readonly OutboxWrite[]) => new Set(writes.map(({ key }) => key));

const expiredProblem = 'the server no longer knows whether this write arrived: look at the data before you retry';

/**
 * V39. Whether a version lacks an accepted operation whose key it does not name. A linked site has other keys, and
 * a site that has forgotten a key still has the operation while it keeps the same log.
 */
function lacks(version: string, { acceptedAt }: OutboxWrite, isExpired: boolean): boolean {
  if (acceptedAt === undefined) return false;
  const accepted = decodeToken(acceptedAt, 'acceptedAt');
  const shown = decodeToken(version, 'version');
  return accepted.spoke?.name === shown.spoke?.name && (!isExpired || accepted.log !== shown.log);
}

export class Inclusions {
  readonly #queue: OperationQueue;
  #salt: string | null = null;
  #digests = new WeakMap<OutboxWrite, string>();
  #asked: ReadonlySet<string> = new Set();
  /** The accepted operations in their order. The server waits for the last before its first version. */
  #awaited: readonly OutboxWrite[] = [];
  /** V9. From giving up a version until the next whole version, which may take several requests. */
  #startsOver = false;
  #hold = holdMilliseconds;
  #release = () => {};

  constructor(queue: OperationQueue) {
    this.#queue = queue;
  }

  /** The arguments of `sync` about operations. Call `opened` or `lost` next. */
  ask(): object {
    const { outbox, store } = this.#queue;
    // A queued operation may have been sent while the storage failed.
    const queued = [...store.writes.values()].filter(({ state }) => state === 'queued');
    const sent = [...this.#sent(), ...queued].slice(0, syncLimits.operations);
    const release = outbox.hold();
    this.#release();
    const timer = setTimeout(release, this.#hold);
    this.#release = () => {
      clearTimeout(timer);
      release();
    };
    this.#asked = new Set(sent.map(idempotencyKeyOf));
    this.#awaited = sent.filter(({ state }) => state === 'accepted').sort(inOrder);
    const last = this.#awaited.at(-1);
    const atLeast = last && !this.#startsOver ? (last.acceptedAt ?? outbox.token) : undefined;
    const keys = sent.map((write) => ({ key: idempotencyKeyOf(write), since: write.since }));
    return { client: store.client, atLeast, sent: keys };
  }

  /** @returns false if the server may have missed an operation, so that the sync must open again */
  opened(salt: string | null): boolean {
    const isComplete = this.#sent().every((write) => this.#asked.has(idempotencyKeyOf(write)));
    this.#hold = isComplete ? holdMilliseconds : 2 * this.#hold;
    this.#salt = salt;
    this.#digests = new WeakMap();
    this.#release();
    return isComplete;
  }

  /** Later operations stop waiting for a write that no replica has. */
  startedOver(version: string): void {
    this.#startsOver = true;
    this.#queue.outbox.accepted({ source: this.#queue.name }, version);
  }

  lost(): void {
    this.#release();
  }

  /** @returns the keys of the operations that a whole version adds */
  take({ included, expired, version }: Inclusion): readonly string[] {
    const shown = this.#named(included);
    const forgotten = this.#named(expired);
    for (const write of forgotten) {
      const error = new RequestError(finalErrors('IDEMPOTENCY_EXPIRED', expiredProblem));
      if (!isJudged(write)) this.#queue.refuse(write, error);
    }
    for (const write of shown) this.#queue.arrived(write, version);
    const shownKeys = keysOf(shown);
    return [...this.#takeUnnamed(version, shownKeys, keysOf(forgotten)), ...shownKeys];
  }

  /** @returns the keys of the awaited operations that a version has although it does not name them */
  #takeUnnamed(version: string, shown: ReadonlySet<string>, expired: ReadonlySet<string>): ReadonlySet<string> {
    const last = this.#awaited.at(-1);
    const unnamed = this.#awaited.filter(({ key }) => !shown.has(key));
    const lacking = new Set(unnamed.filter((write) => lacks(version, write, expired.has(write.key))));
    this.#awaited = [];
    this.#startsOver = false;
    // An earlier operation may only be late. It stays accepted, so the sync opens again and waits for it.
    if (last && lacking.has(last)) this.#queue.handBackLost([...lacking]);
    return keysOf(unnamed.filter((write) => !lacking.has(write)));
  }

  #sent(): readonly OutboxWrite[] {
    return [...this.#queue.store.writes.values()].filter(({ state }) => state !== 'queued' && state !== 'refused');
  }

  #named(digests: readonly string[] | null): readonly OutboxWrite[] {
    const [wanted, found]: [Set<string>, OutboxWrite[]] = [new Set(digests), []];
    for (const write of this.#queue.store.writes.values()) {
      if (wanted.size === 0) break;
      const digest = this.#digests.get(write) ?? digestOf(this.#salt, idempotencyKeyOf(write));
      this.#digests.set(write, digest);
      if (wanted.delete(digest)) found.push(write);
    }
    return found;
  }
}
