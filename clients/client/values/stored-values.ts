/** The server's values for the kept queries, in the storage that all tabs share and in this tab's memory. */
import { type Address, type KeptValue, keyOfAddress, type ServerValues } from '../../device/values/server-values.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';

const prefix = 'values ';
const grantsKey = 'grants';

/** The values of one query. They are parsed at their first use, so that they do not slow down the start. */
export class QueryValues implements ServerValues {
  readonly json: string;
  #byKey: ReadonlyMap<string, KeptValue> | undefined;

  constructor(json: string) {
    this.json = json;
  }

  get byKey(): ReadonlyMap<string, KeptValue> {
    this.#byKey ??= new Map(JSON.parse(this.json).map((value: KeptValue) => [value.key, value]));
    return this.#byKey;
  }

  at(address: Address): unknown {
    return this.byKey.get(keyOfAddress(address))?.value;
  }
}

export class StoredValues {
  /** By the key of a kept query. */
  readonly all = new Map<string, QueryValues>();
  readonly #storage: DeviceStorage;
  /** Nothing is written after this signal, because a late write could outlast `clear`. */
  readonly #ended: AbortSignal;
  readonly #tell: TellTabs<readonly string[]>;
  readonly #unsaved = new Set<string>();

  /** @param heard is called once another tab has changed the values of some queries */
  constructor(storage: DeviceStorage, device: string, signal: AbortSignal, heard: (keys: readonly string[]) => void) {
    const hear = (keys: readonly string[]) =>
      void Promise.all(keys.map((key) => this.load(key))).then(() => heard(keys));
    this.#storage = storage;
    this.#ended = signal;
    this.#tell = joinTabs(`tideline values ${device}`, hear, signal);
    storage.onEnd((end) => {
      if (end === 'lost') for (const key of this.all.keys()) this.#unsaved.add(key);
    });
  }

  get isSaved(): boolean {
    return this.#unsaved.size === 0;
  }

  /** It never rejects, as the storage's state reports a failure. @param key by default, the values of all queries */
  async load(key = ''): Promise<void> {
    const found: Entries = await this.#storage.read(prefix + key).catch(() => new Map());
    if (this.#unsaved.has(key)) return;
    this.all.delete(key);
    for (const [name, json] of found) this.all.set(name.slice(prefix.length), new QueryValues(String(json)));
  }

  set(key: string, values: readonly KeptValue[]): void {
    const json = values.length > 0 ? JSON.stringify(values) : undefined;
    if (json === this.all.get(key)?.json) return;
    if (json === undefined) this.all.delete(key);
    else this.all.set(key, new QueryValues(json));
    this.#unsaved.add(key);
  }

  clear(): void {
    for (const key of this.all.keys()) this.set(key, []);
  }

  /** @throws {StorageError} the next call tries again */
  async save(): Promise<void> {
    if (this.isSaved || this.#ended.aborted) return;
    const keys = [...this.#unsaved];
    const entries = new Map(keys.map((key) => [prefix + key, this.all.get(key)?.json]));
    await this.#storage.update([], () => entries, { durability: 'relaxed' });
    for (const key of keys) if (entries.get(prefix + key) === this.all.get(key)?.json) this.#unsaved.delete(key);
    this.#tell(keys);
  }

  /**
   * Stores the user's grants, the hashes of what their rights depend on. If a previous grant is missing, the user may
   * have lost access, so the same transaction deletes all values.
   * @returns whether the values were deleted
   * @throws {StorageError}
   */
  async replaceGrants(grants: ReadonlySet<string>): Promise<boolean> {
    let isLoss = false;
    await this.#storage.update([grantsKey], (found) => {
      const former = found.get(grantsKey);
      isLoss = Array.isArray(former) && former.some((grant) => !grants.has(grant));
      const entries = new Map<string, unknown>([[grantsKey, [...grants]]]);
      if (isLoss) for (const key of this.all.keys()) entries.set(prefix + key, undefined);
      return entries;
    });
    if (isLoss) this.clear();
    return isLoss;
  }
}
