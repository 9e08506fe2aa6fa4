/** The client's public methods. Each finds out who is signed in, and passes the call on to that user's client. */

import { ignore } from '../../common/ignore.ts';
import { BaseConnection } from '../connection/base-connection.ts';
import type { Connection, ConnectionOptions } from '../connection/connection.ts';
import { badInput } from '../connection/request-error.ts';
import { statusOf } from '../connection/status.ts';
import { guarded, type Store, WritableStore } from '../connection/store.ts';
import { isSomebody, type User } from '../connection/users.ts';
import type { UserFiles } from '../files/user-files.ts';
import { nothingSeen } from '../outbox/outbox-write.ts';
import { memoryStorage, storageKindOf } from '../storage/memory-storage.ts';
import { forgetVisit } from '../storage/visit-mark.ts';
import type { Inspection } from './api/inspection.ts';
import { type EarlyQuery, type Operation, operationOf } from './api/operations.ts';
import type { ClientRequest } from './api/requests.ts';
import { failure } from './api/results.ts';
import type { ClientOptions, ClientStatus, OperationOptions, Result, WatchOptions } from './api/types.ts';
import type { AllChunks } from './chunks/optional-chunks.ts';
import { ClientFiles } from './files/client-files.ts';
import type { FirstVisit } from './link/first-visit.ts';
import { conflictsIn } from './rows/conflicts.ts';
import { type ResolverOptions, resolvedFieldsOf } from './rows/resolver-options.ts';
import { checkedName, nameOf, withoutFiles } from './rows/scopes.ts';
import { type AppWatch, AppWatches } from './session/app-watches.ts';
import type { ChunkLoader } from './session/chunk-loader.ts';
import type { ClientParts } from './session/client-parts.ts';
import { ClientStatusSource } from './session/client-status.ts';
import type * as deviceChunk from './session/device-chunk.ts';
import { DeviceCode, type Loader } from './session/device-code.ts';
import { checkedOptions } from './session/options.ts';
import { PresentUser } from './session/present-user.ts';
import type { UserClient } from './session/user-client.ts';
import type { Device } from './session/user-device.ts';
import { StorageGate } from './storage/storage-gate.ts';
import { StorageMonitor } from './storage/storage-monitor.ts';
import { clearUser } from './storage/user-storage.ts';
import { CookieUser } from './users/cookie-user.ts';
import { type PassCode, PassGate } from './users/pass-gate.ts';
import { mayHaveUnsent } from './users/session-errors.ts';
import { storedSubjectClaims } from './users/stored-subject-claims.ts';

