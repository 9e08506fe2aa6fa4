/**
 * The client of one user. It starts with the online link, and gets the device on top of that once the engine's code has
 * loaded. Until the device's session has opened, the server may answer queries early, and all other calls wait.
 */
import { ignore } from '../../../common/ignore.ts';
import { Lock } from '../../connection/lock.ts';
import { statusOf } from '../../connection/status.ts';
import type { User } from '../../connection/users.ts';
import type { Operation } from '../api/operations.ts';
import type { ClientRequest } from '../api/requests.ts';
import { failure } from '../api/results.ts';
import type { OperationOptions, Result } from '../api/types.ts';
import { type EarlyAnswer, EarlyAnswers } from '../link/early-answers.ts';
import { OnlineLink } from '../link/online-link.ts';
import { closed } from '../users/session-errors.ts';
import type { AppWatch } from './app-watches.ts';
import type { ClientParts, UserClientOptions } from './client-parts.ts';
import type { DeviceLayer } from './device-chunk.ts';
import type { DeviceCode } from './device-code.ts';
import { EarlyMutations } from './early-mutations.ts';
import type { Device, UserDevice } from './user-device.ts';

/** A query is first parsed when the engine has loaded. Its own call reports a syntax error, so this one need not. */
function requestIfValid(operation: Operation, layer: DeviceLayer): ClientRequest | undefined {
  try {
    return operation.request(layer);
  } catch {
    return undefined;
  }
}

export class UserClient {
  readonly user: User;
  /** Resolves with undefined if the client was closed while the storage hung, or before the code had loaded. */
  readonly opening: Promise<Device | undefined>;
  /** Is set until the session has opened, if this client has begun without the engine's code. */
  early: EarlyAnswers | undefined;
  readonly #parts: ClientParts;
  readonly #code: DeviceCode<DeviceLayer>;
  readonly #options: UserClientOptions;
  readonly #link: OnlineLink;
  /** Keeps mutations in their order while they wait for the device. */
  readonly #waitingMutations = new Lock();
  /** Is set if the app can show results, and so take input, before the device can store it. */
  readonly #earlyMutations: EarlyMutations | undefined;
  /** Undefined until the code has loaded. */
  #userDevice: UserDevice | undefined;
  /** The calls that must reach this user's device even if the user leaves while they wait for it. */
  #boundCalls = 0;
  #phase: 'present' | 'leaving' | 'ended' = 'present';

