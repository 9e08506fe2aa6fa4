/** The public types of the device client. */
import type { DocumentNode, GraphQLFormattedError } from 'graphql';
import type { Connection, ConnectionOptions } from '../../connection/connection.ts';
import type { ConflictsById, RefusedWrite, SyncStatus, UnsentOperation } from '../../connection/status.ts';
import type { Store } from '../../connection/store.ts';
import type { Files, NativeSha256 } from '../../files/file-types.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { AnyCollections, Optimistic, Resolvers, Scope } from './collection-types.ts';
import type { Inspection } from './inspection.ts';

export type * from './inspection.ts';
export type { UnsentOperation };

type Fields = Record<string, unknown>;

/** Text, or a document as `gql`, GraphQL Code Generator and gql.tada make it. */
export type Document<Data = Fields, Variables = Fields> = (string | DocumentNode | { toString(): string }) & {
  readonly __apiType?: ((variables: Variables) => Data) | undefined;
};

export interface Result<Data = Fields> {
  readonly data?: Data | null | undefined;
  readonly errors?: readonly GraphQLFormattedError[] | undefined;
  readonly extensions: {
    readonly source: 'device' | 'server';
    /** Of a queued mutation, as in `status.unsent` and `status.refused`. */
    readonly id?: string;
    /** The mutation is queued. The caller or a selected field needed the server's result, which did not come. */
    readonly pending?: boolean;
    /** Of a pending mutation: the fields that are null because only the server has their values, and why. */
    readonly missing?: readonly GraphQLFormattedError[];
    /** The result has a value from the server that may be outdated. */
    readonly stale?: boolean;
    /** The result may lack rows. */
    readonly partial?: boolean;
    readonly [name: string]: unknown;
  };
}

/** Whose result a mutation resolves with. Offline, or after 15 seconds, the device's stands in for the server's. */
export type WaitFor = 'device' | 'server';

export interface OperationOptions {
  readonly operationName?: string | undefined;
  /** The document's id in a manifest of trusted documents, if that has another text. */
  readonly documentId?: string | undefined;
  /** For a mutation: what `client.basedOn()` gave when the user began the edit. */
  readonly basedOn?: string | undefined;
  /** For a mutation. By default, that of the client. */
  readonly waitFor?: WaitFor | undefined;
  /** For a mutation: false if its caller is sure to show a refusal. By default, that of the client. */
  readonly listRefusals?: boolean | undefined;
  /** For a mutation: is called just before its effect first shows, and never if it has no effect on the device. */
  readonly onShown?: (() => void) | undefined;
  /** For a query: online, its first answer is no older than the server's at the call. */
  readonly fresh?: boolean | undefined;
  /** For a query: offline, it answers from the rows that are there. By default, that of the client. */
  readonly partial?: boolean | undefined;
  /** Sent with a mutation, also from the queue, and with a query that `execute` asks the server. Not with a watch. */
  readonly headers?: Readonly<Record<string, string | null | undefined>> | undefined;
}

export interface WatchOptions extends OperationOptions {
  /** Is called if the server ends a subscription for good. */
  readonly onEnd?: () => void;
}

export interface RefusedOperation extends RefusedWrite {
  readonly document: string;
  readonly operationName: string | undefined;
  readonly variables: Readonly<Fields>;
  /** What the server's resolver returned, if it has skipped the mutation. */
  readonly result: Pick<Result, 'data'> | undefined;
  /** The ids of the files that it names. The device keeps them for `client.files.get`. */
  readonly files: readonly string[];
  /**
   * Queues the operation again, and dismisses this entry unless the result has errors.
   * @param document replaces one that the server's schema no longer has
   */
  readonly retry: (variables?: Readonly<Fields>, document?: Document<unknown, never>) => Promise<Result>;
}

export interface LostRow {
  readonly _id: string;
  /** As the device last had it, with the stored names of its fields. */
  readonly before: Readonly<Fields>;
  /** As the site had it at the last check. Undefined if the document is gone. */
  readonly after: Readonly<Fields> | undefined;
}

export interface LostRows {
  readonly id: string;
  readonly collection: string;
  readonly rows: readonly LostRow[];
  /** How many further rows may be lost. The user may no longer read them, so the device has dropped them. */
  readonly withheld: number;
  /** The ids of the rows' files. The device keeps those that it has, for `client.files.get` and for mutations. */
  readonly files: readonly string[];
  readonly dismiss: () => Promise<void>;
}

export interface ClientStatus extends SyncStatus {
  readonly refused: readonly RefusedOperation[];
  /** When the rows were last known to be up to date, in milliseconds since 1970. Undefined before the first sync. */
  readonly lastSyncedAt?: number | undefined;
  /** The waiting mutations, oldest first. */
  readonly unsent: readonly UnsentOperation[];
  /** Confirmed rows that the site has lost, as in a restore. Each entry stays until it is dismissed. */
  readonly lost: readonly LostRows[];
  /** While the storage is unavailable, the client works online without it, and `error` says why. */
  readonly storage: 'ready' | 'opening' | 'unavailable';
  /** The address in use, as the option `url` gives it. */
  readonly url: string;
}

/** What `autoSync` may keep for one user. The least recently used queries go first. */
export interface AutoSyncBudget {
  /** By default, 50 MiB. */
  readonly bytes?: number | undefined;
  /** By default, 1,000. A query counts once for each set of variables. */
  readonly queries?: number | undefined;
}

