/** The client's public methods. Each finds out who is signed in, and passes the call on to that user's client. */

import { ignore } from '../../common/ignore.ts';
import { BaseConnection } from '../connection/base-connection.ts';
import type { Connection, ConnectionOptions } from '../connection/connection.ts';
import { badInput } from '../connection/request-error.ts';
import { statusOf } from '../connection/status.ts';
import { guarded, type Store, WritableStore } from '../connection/store.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { ServerAnswer } from '../device/values/server-answer.ts';
import type { UserFiles } from '../files/user-files.ts';
import { nothingSeen } from '../outbox/outbox-write.ts';
import { memoryStorage } from '../storage/memory-storage.ts';
import type { Inspection } from './api/inspection.ts';
import { type ClientRequest, requestOf } from './api/requests.ts';
import { failure } from './api/results.ts';
import type { ClientOptions, ClientStatus, OperationOptions, Result, WatchOptions } from './api/types.ts';
import type { OptionalChunks } from './chunks/optional-chunks.ts';
import { ClientFiles } from './files/client-files.ts';
import { AppResolvers } from './rows/app-resolvers.ts';
import { conflictsIn } from './rows/conflicts.ts';
import type { ResolverOptions } from './rows/resolver-options.ts';
import { checkedName, nameOf, withoutFiles } from './rows/scopes.ts';
import { AppWatches, type Watch } from './session/app-watches.ts';
import type { ChunkLoader } from './session/chunk-loader.ts';
import { ClientStatusSource } from './session/client-status.ts';
import { formerWritesAdopter } from './session/former-writes.ts';
import { checkedOptions } from './session/options.ts';
import { PresentUser } from './session/present-user.ts';
import type { ClientParts, Device, UserClient } from './session/user-client.ts';
import { StorageGate } from './storage/storage-gate.ts';
import { StorageMonitor } from './storage/storage-monitor.ts';
import { clearUser } from './storage/user-storage.ts';
import { Absence, mayLackToken } from './users/absence.ts';
import { CookieUser } from './users/cookie-user.ts';
import { type PassCode, PassGate } from './users/pass-gate.ts';
import { closed, mayHaveUnsent } from './users/session-errors.ts';

type Options = Omit<ClientOptions, 'sync' | 'url' | keyof ResolverOptions> &
  ConnectionOptions &
  ResolverOptions & {
    readonly sync?: readonly unknown[] | undefined;
    readonly passCode: PassCode;
    readonly optional: OptionalChunks;
  };

/** Waits for the user's session, also while the storage hangs. @throws {RequestError} it will never open */
async function deviceOf({ opening }: UserClient): Promise<Device> {
  const device = await opening;
  if (device === undefined) throw closed();
  return device;
}

export class DeviceClient {
  readonly connection: Connection;
  readonly status: Store<ClientStatus>;
  readonly conflicts = new WritableStore(conflictsIn(undefined));
  readonly files: ClientFiles = new ClientFiles(
    async (work) => await this.#withFiles(await this.#user.get(), work),
    (read) => this.#user.read((client) => this.#withFiles(client, read)),
  );
  readonly #parts: ClientParts;
  readonly #gate: StorageGate;
  readonly #user: PresentUser;
  readonly #cookieUser: CookieUser | undefined;
  readonly #status: ClientStatusSource;
  readonly #watches = new AppWatches();
  readonly #adoptFormerWrites: (collections: readonly string[]) => void;
  readonly #clearListeners: (() => void)[] = [];
  /** `closed` resolves even if the storage hangs, and `stored` only once it has answered. */
  #closing: { readonly closed: Promise<void>; readonly stored: Promise<void> } | undefined;

