/** The client: it passes each call to the session of the user who is signed in. */

import { handled } from '../../common/handled.ts';
import { memoized } from '../../common/memoized.ts';
import { BaseConnection } from '../connection/base-connection.ts';
import type { Connection } from '../connection/connection.ts';
import { badInput, RequestError } from '../connection/request-error.ts';
import { type RefusedWrite, type Status, statusOf } from '../connection/status.ts';
import { guarded, WritableStore } from '../connection/store.ts';
import { isSomebody, nobody, type User } from '../connection/users.ts';
import { ServerAnswer } from '../device/values/server-answer.ts';
import { Outbox } from '../outbox/outbox.ts';
import { nothingSeen } from '../outbox/outbox-write.ts';
import { isLocked } from '../storage/encryption-port.ts';
import { memoryStorage } from '../storage/memory-storage.ts';
import type { Inspection } from './api/inspection.ts';
import { type ClientRequest, failure, requestOf, resultFrom } from './api/requests.ts';
import type {
  ClientOptions,
  ClientStatus,
  OperationOptions,
  RefusedOperation,
  Result,
  WatchOptions,
} from './api/types.ts';
import { ClientFiles } from './files/client-files.ts';
import { whileDialing } from './link/early-socket.ts';
import { Mutations } from './mutations/mutations.ts';
import { AppResolvers, type ResolverOptions } from './rows/app-resolvers.ts';
import { conflictsIn } from './rows/conflicts.ts';
import { noLostRows } from './rows/lost-store.ts';
import { checkedName, nameOf, withoutFiles } from './rows/scopes.ts';
import type { ChunkLoader } from './session/chunk-loader.ts';
import { formerWritesAdopter } from './session/former-writes.ts';
import { LaterParts } from './session/later-parts.ts';
import { closeSession, type Opened, preload, syncOnce } from './session/opened-session.ts';
import { type CheckedOptions, checkedOptions } from './session/options.ts';
import { Session } from './session/session.ts';
import { StorageGate } from './storage/storage-gate.ts';
import { clearUser, deviceNameOf } from './storage/user-storage.ts';
import { Absence, mayLackToken } from './users/absence.ts';
import { CookieUser } from './users/cookie-user.ts';
import { likelyUser } from './users/likely-user.ts';
import { cleared, closed, unknownUser } from './users/session-errors.ts';
import { Queries } from './watches/queries.ts';
import type { Watch } from './watches/reads.ts';

type Options = Omit<ClientOptions, 'sync' | keyof ResolverOptions> &
  ResolverOptions & { readonly sync?: readonly unknown[] | undefined };

/** So often a read begins anew, as a token may name another user at each call. */
const mostReads = 3;

const isOperation = (write: RefusedWrite): write is RefusedOperation => 'retry' in write;

const userFilesOf = async ({ later }: Opened) => (await later.get()).files.userFiles;

