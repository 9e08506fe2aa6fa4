/** Which scopes a device wants: those in the options of its open tabs, and those that the app has added. */
import { syncLimits } from '../../../common/limits/devices.ts';
import { memoized } from '../../../common/memoized.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { jsonFieldsOf } from '../../connection/json.ts';
import { badInput, type RequestError } from '../../connection/request-error.ts';
import type { LoadedScope } from '../../device/engine-types.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';

/** A scope as canonical JSON. Only the names of `checkedName` have `files`. */
export type ScopeName = string;

export interface KeyedScope extends LoadedScope {
  /** Identifies one load of the scope. After an eviction, the scope comes back under another key. */
  readonly key: string;
  /** Whether the rows are of a spoke's own collection, which the hub does not have. */
  readonly isLocal?: boolean | undefined;
  /** While the device syncs at a spoke: the hub's token at which the rows that the spoke lacks were last synced. */
  readonly keptAt?: string | undefined;
}

export const nameOf = memoized(
  ({ collection, where, orderBy, first, isDerived }: LoadedScope): ScopeName =>
    canonicalJson({
      collection,
      ...(where && Object.keys(where).length > 0 && { where }),
      ...(orderBy && orderBy.length > 0 && { orderBy }),
      ...(first !== undefined && { first }),
      ...(isDerived && { isDerived }),
    }),
);

/** The name without the option `files`. It identifies the rows, which stay when only that option changes. */
export const withoutFiles = (name: ScopeName): ScopeName => nameOf(JSON.parse(name));

/** @throws {RequestError} */
export function checkedName(scope: unknown): ScopeName {
  const { collection, where, orderBy, first, files, ...others } = jsonFieldsOf(Object(scope), ['sync']);
  const [other] = Object.keys(others);
  if (typeof collection !== 'string') throw badInput('sync.collection: give each scope the name of a collection');
  if (other !== undefined)
    throw badInput(`sync.${other}: a scope has only collection, where, orderBy, first and files`);
  if (where != null && (typeof where !== 'object' || Array.isArray(where)))
    throw badInput(`sync.where: give ${collection} a filter, such as { status: { eq: 'OPEN' } }`);
  if (files != null && typeof files !== 'boolean') throw badInput(`sync.files: give ${collection} true or false`);
  const name = nameOf({ collection, where: Object(where), ...checkedWindow(collection, orderBy, first) });
  return files ? canonicalJson({ ...JSON.parse(name), files }) : name;
}

function checkedWindow(collection: string, orderBy: unknown, first: unknown): Pick<LoadedScope, 'orderBy' | 'first'> {
  if (orderBy == null && first == null) return {};
  const most = syncLimits.windowRows;
  if (typeof first !== 'number' || !Number.isInteger(first) || first < 1 || first > most)
    throw badInput(`sync.first: give the window of ${collection} 1 to ${most} rows, or leave orderBy out too`);
  const fields: readonly unknown[] = [orderBy ?? []].flat();
  if (fields.some((field) => typeof field !== 'object' || Object.keys(field ?? {}).length !== 1))
    throw badInput(`sync.orderBy: give ${collection} one field, such as { sentAt: 'DESC' }, or a list of these`);
  return { orderBy: fields.map(Object), first };
}

/** The sizes to which windows grow. */
export type WindowSizes = readonly (readonly [name: ScopeName, size: number])[];

export const tooManyScopes = (): RequestError =>
  badInput(`sync: a device may have ${syncLimits.scopes} scopes: evict some, or join them with the filter \`in\``);

/** A scope that is too large is not tried again, because each attempt would load all the rows again. */
const isTooLarge = ({ code }: RequestError) => code === 'PAYLOAD_TOO_LARGE';

const addedKey = 'scopes';

/** The cast is safe, because only this file writes the entry. */
const addedIn = (found: Entries) => (found.get(addedKey) ?? []) as readonly ScopeName[];

