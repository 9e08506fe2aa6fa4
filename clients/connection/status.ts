/** What an app shows of its synchronization. A connection adds up its collections, and these add up their parts. */
import { memoized } from '../../common/memoized.ts';
import { RequestError } from './request-error.ts';
import { type Store, WritableStore } from './store.ts';

export interface SyncStatus<Row = unknown> {
  readonly isConnected: boolean;
  /** How many writes of the present user the server does not have, stored ones too. */
  readonly waiting: number;
  /** Undefined once the rows have caught up with the server. */
  readonly loading: { readonly loaded: number; readonly total?: number } | undefined;
  /** Why it waits, if the network is not the reason. */
  readonly error: RequestError | undefined;
  /** Each stays until it is dismissed: across reloads, if its collection is stored. */
  readonly refused: readonly RefusedWrite<Row>[];
  /** The waiting mutations of a device client, oldest first. */
  readonly unsent?: readonly UnsentOperation[];
}

export interface UnsentOperation {
  /** The same as `extensions.id` of the mutation's result, and as its `id` in `refused`. */
  readonly id: string;
  readonly document: string;
  readonly operationName: string | undefined;
  readonly variables: Readonly<Record<string, unknown>>;
  /** By the device's clock, in milliseconds since 1970. */
  readonly queuedAt: number;
  /** Why an attempt last failed, unless the device was only offline. */
  readonly error: RequestError | undefined;
  /**
   * Takes the mutation back. Once an attempt has begun, this waits for the server.
   * @returns false if the mutation was committed @throws {RequestError} the storage fails, or the client closes first
   */
  readonly cancel: () => Promise<boolean>;
}

export interface RefusedRow<Row> {
  readonly _id: string;
  /** Undefined if the write inserted the row. */
  readonly before: Row | undefined;
  /** Undefined if the write deleted the row. */
  readonly after: Row | undefined;
}

export interface RefusedWrite<Row = unknown> {
  readonly id: string;
  /** The name of the collection on the server. */
  readonly collection: string;
  readonly rows: readonly RefusedRow<Row>[];
  readonly error: RequestError;
  readonly dismiss: () => Promise<void>;
}

export interface Variant {
  readonly value: unknown;
  /** As in ISO 8601. */
  readonly writtenAt: string;
  readonly replica: string;
}

/** Values that were written to one field by people who had not seen each other's. */
export interface Conflict {
  /** A keypath, such as `address.city`. */
  readonly path: string;
  readonly shown: Variant;
  readonly retained: readonly Variant[];
}

export type ConflictsById = Pick<ReadonlyMap<string, readonly Conflict[]>, 'get'>;

/** What both adapters give an app for a collection. */
export interface Synced<Row = unknown> {
  readonly status: Store<SyncStatus<Row>>;
  /** By `_id`, of the rows that have any. */
  readonly conflicts: Store<ReadonlyMap<string, readonly Conflict[]>>;
  /** Ends a conflict by writing a value, which may be the shown one. It is a write like any other, also offline. */
  readonly settle: (id: string, path: string, value: unknown) => Promise<void>;
}

type Own<Row> = Omit<SyncStatus<Row>, 'isConnected'>;

const quiet: Own<never> = { waiting: 0, loading: undefined, error: undefined, refused: [] };

export class Status<Row = unknown> implements Store<SyncStatus<Row>> {
  readonly #store = new WritableStore<SyncStatus<Row>>({ ...quiet, isConnected: false });
  readonly #parts = new Set<Status<Row>>();
  #whole: Status | undefined;
  #own: Own<Row> = quiet;
  #isConnected = false;

  readonly get = this.#store.get;
  readonly subscribe = this.#store.subscribe;

  /** A status that counts in this one until it is closed. Whatever reports something takes a part of its own. */
  part<PartRow extends Row = Row>(): Status<PartRow> {
    const part = new Status<PartRow>();
    this.add(part);
    return part;
  }

  /** Lets a part count, also one that was closed. */
  add(part: Status<Row>): void {
    this.#parts.add(part);
    part.#whole = this;
    part.setConnected(this.#isConnected);
    this.#update();
  }

  close(): void {
    const whole = this.#whole;
    this.#whole = undefined;
    if (whole === undefined) return;
    whole.#parts.delete(this);
    whole.#update();
  }

  /** Members that are left out stay as they are. */
  set(change: Partial<Own<Row>>): void {
    this.#own = { ...this.#own, ...change };
    this.#update();
  }

  /** Holds for all parts, too. */
  setConnected(isConnected: boolean): void {
    this.#isConnected = isConnected;
    for (const part of this.#parts) part.setConnected(isConnected);
    this.#update();
  }

  #update(): void {
    const former = this.get();
    const all = [this.#own, ...Array.from(this.#parts, (part) => part.get())];
    const loading = together(all.flatMap((part) => part.loading ?? []));
    const refused = all.flatMap((part) => part.refused);
    const isAsFar = loading?.loaded === former.loading?.loaded && loading?.total === former.loading?.total;
    const areSame = refused.length === former.refused.length && refused.every((one, at) => one === former.refused[at]);
    const unsent = all.find((part) => part.unsent)?.unsent;
    const next: SyncStatus<Row> = {
      isConnected: this.#isConnected,
      waiting: all.reduce((sum, { waiting }) => sum + waiting, 0),
      loading: isAsFar ? former.loading : loading,
      error: mostUrgent(
        all.flatMap(({ error }) => error ?? []),
        former.error,
      ),
      refused: areSame ? former.refused : refused,
      ...(unsent && { unsent }),
    };
    const isSame = Object.entries(next).every(([name, value]) => value === Reflect.get(former, name));
    if (isSame && unsent === former.unsent) return;
    this.#store.set(next);
    if (this.#whole !== undefined) this.#whole.#update();
  }
}

/**
 * Chooses the error that the status shows. Unstored writes are at risk, but they cannot be sent without their user. So
 * neither a storage error nor a missing sign-in hides the other.
 */
function mostUrgent(all: readonly RequestError[], former: RequestError | undefined): RequestError | undefined {
  const isOfStorage = ({ extensions }: RequestError['errors'][number]) => extensions?.code === 'STORAGE_FAILED';
  const ofUser = all.find(({ code }) => code === 'UNAUTHENTICATED');
  const ofStorage = all.find(({ errors }) => errors.some(isOfStorage));
  // An app reloads at this error, which would lose unstored writes. So it yields to that of the storage.
  const ofUpgrade = all.find(({ code }) => code === 'UPGRADE_REQUIRED');
  if (!ofUser || !ofStorage || ofStorage.code === ofUser.code) return ofStorage ?? ofUpgrade ?? ofUser ?? all[0];
  const both = new RequestError([...ofUser.errors, ...ofStorage.errors]);
  return both.message === former?.message ? former : both;
}

/** The `loading` of a part that counts no rows. It leaves the total of other parts as it is. */
export const uncounted = { loaded: 0 } as const;

/** The total is known if that of each load is. */
function together(all: readonly NonNullable<SyncStatus['loading']>[]): SyncStatus['loading'] {
  const loads = all.filter((load) => load !== uncounted);
  if (loads.length === 0) return all[0];
  const loaded = loads.reduce((sum, load) => sum + load.loaded, 0);
  const total = loads.reduce((sum, load) => sum + (load.total ?? Number.NaN), 0);
  return Number.isNaN(total) ? { loaded } : { loaded, total };
}

/** The side of `connection.status` that adapters write to. */
export const statusOf = /* @__PURE__ */ memoized((_connection: object) => new Status());
