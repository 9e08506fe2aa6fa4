/**
 * Lets the server answer a user's queries before the device can: while the engine's code is on its way to a user who
 * has no store here, and for any user while that code does not load.
 *
 * Only the engine can show unsent mutations in a result. So an answer counts only if, once it has arrived, the storage
 * has none of them, and this tab has run none.
 */
import { identityKey } from '../../../common/identity-key.ts';
import { ignore } from '../../../common/ignore.ts';
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import { memoized } from '../../../common/memoized.ts';
import { nobody } from '../../connection/users.ts';
import { storedWritesOf } from '../../outbox/stored-writes.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { EarlyQuery, Operation } from '../api/operations.ts';
import { tokenIn } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import type { StorageMonitor } from '../storage/storage-monitor.ts';
import { devicePrefix, partOf } from '../storage/user-storage.ts';
import type { OnlineLink } from './online-link.ts';
import { askServer } from './server-operations.ts';

export interface EarlyAnswer {
  readonly operation: Operation;
  /** As the server has sent it, with the identity of each document. */
  readonly served: Result;
  /** A copy for the app. */
  readonly result: Result;
}

/** @see DeviceCode */
interface EngineCode {
  readonly loaded: object | undefined;
  readonly error: Error | undefined;
  get(): Promise<unknown>;
}

export interface EarlyAnswersOptions {
  readonly link: OnlineLink;
  readonly storage: DeviceStorage;
  readonly monitor: Pick<StorageMonitor, 'unlessHanging'>;
  readonly code: EngineCode;
}

/** A query that the app has made before the engine was loaded. */
interface EarlyRead {
  readonly operation: Operation;
  /** The server's answer, if one came. Without it, the device still syncs the query's rows for later offline use. */
  readonly served?: Result;
}

/** Copies data without the identities. A leaf may hold any JSON, which is copied whole. */
function withoutIdentities(data: object, objectKeys: ReadonlySet<string>): Record<string, unknown> {
  const copyOf = (value: unknown, isLeaf: boolean): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (isLeaf) return JSON.parse(JSON.stringify(value));
    return Array.isArray(value) ? value.map((item) => copyOf(item, false)) : withoutIdentities(value, objectKeys);
  };
  const members = Object.entries(data).filter(([key]) => key !== identityKey);
  return Object.fromEntries(members.map(([key, member]) => [key, copyOf(member, !objectKeys.has(key))]));
}

export class EarlyAnswers {
  readonly #options: EarlyAnswersOptions;
  /** Whether this user has never had a session on this device. It is false if the storage cannot tell. */
  readonly #isNewUser: Promise<boolean>;
  /** The queries so far, keyed by their request's body, oldest first. Their number has the limit of `autoSync`. */
  readonly #reads = new Map<string, EarlyRead>();
  /** Sends each call of a query once. */
  readonly #ask = memoized(({ body, headers }: EarlyQuery) => askServer(this.#options.link, body, headers));
  /** The mutations that were called in this tab, but for those that have failed for lack of the engine. */
  #mutations = 0;
  #device: ((read: EarlyRead) => void) | undefined;

  constructor(options: EarlyAnswersOptions) {
    const { link, storage } = options;
    const key = devicePrefix + link.user;
    this.#options = options;
    this.#isNewUser = this.#isProven(storage.read(key).then((found) => !found.has(key)));
  }

  /** The causality token of the oldest answer. The user has seen each row on screen at least up to it. */
  get token(): string | undefined {
    const oldest = [...this.#reads.values()].find(({ served }) => served !== undefined);
    return oldest?.served && tokenIn(oldest.served);
  }

  /** Whether the app has made any query, which the device would write to the user's storage. */
  get hasReads(): boolean {
    return this.#reads.size > 0;
  }

  /** Sends a query before the storage has said whether that is of use. `answer` takes the answer over. */
  async askAhead(query: EarlyQuery): Promise<void> {
    await this.#ask(query);
  }

  /** Later queries must show this mutation, so they wait for the device. */
  mutationCalled(): void {
    this.#mutations += 1;
    this.#options.code.get().catch(() => {
      this.#mutations -= 1;
    });
  }

  /** @returns undefined if the device must answer */
  async answer(operation: Operation): Promise<EarlyAnswer | undefined> {
    const query = operation.early;
    if (query === undefined) return undefined;
    const key = JSON.stringify(query.body);
    if (!this.#reads.has(key)) this.#keep(key, { operation });
    const prefersDevice = this.#mutations > 0 || !(await this.#isNewUser);
    if (prefersDevice && (await this.#getsCode())) return undefined;
    const served = await this.#ask(query);
    if (served === undefined) return undefined;
    // A watch treats each kind of refusal in its own way, so a refusal is left to the engine if that comes.
    if (!served.data && (await this.#getsCode())) return undefined;
    if (!(await this.#hasNothingUnsent())) return undefined;
    if (!served.data) return { operation, served, result: served };
    if (this.#device) this.#device({ operation, served });
    else this.#keep(key, { operation, served });
    return { operation, served, result: { ...served, data: withoutIdentities(served.data, query.objectKeys) } };
  }

  /**
   * Hands the early queries over to the device: calls `device` for each query so far, and later for each answer that is
   * still on its way.
   */
  handOver(device: (read: EarlyRead) => void): void {
    this.#device = device;
    for (const read of this.#reads.values()) device(read);
    this.#reads.clear();
  }

  /** Waits for the first attempt to load the engine's code. @returns false if it has failed */
  async #getsCode(): Promise<boolean> {
    const { code } = this.#options;
    await code.get().catch(ignore);
    return code.error === undefined;
  }

  /** A mutation that was made without a token may be this user's, so those count too. */
  async #hasNothingUnsent(): Promise<boolean> {
    const { link, storage, code } = this.#options;
    const stores = [...new Set([link.user, nobody])].map((user) => storedWritesOf(partOf(storage, user)));
    const areRefused = Promise.all(stores).then((writes) => writes.flat().every(({ state }) => state === 'refused'));
    if (!(await this.#isProven(areRefused))) return false;
    // With the engine, a mutation may have run, and have left the storage again.
    return this.#mutations === 0 || code.loaded === undefined;
  }

  async #isProven(look: Promise<boolean>): Promise<boolean> {
    return (await this.#options.monitor.unlessHanging(look.catch(() => false))) ?? false;
  }

  #keep(key: string, read: EarlyRead): void {
    this.#reads.delete(key);
    this.#reads.set(key, read);
    const [oldest = key] = this.#reads.keys();
    if (this.#reads.size > autoSyncLimits.queries) this.#reads.delete(oldest);
  }
}