export class WantedScopes {
  /** The scopes in the option `sync` of this tab and of the others. */
  readonly declared: Set<ScopeName>;
  /**
   * The scopes that the server has refused. They are left out until the next connection, or until the app adds them
   * again.
   */
  readonly refused = new Map<ScopeName, RequestError>();
  /** Whether the added scopes have been read from the storage. */
  isLoaded = false;
  readonly #storage: DeviceStorage;
  #added: readonly ScopeName[] = [];
  /** By the name of its rows, each scope that the app has added or evicted while the storage failed. */
  readonly #unsaved = new Map<ScopeName, ScopeName | 'evicted'>();
  readonly #sizes = new Map<ScopeName, number>();
  /** The scopes that this tab was the first to add, until their first refusal. */
  readonly #new = new Set<ScopeName>();

  constructor(storage: DeviceStorage, declared: readonly ScopeName[]) {
    this.#storage = storage;
    this.declared = new Set(declared);
  }

  get names(): readonly ScopeName[] {
    return [...this.#wanted()].filter((name) => !this.refused.has(name));
  }

  /** The scopes whose attachments are wanted, too. */
  get withFiles(): ReadonlySet<ScopeName> {
    return new Set([...this.declared, ...this.#added].filter((name) => JSON.parse(name).files).map(withoutFiles));
  }

  get sizes(): WindowSizes {
    return [...this.#sizes];
  }

  /** A window never shrinks: it keeps its size until the tab closes, or the app evicts it. */
  grow(sizes: WindowSizes): void {
    for (const [name, size] of sizes) this.#sizes.set(name, Math.max(size, this.#sizes.get(name) ?? 0));
  }

  /** @throws {StorageError} */
  async load(): Promise<void> {
    this.#added = this.#withUnsaved(addedIn(await this.#storage.read(addedKey)));
    this.#loaded();
  }

  /** Treats a scope as added while the storage cannot tell, so that a failed read does not evict its rows. */
  assume(name: ScopeName): void {
    if (!this.names.includes(name)) this.#added = [...this.#added, name];
  }

  /**
   * @returns whether the caller should remove the scope from the added ones. A scope that has loaded before stays,
   * unless it is too large, because the next deploy may accept it again.
   */
  refuse(name: ScopeName, error: RequestError, hasRows: boolean): boolean {
    this.refused.set(name, error);
    return (this.#new.delete(name) && !hasRows) || isTooLarge(error);
  }

  /** @returns the scopes that get another try */
  forgetRefusals(): readonly ScopeName[] {
    const wanted = this.#wanted();
    const names = [...this.refused].flatMap(([name, error]) => (wanted.has(name) && !isTooLarge(error) ? [name] : []));
    for (const name of names) this.refused.delete(name);
    return names;
  }

  /** @throws {StorageError} and then the change holds in memory, until the next `save` */
  set(name: ScopeName, isAdded: boolean): Promise<void> {
    const rows = withoutFiles(name);
    const isSameScope = (other: ScopeName) => withoutFiles(other) === rows;
    if (isAdded && !this.#added.some(isSameScope)) this.#new.add(rows);
    this.#unsaved.set(rows, isAdded ? name : 'evicted');
    return this.save();
  }

  /** Call it in a task of the store, so that no change comes between. @throws {StorageError} */
  async save(): Promise<void> {
    this.#added = this.#withUnsaved(this.#added);
    await this.#storage.update([addedKey], (found) => {
      this.#added = this.#withUnsaved(found.has(addedKey) ? addedIn(found) : this.#added);
      this.#loaded();
      return new Map([[addedKey, this.#added]]);
    });
    this.#unsaved.clear();
  }

  get isSaved(): boolean {
    return this.#unsaved.size === 0;
  }

  #withUnsaved(names: readonly ScopeName[]): readonly ScopeName[] {
    const byRows = new Map([...names.map((name) => [withoutFiles(name), name] as const), ...this.#unsaved]);
    return [...byRows.values()].filter((name) => name !== 'evicted');
  }

  #loaded(): void {
    const wanted = this.#wanted();
    this.isLoaded = true;
    for (const name of this.#sizes.keys()) if (!wanted.has(name)) this.#sizes.delete(name);
  }

  #wanted(): ReadonlySet<ScopeName> {
    return new Set([...this.declared, ...this.#added].map(withoutFiles));
  }
}