  constructor(parts: ClientParts, code: DeviceCode<DeviceLayer>, options: UserClientOptions) {
    const { connection, storage, monitor } = parts;
    const link = new OnlineLink(connection, options.user, monitor.state, options.signal);
    this.user = options.user;
    this.#parts = parts;
    this.#code = code;
    this.#options = options;
    this.#link = link;
    if (parts.answersEarly) this.#earlyMutations = new EarlyMutations(statusOf(connection).part());
    if (code.loaded === undefined && parts.answersEarly)
      this.early = new EarlyAnswers({ link, storage, monitor, code });
    this.opening = code.loaded
      ? this.#open(code.loaded)
      : code.arrival().then((layer) => layer && this.#openLate(layer));
  }

  /** Undefined until the session has opened. */
  get device(): Device | undefined {
    return this.#userDevice?.device;
  }

  /** Whether operations may begin. Those that begin without the engine's code wait for the device themselves. */
  get isUsable(): boolean {
    return this.#isReady || this.early !== undefined || this.#code.loaded === undefined;
  }

  /** Whether operations can run: on the device, or without it while the storage hangs. */
  get #isReady(): boolean {
    const isHanging = this.#parts.monitor.state.get().kind === 'hanging';
    return this.device !== undefined || (isHanging && this.#userDevice !== undefined);
  }

  /** @see isUsable */
  async usable(): Promise<void> {
    if (!this.isUsable) await this.#parts.monitor.unlessHanging(this.opening);
  }

  /** Waits for the session, also while the storage hangs. @throws {RequestError} it has no code, or will never open */
  async opened(): Promise<Device & Pick<UserDevice, 'queries'> & { readonly layer: DeviceLayer }> {
    const [layer, device] = await this.#bound(Promise.all([this.#code.get(), this.opening]));
    if (device === undefined || this.#userDevice === undefined) throw closed();
    return { ...device, queries: this.#userDevice.queries, layer };
  }

  /** @throws {RequestError} @throws {GraphQLError} */
  async query(operation: Operation): Promise<Result> {
    const answer = this.early && (await this.early.answer(operation));
    if (answer) return answer.result;
    const layer = await this.#code.get();
    const { queries } = await this.#ready();
    await this.mutationsSettled();
    return await queries.run(operation.request(layer));
  }

  /** @throws {RequestError} @throws {GraphQLError} */
  async mutate(operation: Operation, options: OperationOptions | undefined): Promise<Result> {
    const code = this.#code.require();
    code.catch(ignore);
    this.early?.mutationCalled();
    const begun = this.#waitingMutations.run(async () => {
      const request = operation.request(await code);
      const { mutations } = await this.#ready();
      // The next mutation must not wait for this result.
      return { result: mutations.run(request, options), stored: mutations.stored() };
    });
    const lacksEngine = this.device?.session.shown.engine === undefined;
    if (lacksEngine) void this.#earlyMutations?.report(begun.then(({ stored }) => stored));
    const { result } = await this.#bound(begun);
    return await result;
  }

  /** Resolves once each mutation so far shows on the device, or has taken another way. */
  async mutationsSettled(): Promise<void> {
    await this.#waitingMutations.settled();
    await this.#userDevice?.mutations.settled();
  }

  watch(watch: AppWatch, signal: AbortSignal): void {
    if (this.#isReady) this.#watchOnDevice(watch, signal);
    else void this.#watchEarly(watch, signal);
  }

  /** Takes the session out of the client's status at once, although it may take a while to close. */
  leave(): void {
    this.#phase = 'leaving';
    this.#earlyMutations?.userLeft();
    this.#userDevice?.leave();
  }

  /** Resolves once all is stored. @param isCleared whether the other tabs must stop too */
  async close(isCleared: boolean): Promise<void> {
    await this.opening;
    await this.#waitingMutations.settled();
    await this.#userDevice?.close(isCleared);
  }

  /** For a storage that hangs. It loses no mutation that was reported as queued, because those are stored. */
  end(): void {
    this.#phase = 'ended';
    this.#userDevice?.end();
  }

  #bound<Value>(call: Promise<Value>): Promise<Value> {
    this.#boundCalls += 1;
    return call.finally(() => {
      this.#boundCalls -= 1;
    });
  }

  /**
   * A tab without the engine is not notified when another tab deletes the user's data. Its session would create the
   * store again, and put the early queries into it. So a user who has signed out gets no session, unless a call needs
   * it.
   */
  async #endIfUserHasLeft(): Promise<void> {
    const { connection } = this.#link;
    if (this.early?.hasReads && connection.glance() !== 'same') await connection.presentUser();
    if (this.#phase === 'leaving' && this.#boundCalls === 0) this.end();
  }

  #openLate(layer: DeviceLayer): Promise<Device | undefined> {
    const checked = this.#endIfUserHasLeft();
    const after = this.#options.after.then(() => checked);
    return this.#open(layer, after);
  }

  #open(layer: DeviceLayer, after = this.#options.after): Promise<Device | undefined> {
    const changed = () => {
      if (userDevice.device) this.#endEarlyAnswers(layer, userDevice);
      this.#options.changed();
    };
    const userDevice = layer.open(this.#link, { ...this.#options, after, changed });
    this.#userDevice = userDevice;
    // The user may have left while the code was loading.
    if (this.#phase === 'leaving') userDevice.leave();
    if (this.#phase === 'ended') userDevice.end();
    return userDevice.opening;
  }

  #endEarlyAnswers(layer: DeviceLayer, { queries }: UserDevice): void {
    this.early?.handOver(({ operation, served }) => {
      const request = requestIfValid(operation, layer);
      if (request !== undefined) queries.noteRead(request, served);
    });
    this.early = undefined;
  }

  /** Waits through failures of the code, until operations can run. @throws {RequestError} the client is closed */
  async #ready(): Promise<UserDevice> {
    if (!this.#isReady) {
      await this.#code.arrival();
      await this.#parts.monitor.unlessHanging(this.opening);
    }
    if (this.#userDevice === undefined) throw closed();
    return this.#userDevice;
  }

  async #watchEarly(watch: AppWatch, signal: AbortSignal): Promise<void> {
    const { connection } = this.#link;
    const show = (result: Result) => signal.aborted || watch.next(result);
    const answer = await this.early?.answer(watch.operation);
    // If the user has changed meanwhile, this check stops the watch (V25).
    if (answer && connection.glance() !== 'same') await connection.presentUser();
    if (answer) show(answer.result);
    else await this.#code.get().catch((error: unknown) => show(failure(error)));
    await this.#ready().catch(ignore);
    if (!signal.aborted) this.#watchOnDevice(watch, signal, answer);
  }

  /** @param first is on screen already */
  #watchOnDevice({ operation, next, ended }: AppWatch, signal: AbortSignal, first?: EarlyAnswer): void {
    const layer = this.#code.loaded;
    if (layer === undefined) return;
    try {
      this.#userDevice?.queries.watch({ request: operation.request(layer), next, ended }, signal, first?.served);
    } catch (error) {
      next(failure(error));
    }
  }
}