/** One transition of a state machine of the client, as JSON. It has no values of rows or variables. */
export interface LogEntry {
  /** By the device's clock, in milliseconds since 1970. */
  readonly at: number;
  readonly machine: 'watch' | 'mutation' | 'tab' | 'storage' | 'address';
  /** The same in all entries of one watch, mutation, tab, storage or list of addresses. */
  readonly id: number;
  /** The name of the GraphQL operation, if it has one. */
  readonly operation?: string | undefined;
  readonly from: string;
  readonly event: string;
  readonly to: string;
  /** What the client does because of the transition. */
  readonly effects: readonly string[];
  /** Flags, counts and error codes that explain the transition. */
  readonly details?: Readonly<Record<string, string | number | boolean | undefined>> | undefined;
}

export type Log = (entry: LogEntry) => void;

export interface ClientOptions<Collections = AnyCollections> extends Omit<ConnectionOptions, 'url'> {
  /**
   * The address of the GraphQL endpoint, absolute or relative to the page. A function is called again whenever the
   * server at the last address did not answer. A list has addresses of one site, or of a spoke and its hub: the client
   * uses the first that works, and returns to a better one.
   */
  readonly url: ConnectionOptions['url'] | readonly string[];
  /** By default, memory. */
  readonly storage?: DeviceStorage | undefined;
  readonly sync?: readonly Scope<Collections>[] | undefined;
  /** Keeps what the app's queries read. By default, true unless the app gives `sync`. */
  readonly autoSync?: boolean | AutoSyncBudget | undefined;
  /** By type and field: the custom fields, queries and mutations that the device runs as the server does. */
  readonly resolvers?: NoInfer<Resolvers<Collections>> | undefined;
  /** A short form of `resolvers.Mutation`, for mutations whose resolver stays at the server. */
  readonly optimistic?: Optimistic<Collections> | undefined;
  /** By default, `'server'`. */
  readonly waitFor?: WaitFor | undefined;
  /** Whether `status.refused` also lists a refusal that the caller gets. By default, true. */
  readonly listRefusals?: boolean | undefined;
  /** Offline, a query that the scopes do not cover answers from the rows that are there. */
  readonly partial?: boolean | undefined;
  /**
   * For Apollo, urql and Relay. An unsent write that lacks a non-null value of the server shows only once the server
   * has it. By default it shows at once, with `null` in that field.
   */
  readonly strictNonNull?: boolean | undefined;
  /** How many bytes of files a user's device keeps, unless the server lacks more. By default, 1 GiB. */
  readonly fileCacheBytes?: number | undefined;
  /** A native hash for files, where `crypto.subtle` is missing, as in React Native. */
  readonly sha256?: NativeSha256 | undefined;
  /** Gets each transition of a watch, a mutation, the tab, the storage and the address, as a trace for a report. */
  readonly log?: Log | undefined;
}

export interface Client<Collections = AnyCollections> {
  /** For presence and Yjs. */
  readonly connection: Connection;
  readonly status: Store<ClientStatus>;
  readonly files: Files;
  /** Runs a query or mutation. Never rejects. A mutation resolves once the device has stored it. */
  execute<Data = Fields, Variables = Fields>(
    document: Document<Data, Variables>,
    variables?: NoInfer<Variables>,
    options?: OperationOptions,
  ): Promise<Result<Data>>;
  /** Calls the listener with each result of a query or subscription. @returns a function that stops the watch */
  watch<Data = Fields, Variables = Fields>(
    document: Document<Data, Variables>,
    variables: NoInfer<Variables> | undefined,
    listener: (result: Result<Data>) => void,
    options?: WatchOptions,
  ): () => void;
  /** Adds a scope, which stays across restarts until it is evicted. */
  sync(scope: Scope<Collections>): { evict(): Promise<void> };
  /** Resolves when all is sent, and all scopes and files have caught up. @throws {RequestError} a scope is refused */
  synced(): Promise<void>;
  /** Names what the device shows now. A value that arrives later conflicts with a mutation that is based on it. */
  basedOn(): string;
  /**
   * Resolves when all is stored and closed. It first sends the writes that no storage keeps.
   * @throws {NotSentError} the client is closed, and some of its mutations are lost
   */
  close(): Promise<void>;
  /** Closes the client, and deletes all that the storage has of the present user, unsent writes too. */
  clear(): Promise<void>;
  /** Calls the listener when this client's `clear` begins, so that a cache can drop the user's data. */
  onClear(listener: () => void): void;
  /** For `useConflicts`. A row is named by its global `id`, or by an `_id` that no other collection has. */
  readonly conflicts: Store<ConflictsById>;
  /** Resolves once all that a query needs offline is stored. @throws {RequestError} it does not fit, or is invalid */
  preload<Variables = Fields>(
    document: Document<unknown, Variables>,
    variables?: NoInfer<Variables>,
    options?: OperationOptions,
  ): Promise<void>;
  /**
   * Forgets a document on this device, with the kept queries that read it.
   * @returns false if a declared scope, a watch or an unsent mutation needs the document
   */
  evict(collection: Scope<Collections>['collection'], id: string): Promise<boolean>;
  /** Call it after a sign-in or sign-out. Resolves once the device has changed over. Offline, the user stays. */
  checkUser(): Promise<void>;
  /** Tells what the device holds, and why the server answers a watch. */
  inspect(): Promise<Inspection>;
}

/** What the adapters of GraphQL libraries need, whatever the collections are. */
export type OperationClient = Omit<Client, 'sync' | 'files' | 'preload' | 'evict' | 'inspect' | 'checkUser'>;