  /** @throws {RequestError} an option is wrong */
  constructor(given: Options, chunk: ChunkLoader) {
    const options = checkedOptions(given);
    const storage = given.storage ?? memoryStorage();
    const monitor = new StorageMonitor({
      log: options.log,
      isAwaitingKey: () => storage.encryption?.isAwaitingKey?.() ?? false,
      catchUp: async (signal) => await (await this.#user.client?.opening)?.session.resume(signal),
    });
    const gate = new StorageGate(storage, monitor);
    const resolvers = new AppResolvers(given, () => chunk.loaded?.engineExtension);
    this.#gate = gate;
    this.#cookieUser = given.accessToken ? undefined : new CookieUser(gate, monitor);
    const passGate = new PassGate(given);
    const connection = new BaseConnection({ ...given, ...passGate.options }, chunk, this.#cookieUser, passGate);
    if (!connection.lastAddress?.startsWith('http'))
      throw badInput('url: give the GraphQL endpoint, such as http://127.0.0.1:4000/graphql');
    this.connection = connection;
    this.#parts = {
      connection,
      storage: gate,
      monitor,
      chunk,
      optional: given.optional,
      options,
      resolvers,
      absence: new Absence(gate, resolvers),
      fileSettings: { cacheBytes: options.fileCacheBytes, sha256: options.sha256, pauseChoice: this.files.pauseChoice },
      serverRan: () => this.#cookieUser?.checkIfUsed(),
    };
    this.#status = new ClientStatusSource(connection, monitor.state);
    this.status = this.#status.store;
    this.#user = new PresentUser(this.#parts, gate, {
      changed: () => this.#showUser(),
      cleared: () => {
        passGate.passes?.forget(connection.lastSignedIn);
        this.#watches.showCleared();
      },
      unknown: (error) => this.#status.cannotOpen(error),
    });
    gate.serve(connection);
    passGate.start({ connection, storage: gate, monitor, cookieUser: this.#cookieUser, signal: connection.lifetime });
    this.#cookieUser?.start(connection);
    this.#adoptFormerWrites = formerWritesAdopter(connection, given.optional);
    this.#adoptFormerWrites((given.sync ?? []).map((scope) => String(Object(scope).collection)));
    let wasConnected = false;
    connection.status.subscribe(() => {
      const { isConnected } = connection.status.get();
      if (isConnected && !wasConnected) this.files.lookAgain();
      wasConnected = isConnected;
      // A refusal may bring a conflict back.
      this.#showUser();
    });
    monitor.state.subscribe(() => monitor.state.get().kind === 'hanging' && this.#showUser());
    this.#user.start();
  }

  readonly execute = async (document: unknown, variables?: unknown, options?: OperationOptions): Promise<Result> => {
    try {
      const request = requestOf(document, variables, options, 'with files');
      if (request.kind === 'subscription')
        throw badInput('execute runs queries and mutations: pass a subscription to watch');
      if (request.kind === 'mutation') return await this.#mutate(request, options);
      const query = ({ queries, mutations }: UserClient) => mutations.settled().then(() => queries.run(request));
      return await this.#user.read(query, ({ extensions }) => extensions.source === 'device');
    } catch (error) {
      return failure(error);
    }
  };

  readonly watch = (
    document: unknown,
    variables: unknown,
    listener: (result: Result) => void,
    options?: WatchOptions,
  ) => {
    let watch: Watch | undefined;
    let isStopped = false;
    const next = (result: Result) => isStopped || guarded(() => listener(result));
    const start = async () => {
      const request = requestOf(document, variables, options);
      if (request.kind === 'mutation')
        throw badInput('watch follows queries and subscriptions: pass a mutation to execute');
      watch = { request, next, ended: () => request.kind === 'subscription' && guarded(() => options?.onEnd?.()) };
      this.#watches.add(watch);
      await this.#user.get('latest');
      this.#watches.start(watch);
    };
    start().catch((error: unknown) => next(failure(error)));
    return (): void => {
      isStopped = true;
      if (watch) this.#watches.remove(watch);
    };
  };

  readonly sync = (scope: unknown): { evict(): Promise<void> } => {
    const name = checkedName(scope);
    const set = async (isAdded: boolean) => {
      const { session } = await this.#gate.insist(() => this.#user.onceKnown().then(deviceOf));
      await session.sync.setScope(name, isAdded);
    };
    // The sync reports its load only once the scope is stored, and the status must not look complete until then.
    const adding = statusOf(this.connection).part();
    const loaded = this.#user.client?.device?.session.shown.scopes ?? [];
    if (!loaded.some((one) => nameOf(one) === withoutFiles(name))) adding.set({ loading: { loaded: 0 } });
    void set(true)
      .catch(ignore)
      .finally(() => adding.close());
    return { evict: () => this.#parts.monitor.requireAnswer(set(false)).catch(ignore) };
  };

  readonly preload = async (document: unknown, variables?: unknown, options?: OperationOptions): Promise<void> => {
    const request = requestOf(document, variables, options);
    if (request.kind === 'mutation') throw badInput('preload takes queries: pass a mutation to execute');
    const preloadFor = async (client: UserClient) => {
      const device = await client.opening;
      const parts = await device?.later.unlessEnded();
      await parts?.preload(request);
      return device?.session.signal.aborted === false;
    };
    // A preload that the user's departure has ended begins again for the next user.
    let isDone = false;
    while (!isDone) isDone = await this.#parts.monitor.requireAvailable(preloadFor(await this.#user.onceKnown()));
  };

  readonly evict = async (collection: unknown, id: unknown): Promise<boolean> => {
    const client = await this.#user.get();
    const evict = async ({ later, values }: Device) => {
      await client.mutations.settled();
      const parts = await later.get();
      return await parts.evict(collection, id).finally(() => values.saved());
    };
    return await this.#parts.monitor.requireAnswer(deviceOf(client).then(evict));
  };

  readonly inspect = async (): Promise<Inspection> => {
    const client = await this.#user.get('latest');
    const inspect = async ({ session }: Device) => {
      const diagnostics = await this.#parts.optional.diagnostics.load();
      return await diagnostics.inspect(session, [...client.queries.watched]);
    };
    return await this.#parts.monitor.requireAnswer(deviceOf(client).then(inspect));
  };

  readonly checkUser = async (): Promise<void> => {
    this.#cookieUser?.check();
    await this.#user.get('latest').catch(ignore);
  };

  readonly synced = async (): Promise<void> => {
    const { monitor } = this.#parts;
    const syncOnce = async ({ opening, mutations }: UserClient) => {
      const parts = await (await opening)?.later.unlessEnded();
      return await parts?.syncOnce(() => mutations.settled());
    };
    let isSynced: boolean | undefined;
    while (!isSynced) isSynced = await monitor.requireAnswer(syncOnce(await this.#user.onceKnown()));
    monitor.report({ kind: 'caughtUp' });
  };

  readonly basedOn = (): string => this.#user.client?.device?.session.seen.basedOn() ?? nothingSeen;

  /** Not public: `tideline/next` puts results on screen that the server has rendered for a user. */
  readonly noteRendered = async (request: ClientRequest, result: Result): Promise<void> => {
    const { session } = await deviceOf(await this.#user.onceKnown());
    if (session.user !== result.extensions.renderedFor) return;
    const answer = new ServerAnswer(result, request);
    session.seen.noteShown(answer);
    // On a first visit, the schema comes later. Only it tells the collection of a row that has no global id.
    await session.until(() => session.shown.engine !== undefined);
    session.seen.noteShown(answer);
  };

  readonly close = (): Promise<void> => this.#close(false).closed;

  readonly clear = async (): Promise<void> => {
    // An app asks its user before it deletes unsent mutations. The status cannot count those that it could not read.
    const isUnread = !this.#user.isClosing && this.#user.client?.device === undefined;
    if (isUnread && this.#parts.monitor.state.get().kind === 'hanging') throw mayHaveUnsent();
    const { closed, stored } = this.#close(true);
    for (const listener of this.#clearListeners.splice(0)) guarded(listener);
    const clear = async () => {
      await Promise.all([closed, stored]);
      await this.#gate.unlock();
      const user = this.#user.client?.user;
      if (user !== undefined) await clearUser(this.#gate, user);
      await this.#gate.close();
    };
    await this.#parts.monitor.requireAnswer(clear());
  };

  readonly onClear = (listener: () => void): void => void this.#clearListeners.push(listener);

  #close(isCleared: boolean): { readonly closed: Promise<void>; readonly stored: Promise<void> } {
    if (this.#closing) return this.#closing;
    const { ended, stored } = this.#user.close(isCleared);
    const closed = ended.then(async () => {
      await this.connection.dispose();
      await this.#parts.monitor.unlessHanging(this.#gate.close());
    });
    this.#closing = { closed, stored };
    this.#watches.moveTo(undefined);
    if (isCleared) {
      this.#watches.showCleared();
      this.files.follow(undefined);
    }
    this.#watches.clear();
    this.#status.close();
    this.conflicts.set(conflictsIn(undefined));
    return this.#closing;
  }

  /**
   * A token may be missing only because the app could not fetch it. So a mutation that fails or finds nothing without
   * a token is kept for the user who was signed in last, who can retry it (V26).
   */
  async #mutate(request: ClientRequest, options: OperationOptions | undefined): Promise<Result> {
    const former = this.#user.lastSignedIn;
    let maker: User | undefined;
    const run = ({ user, mutations }: UserClient) => {
      maker = user;
      return mutations.run(request, options);
    };
    const result = await this.#user.get().then(run).catch(failure);
    const lackedToken = !isSomebody(maker) && this.connection.hasUsers;
    const mayBeFormer = lackedToken && former === this.#user.lastSignedIn;
    if (mayBeFormer && !this.#user.isClosing && mayLackToken(request, result))
      await this.#keep(former, request, result);
    return result;
  }

  async #keep(former: User | undefined, request: ClientRequest, result: Result): Promise<void> {
    const { absence, monitor } = this.#parts;
    const kept = monitor.unlessHanging(absence.keep(former, request, result).catch(ignore));
    // As one of the calls, it makes `close` wait until the mutation is stored.
    void this.#user.calls.run(() => kept);
    await kept;
    // The user may be back already.
    const { client } = this.#user;
    await client?.usable();
    client?.device?.later.present?.handBack?.takeFailed();
  }

  #withFiles<Value>(client: UserClient, work: (files: UserFiles) => Promise<Value>): Promise<Value> {
    const run = async ({ later }: Device) => await work((await later.openFiles()).userFiles);
    return this.#parts.monitor.requireAnswer(client.device ? run(client.device) : deviceOf(client).then(run));
  }

  /** Brings the status, the conflicts, the files and the watches in line with the present user. */
  #showUser(): void {
    if (this.#user.isClosing) return;
    const { client } = this.#user;
    const device = client?.device;
    if (this.#watches.queries !== client?.queries) this.#watches.moveTo(undefined);
    const manifest = device?.session.autoSync && device.session.store.copy.manifest?.manifest;
    if (manifest) this.#adoptFormerWrites(manifest.collections.map(({ name }) => name));
    this.conflicts.set(conflictsIn(device?.session.shown));
    this.files.follow(device?.later.files?.userFiles);
    this.#status.follow(device);
    // A listener of the status may have closed the client, or changed the user.
    if (this.#user.isClosing || client !== this.#user.client) return;
    const isUsable = device !== undefined || this.#parts.monitor.state.get().kind === 'hanging';
    if (isUsable) this.#watches.moveTo(client?.queries);
  }
}