export class DeviceClient {
  readonly connection: Connection;
  readonly status: WritableStore<ClientStatus>;
  readonly conflicts = new WritableStore(conflictsIn(undefined));
  readonly files = new ClientFiles(
    async () => await userFilesOf(await this.#present()),
    (read) => this.#read((opened) => userFilesOf(opened).then(read)),
  );
  readonly #chunk: ChunkLoader;
  readonly #adopt: (collections: readonly string[]) => void;
  readonly #absence: Absence;
  readonly #storage: StorageGate;
  readonly #cookieUser: CookieUser | undefined;
  readonly #checked: CheckedOptions;
  readonly #resolvers: AppResolvers;
  /** Loading while no session is open. */
  readonly #opening: Status;
  /** Each with what ends it in the present session. */
  readonly #watches = new Map<Watch, AbortController | undefined>();
  readonly #clearListeners: (() => void)[] = [];
  #user: User | undefined;
  #lastSignedIn: User | undefined;
  #opened: Promise<Opened | undefined> = Promise.resolve(undefined);
  /** Undefined while the user's session opens. */
  #session: Session | undefined;
  #queries: Queries | undefined;
  #later: LaterParts | undefined;
  /** Keeps calls in their order while they learn who is signed in. */
  #line: Promise<unknown> = Promise.resolve();
  #userKnown = () => {};
  readonly #hasUser = new Promise<void>((resolve) => {
    this.#userKnown = resolve;
  });
  #closing: Promise<void> | undefined;

  /** @throws {RequestError} an option is wrong */
  constructor(options: Options, chunk: ChunkLoader) {
    this.#chunk = chunk;
    this.#checked = checkedOptions(options);
    this.#storage = new StorageGate(options.storage ?? memoryStorage());
    this.#resolvers = new AppResolvers(options, () => chunk.loaded?.engineExtension);
    this.#absence = new Absence(this.#storage, this.#resolvers);
    this.#cookieUser = options.accessToken ? undefined : new CookieUser(this.#storage);
    const connection = new BaseConnection(options, chunk, this.#cookieUser);
    if (!connection.lastAddress?.startsWith('http'))
      throw badInput('url: give the GraphQL endpoint, such as http://127.0.0.1:4000/graphql');
    this.connection = connection;
    this.#storage.serve(connection);
    this.#cookieUser?.start(connection);
    this.#adopt = formerWritesAdopter(connection, chunk);
    this.#adopt((options.sync ?? []).map((scope) => String(Object(scope).collection)));
    this.#opening = statusOf(connection).part();
    this.#opening.set({ loading: { loaded: 0 } });
    const unsent: ClientStatus['unsent'] = [];
    const lists = { refused: [], unsent, lost: noLostRows, storage: 'ready' as const };
    this.status = new WritableStore<ClientStatus>({ ...connection.status.get(), ...lists });
    const operationsIn = memoized((refused: readonly RefusedWrite[]) => refused.filter(isOperation));
    connection.status.subscribe(() => {
      const status = connection.status.get();
      if (status.isConnected && !this.status.get().isConnected) this.files.lookAgain();
      this.status.set({ ...this.status.get(), unsent, ...status, refused: operationsIn(status.refused) });
      // A refusal may bring a conflict back.
      this.#showStored();
    });
    connection.onUser((user) => this.#switchTo(user));
    // W6. Writes of other sources wait for the stored operations.
    const first = this.#storage.insist(() => this.#present());
    void first.catch(ignore).finally(Outbox.of(connection).hold());
  }

  readonly execute = async (document: unknown, variables?: unknown, options?: OperationOptions): Promise<Result> => {
    try {
      const request = requestOf(document, variables, options);
      if (request.kind === 'subscription')
        throw badInput('execute runs queries and mutations: pass a subscription to watch');
      if (request.kind === 'mutation') return await this.#mutate(request, options);
      const query = ({ queries, mutations }: Opened) => mutations.settled().then(() => queries.run(request));
      return await this.#read(query, ({ extensions }) => extensions.source === 'device');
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
    let [watch, isStopped]: [Watch | undefined, boolean] = [undefined, false];
    const next = (result: Result) => isStopped || guarded(() => listener(result));
    const start = async () => {
      const request = requestOf(document, variables, options);
      if (request.kind === 'mutation')
        throw badInput('watch follows queries and subscriptions: pass a mutation to execute');
      watch = { request, next, ended: () => request.kind === 'subscription' && guarded(() => options?.onEnd?.()) };
      this.#watches.set(watch, undefined);
      await this.#present('latest');
      this.#start(watch);
    };
    start().catch((error: unknown) => next(failure(error)));
    return (): void => {
      isStopped = true;
      if (watch === undefined) return;
      this.#watches.get(watch)?.abort();
      this.#watches.delete(watch);
    };
  };

  readonly sync = (scope: unknown): { evict(): Promise<void> } => {
    const name = checkedName(scope);
    const set = async (isAdded: boolean) =>
      await (await this.#storage.insist(() => this.#onceKnown())).session.setScope(name, isAdded);
    // The sync reports its load only once the scope is stored.
    const adding = statusOf(this.connection).part();
    if (!this.#session?.shown.scopes.some((one) => nameOf(one) === withoutFiles(name)))
      adding.set({ loading: { loaded: 0 } });
    void set(true)
      .catch(ignore)
      .finally(() => adding.close());
    return { evict: () => set(false).catch(ignore) };
  };

  readonly preload = async (document: unknown, variables?: unknown, options?: OperationOptions): Promise<void> =>
    await preload(() => this.#onceKnown(), requestOf(document, variables, options));

  readonly evict = async (collection: unknown, id: unknown): Promise<boolean> => {
    const { later, mutations, queries } = await this.#present();
    return await mutations
      .settled()
      .then(async () => await (await later.get()).evict(collection, id))
      .finally(() => queries.saved());
  };

  readonly inspect = async (): Promise<Inspection> => await (await this.#present('latest')).queries.inspect();

  readonly checkUser = async (): Promise<void> => {
    this.#cookieUser?.check();
    await this.#present('latest').catch(ignore);
  };

  readonly synced = async (): Promise<void> => {
    while (!(await syncOnce(await this.#onceKnown())));
  };

  readonly basedOn = (): string => this.#session?.seen.basedOn() ?? nothingSeen;

  /** Not public: `tideline/next` puts results on screen that the server has rendered for a user. */
  readonly noteRendered = async (request: ClientRequest, result: Result): Promise<void> => {
    const { session } = await this.#onceKnown();
    if (session.user !== result.extensions.renderedFor) return;
    const answer = new ServerAnswer(result, request);
    session.seen.noteShown(answer);
    // On a first visit, the schema comes later. Only it tells the collection of a row that has no global id.
    await session.until(() => session.shown.engine !== undefined);
    session.seen.noteShown(answer);
  };

  readonly close = (): Promise<void> => {
    this.#closing ??= this.#close(false);
    return this.#closing;
  };

  readonly clear = async (): Promise<void> => {
    this.#closing ??= this.#close(true);
    for (const listener of this.#clearListeners.splice(0)) guarded(listener);
    await this.#closing;
    await this.#storage.unlock();
    if (this.#user !== undefined) await clearUser(this.#storage, this.#user);
    await this.#storage.close?.();
  };

  readonly onClear = (listener: () => void): void => void this.#clearListeners.push(listener);

  async #close(isCleared: boolean): Promise<void> {
    this.#stopWatches();
    if (isCleared) this.#emptyWatches();
    if (isCleared) this.files.follow(undefined);
    this.#later = undefined;
    this.#showStored();
    this.#watches.clear();
    this.#userKnown();
    this.#storage.end();
    await this.#line;
    await closeSession(await this.#opened, isCleared);
    await this.connection.dispose();
    await this.#storage.close?.();
  }

  /** V26. A mutation that fails or finds nothing without a token is kept for the user who was signed in last. */
  async #mutate(request: ClientRequest, options: OperationOptions | undefined): Promise<Result> {
    const former = this.#lastSignedIn;
    let maker: User | undefined;
    const run = ({ session, mutations, queries }: Opened) => {
      maker = session.user;
      return mutations.run(request, { ...options, onHoles: (holes) => queries.warnings.mutationTried(request, holes) });
    };
    const result = await this.#present().then(run).catch(failure);
    const mayBeFormer = !isSomebody(maker) && former === this.#lastSignedIn && this.connection.hasUsers;
    if (!mayBeFormer || !mayLackToken(request, result) || this.#closing) return result;
    const kept = this.#absence.keep(former, request, result).catch(ignore);
    // `close` waits for the line.
    this.#line = this.#line.then(() => kept);
    await kept;
    // The user may be back already.
    (await this.#opened)?.later.present?.handBack?.takeFailed();
    return result;
  }

  /**
   * V25. Reads again if the user has changed meanwhile.
   * @param isPrompt whether the answer came too soon for another call of an asynchronous `accessToken`
   */
  async #read<Value>(read: (opened: Opened) => Promise<Value>, isPrompt = (_: Value) => false): Promise<Value> {
    for (let count = 0; count < mostReads; count += 1) {
      const opened = await this.#present('latest');
      const answer = read(opened);
      const wasPrompt = await answer.then(isPrompt, () => true);
      const glance = this.connection.glance();
      if (glance === 'other' || (glance === 'unknown' && !wasPrompt)) await this.connection.presentUser();
      // Without a user, another tab has cleared the store, which a further read would create again.
      if (this.#user === undefined) throw new RequestError(cleared);
      if (opened.session === this.#session) return await answer;
    }
    throw unknownUser('the user keeps changing');
  }

  /**
   * The session of the user who is signed in now.
   * @param whose with `latest`, that of a user who signs in meanwhile serves too @throws {RequestError}
   */
  #present(whose: 'caller' | 'latest' = 'caller'): Promise<Opened> {
    if (this.#closing) return Promise.reject(closed());
    // W38. If the look fails, a user who signs in meanwhile must not get the call.
    const presumed = this.#user;
    let cause: unknown;
    const look = this.connection.presentUser((error) => {
      cause = error;
    });
    const unlocked = handled(this.#storage.unlock());
    const present = this.#line.then(async () => {
      await unlocked;
      const user = await look;
      if (this.#user === undefined) {
        const likely = user ?? (await likelyUser(this.connection, this.#storage));
        this.#switchTo(this.#user ?? likely);
      }
      const opened = await this.#opened;
      if (opened === undefined) this.#opening.set({ error: unknownUser(cause) });
      const isWanted = whose === 'latest' || opened?.session.user === (user ?? presumed ?? this.#user);
      if (opened === undefined || !isWanted) throw unknownUser(cause);
      return opened;
    });
    this.#line = present.catch(ignore);
    return present;
  }

  #onceKnown(): Promise<Opened> {
    const again = () => this.#hasUser.then(() => this.#present());
    return this.#present().catch((error: unknown) => (isLocked(error) ? Promise.reject(error) : again()));
  }

  #switchTo(user: User | undefined): void {
    if (user === this.#user || (this.#closing && this.#user !== undefined)) return;
    this.#user = user;
    if (user !== nobody) this.#lastSignedIn = user;
    const lastSignedIn = this.#lastSignedIn;
    this.#userKnown();
    this.#stopWatches();
    this.#opening.set({ loading: { loaded: 0 } });
    this.#session?.status.close();
    this.#session = this.#queries = this.#later = undefined;
    this.#showStored();
    this.files.follow(undefined);
    const opened: Promise<Opened | undefined> = this.#opened.then(async (former) => {
      await closeSession(former, false);
      if (user === undefined) return undefined;
      const next = await whileDialing(this.connection, user, this.#open(user, lastSignedIn));
      if (this.#opened !== opened) return next;
      this.#session = next.session;
      this.#queries = next.queries;
      this.#later = next.later;
      this.#showStored();
      this.#opening.set({ loading: undefined, error: undefined });
      for (const watch of [...this.#watches.keys()]) this.#start(watch);
      return next;
    });
    this.#opened = opened;
    void opened.finally(Outbox.of(this.connection).hold());
  }

  async #open(user: User, lastSignedIn: User | undefined): Promise<Opened> {
    const [{ connection }, storage] = [this, this.#storage];
    const lacksToken = user === nobody && connection.hasUsers;
    const formerUser = lacksToken ? await this.#absence.begin(lastSignedIn).catch(() => lastSignedIn) : undefined;
    const device = await deviceNameOf(storage, user);
    const session = new Session({
      ...{ connection, storage, user, device, resolvers: this.#resolvers },
      ...this.#checked,
      rowsChanged: (changes) => {
        queries.kept?.rowsChanged(changes);
        later.present?.files.rowsChanged(changes);
      },
      stored: () => {
        queries.wake();
        this.#showStored();
      },
      // The next call opens an empty store.
      cleared: () => {
        if (this.#user !== user) return;
        this.#switchTo(undefined);
        this.#emptyWatches();
      },
    });
    const { fileCacheBytes, sha256 } = this.#checked;
    const queries: Queries = new Queries(session, this.#chunk, storage, device, this.#checked);
    const later: LaterParts = new LaterParts(session, this.#chunk, {
      storage,
      device,
      fileSettings: { cacheBytes: fileCacheBytes, sha256, pauseChoice: this.files.pauseChoice },
      absence: this.#absence,
      keptValues: queries.kept,
    });
    const mutations = new Mutations(session, later, formerUser, this.#checked);
    await queries.open(session.open(() => later.open()));
    return { session, mutations, queries, later };
  }

  #showStored(): void {
    const manifest = this.#session?.autoSync && this.#session.store.copy.manifest?.manifest;
    if (manifest) this.#adopt(manifest.collections.map(({ name }) => name));
    this.conflicts.set(conflictsIn(this.#closing ? undefined : this.#session?.shown));
    const lastSyncedAt = this.#session?.store.copy.syncedAt;
    const parts = this.#later?.present;
    if (parts) this.files.follow(parts.files.userFiles);
    const lost = parts?.lost.entries ?? noLostRows;
    const status = this.status.get();
    if (lastSyncedAt !== status.lastSyncedAt || lost !== status.lost)
      this.status.set({ ...status, lastSyncedAt, lost });
  }

  #start(watch: Watch): void {
    if (this.#queries === undefined || !this.#watches.has(watch) || this.#watches.get(watch)) return;
    const ended = new AbortController();
    this.#watches.set(watch, ended);
    this.#queries.watch(watch, ended.signal);
  }

  #emptyWatches(): void {
    for (const { next } of [...this.#watches.keys()])
      next(resultFrom('device', { errors: cleared, extensions: { cleared: true } }));
  }

  #stopWatches(): void {
    for (const [watch, ended] of this.#watches) {
      ended?.abort();
      this.#watches.set(watch, undefined);
    }
  }
}

const ignore = (): void => {};