type Options = Omit<ClientOptions, 'sync' | 'url' | keyof ResolverOptions> &
  ConnectionOptions &
  ResolverOptions & {
    readonly sync?: readonly unknown[] | undefined;
    readonly passCode: PassCode;
    readonly optional: AllChunks;
    readonly deviceChunk: Loader<typeof deviceChunk>;
    readonly firstVisit: FirstVisit | undefined;
    /** @see ClientParts */
    readonly answersEarly: boolean;
  };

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
  readonly #code: DeviceCode<deviceChunk.DeviceLayer>;
  readonly #firstVisit: FirstVisit | undefined;
  readonly #endFirstVisit: () => void;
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
    // This call throws for a wrong option, which the engine's code would notice only after its download.
    resolvedFieldsOf(given.resolvers);
    this.#gate = gate;
    this.#cookieUser = given.accessToken ? undefined : new CookieUser(gate, monitor);
    const passGate = new PassGate(given);
    const subjectClaims = storedSubjectClaims(gate, monitor, () => this.#closing !== undefined);
    const connectionOptions = { ...given, ...passGate.options };
    const connection = new BaseConnection(connectionOptions, chunk, this.#cookieUser, passGate, subjectClaims);
    if (!connection.lastAddress?.startsWith('http'))
      throw badInput('url: give the GraphQL endpoint, such as http://127.0.0.1:4000/graphql');
    this.connection = connection;
    this.#parts = {
      connection,
      storage: gate,
      storageKind: storageKindOf(given.storage),
      monitor,
      chunk,
      optional: given.optional,
      options,
      answersEarly: given.answersEarly,
      fileSettings: { cacheBytes: options.fileCacheBytes, sha256: options.sha256, pauseChoice: this.files.pauseChoice },
      serverRan: () => this.#cookieUser?.checkIfUsed(),
    };
    this.#status = new ClientStatusSource(connection, monitor.state);
    this.status = this.#status.store;
    gate.serve(connection);
    passGate.start({ connection, storage: gate, monitor, cookieUser: this.#cookieUser, signal: connection.lifetime });
    this.#cookieUser?.start(connection);
    this.#code = new DeviceCode(given.deviceChunk, ({ DeviceLayer }) => new DeviceLayer(this.#parts, given));
    // The user may take any time to give the key of an encrypted store, and an answer would be old by then.
    this.#firstVisit = storage.encryption ? undefined : given.firstVisit;
    // A page without a storage, such as one for the sign-in, must leave nothing in the browser.
    this.#endFirstVisit = () => given.storage && given.firstVisit?.end();
    this.#user = new PresentUser(this.#parts, this.#code, gate, {
      changed: () => this.#showUser(),
      cleared: () => {
        passGate.passes?.forget(connection.lastSignedIn);
        this.#watches.showCleared();
      },
      unknown: (error) => this.#status.cannotOpen(error),
    });
    this.#follow();
    this.#user.start();
  }

  #follow(): void {
    const { connection, monitor } = this.#parts;
    const codeStatus = statusOf(connection).part();
    this.#code.state.subscribe(() => codeStatus.set({ error: this.#code.error }));
    let wasConnected = false;
    connection.status.subscribe(() => {
      const { isConnected } = connection.status.get();
      if (isConnected && !wasConnected) this.files.lookAgain();
      wasConnected = isConnected;
      // A refusal may bring a conflict back.
      this.#showUser();
    });
    monitor.state.subscribe(() => monitor.state.get().kind === 'hanging' && this.#showUser());
  }

  readonly execute = async (document: unknown, variables?: unknown, options?: OperationOptions): Promise<Result> => {
    try {
      const operation = operationOf(this.#code.loaded, document, variables, options, 'with files');
      if (operation.kind === 'subscription')
        throw badInput('execute runs queries and mutations: pass a subscription to watch');
      this.#askAhead(operation);
      if (operation.kind === 'mutation') return await this.#mutate(operation, options);
      const query = (client: UserClient) => client.query(operation);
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
    let watch: AppWatch | undefined;
    let isStopped = false;
    const next = (result: Result) => isStopped || guarded(() => listener(result));
    const start = async () => {
      const operation = operationOf(this.#code.loaded, document, variables, options);
      if (operation.kind === 'mutation')
        throw badInput('watch follows queries and subscriptions: pass a mutation to execute');
      watch = { operation, next, ended: () => operation.kind === 'subscription' && guarded(() => options?.onEnd?.()) };
      this.#watches.add(watch);
      this.#askAhead(operation);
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
      // The scope is stored even if the app closes the client before the engine is here.
      this.#code.require().catch(ignore);
      const device = await this.#gate.insist(async () => await (await this.#user.onceKnown()).opening);
      await device?.session.sync.setScope(name, isAdded);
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
    const operation = operationOf(this.#code.loaded, document, variables, options);
    if (operation.kind === 'mutation') throw badInput('preload takes queries: pass a mutation to execute');
    const request = operation.request(this.#code.loaded ?? (await this.#code.get()));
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
      await client.mutationsSettled();
      const parts = await later.get();
      return await parts.evict(collection, id).finally(() => values.saved());
    };
    return await this.#parts.monitor.requireAnswer(client.opened().then(evict));
  };

  readonly inspect = async (): Promise<Inspection> => {
    const client = await this.#user.get('latest');
    const inspect = async () => {
      const { session, queries } = await client.opened();
      const { diagnostics } = await this.#parts.chunk.load();
      return await diagnostics.inspect(session, [...queries.watched]);
    };
    return await this.#parts.monitor.requireAnswer(inspect());
  };

  readonly checkUser = async (): Promise<void> => {
    this.#cookieUser?.check();
    await this.#user.get('latest').catch(ignore);
  };

  readonly synced = async (): Promise<void> => {
    const { monitor } = this.#parts;
    const syncOnce = async (client: UserClient) => {
      await this.#code.get();
      const parts = await (await client.opening)?.later.unlessEnded();
      return await parts?.syncOnce(() => client.mutationsSettled());
    };
    let isSynced: boolean | undefined;
    while (!isSynced) isSynced = await monitor.requireAnswer(syncOnce(await this.#user.onceKnown()));
    monitor.report({ kind: 'caughtUp' });
  };

  readonly basedOn = (): string => {
    const { client } = this.#user;
    return client?.device?.session.seen.basedOn() ?? client?.early?.token ?? nothingSeen;
  };

  /** Not public: `tideline/next` puts results on screen that the server has rendered for a user. */
  readonly noteRendered = async (request: ClientRequest, result: Result): Promise<void> => {
    const { session, layer } = await (await this.#user.onceKnown()).opened();
    if (session.user === result.extensions.renderedFor) await layer.noteRendered(session, request, result);
  };

  readonly close = async (): Promise<void> => {
    await this.#close(false).closed;
    this.#code.loaded?.lastWrites.reportLoss();
  };

  readonly clear = async (): Promise<void> => {
    // An app asks its user before it deletes unsent mutations. The status cannot count those that it could not read.
    const isUnread = !this.#user.isClosing && this.#user.client?.device === undefined;
    if (isUnread && this.#parts.monitor.state.get().kind === 'hanging') throw mayHaveUnsent();
    // An open client needs the engine to stop the other tabs, which would otherwise go on writing to the store.
    const needsCode = !this.#user.isClosing;
    if (needsCode && this.#code.error) throw this.#code.error;
    const code = needsCode ? this.#code.require() : undefined;
    const { closed, stored } = this.#close(true);
    for (const listener of this.#clearListeners.splice(0)) guarded(listener);
    const clear = async () => {
      await Promise.all([code, closed, stored]);
      await this.#gate.unlock();
      const user = this.#user.client?.user;
      if (user !== undefined) await clearUser(this.#gate, user);
      forgetVisit();
      await this.#gate.close();
    };
    await this.#parts.monitor.requireAnswer(clear());
  };

  readonly onClear = (listener: () => void): void => void this.#clearListeners.push(listener);

  #close(isCleared: boolean): { readonly closed: Promise<void>; readonly stored: Promise<void> } {
    if (this.#closing) return this.#closing;
    const { ended, stored } = this.#user.close(isCleared);
    const closed = ended.then(async () => {
      this.#code.loaded?.lastWrites.end();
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
   * An access token may be missing only because the app could not fetch it. So a mutation that fails or finds nothing
   * without a token is kept for the user who was signed in last, who can retry it.
   */
  async #mutate(operation: Operation, options: OperationOptions | undefined): Promise<Result> {
    const former = this.#user.lastSignedIn;
    let maker: User | undefined;
    const run = (client: UserClient) => {
      maker = client.user;
      return client.mutate(operation, options);
    };
    const result = await this.#user.get().then(run).catch(failure);
    const lackedToken = !isSomebody(maker) && this.connection.hasUsers;
    const mayBeFormer = lackedToken && former === this.#user.lastSignedIn;
    if (mayBeFormer && !this.#user.isClosing) await this.#keep(former, operation, result);
    return result;
  }

  async #keep(former: User | undefined, operation: Operation, result: Result): Promise<void> {
    const layer = this.#code.loaded;
    const request = layer && operation.request(layer);
    if (request === undefined || !layer?.mayLackToken(request, result)) return;
    const kept = this.#parts.monitor.unlessHanging(layer.absence.keep(former, request, result).catch(ignore));
    // As one of the calls, it makes `close` wait until the mutation is stored.
    void this.#user.calls.run(() => kept);
    await kept;
    // The user may be back already.
    const { client } = this.#user;
    await client?.usable();
    client?.device?.later.present?.handBack?.takeFailed();
  }

  #askAhead({ early }: Operation): void {
    const ask = async (query: EarlyQuery) => {
      await this.connection.presentUser();
      await this.#user.client?.early?.askAhead(query);
    };
    if (early) void this.#firstVisit?.favour(ask(early));
    else this.#firstVisit?.allowDownloads();
  }

  #withFiles<Value>(client: UserClient, work: (files: UserFiles) => Promise<Value>): Promise<Value> {
    const run = async ({ later }: Device) => await work((await later.openFiles()).userFiles);
    return this.#parts.monitor.requireAnswer(client.device ? run(client.device) : client.opened().then(run));
  }

  /** Brings the status, the conflicts, the files and the watches in line with the present user. */
  #showUser(): void {
    if (this.#user.isClosing) return;
    const { client } = this.#user;
    const device = client?.device;
    if (device) this.#endFirstVisit();
    if (this.#watches.client !== client) this.#watches.moveTo(undefined);
    const manifest = device?.session.autoSync && device.session.store.copy.manifest?.manifest;
    if (manifest) this.#code.loaded?.adoptFormerWrites(manifest.collections.map(({ name }) => name));
    this.conflicts.set(conflictsIn(device?.session.shown));
    this.files.follow(device?.later.files?.userFiles);
    this.#status.follow(device);
    // A listener of the status may have closed the client, or changed the user.
    if (this.#user.isClosing || client !== this.#user.client) return;
    if (client?.isUsable) this.#watches.moveTo(client);
  }
}
