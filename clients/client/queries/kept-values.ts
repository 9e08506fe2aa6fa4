/**
 * V89. With `autoSync`, the server's last answer to a query is in memory until the query's scopes have loaded. The
 *      values of its remaining holes are then stored, but only those whose documents are all rows on the device.
 * V90. A value goes with one of these rows, with its query, and with one of the user's grants.
 */
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import type { RowUpdate } from '../../../device/engine-types.ts';
import type { IdRead } from '../../../device/reads.ts';
import { ServerAnswer } from '../../../device/values/server-answer.ts';
import { isData, type KeptValue, type ServerValues } from '../../../device/values/server-values.ts';
import { probes } from '../../connection/documents.ts';
import { storageErrorOf } from '../../storage/storage.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { type ClientRequest, requestOf } from '../requests.ts';
import { ServerWatch } from '../server-watch.ts';
import type { Session } from '../session.ts';
import type { Result } from '../types.ts';
import type { StoredValues } from './stored-values.ts';
import { ValueRefresh } from './value-refresh.ts';
import { ValueWatches } from './value-watches.ts';

/** Between two rounds of storing, as a live query may change many times a second. */
const restMilliseconds = 250;

const ignore = (): void => {};

interface Reads {
  /** The watches of this tab. */
  readonly mounted: ReadonlySet<ClientRequest>;
  /** Some values of this query stay in memory. */
  unstorable(request: ClientRequest): void;
}

export class KeptValues {
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  readonly #stored: StoredValues;
  readonly #refresh: ValueRefresh;
  readonly #watches: ValueWatches;
  readonly #reads: Reads;
  /** By key, oldest first: the answers of which the storage lacks something. */
  readonly #answers = new Map<string, ServerAnswer>();
  /** The keys of the answers that no round has finished with. */
  readonly #due = new Set<string>();
  #mayLackRows = false;
  #round: Promise<void> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #restsUntil = 0;
  #grantsWatch: ServerWatch | undefined;
  #grants: readonly string[] = [];

  constructor(session: Session, autoSync: AutoSync, stored: StoredValues, reads: Reads) {
    const { status } = session.connection;
    this.#session = session;
    this.#autoSync = autoSync;
    this.#stored = stored;
    this.#reads = reads;
    this.#refresh = new ValueRefresh(session, autoSync, this);
    this.#watches = new ValueWatches(session, autoSync, {
      unmounted: () => this.#unmounted(),
      take: (request, answer) => this.take(request, answer),
      failed: (key) => this.#refresh.outdate([key]),
    });
    autoSync.bytesOf = (key) => stored.all.get(key)?.json.length ?? 0;
    autoSync.onDrop((keys) => this.#drop(keys));
    autoSync.addWork((key) => this.#complete(key));
    let wasConnected = status.get().isConnected;
    const leave = status.subscribe(() => {
      const { isConnected } = status.get();
      if (isConnected && !wasConnected) this.#refresh.outdateAll();
      if (isConnected !== wasConnected) this.#watches.wake();
      wasConnected = isConnected;
    });
    const rounds = setInterval(() => this.#refresh.outdate(stored.all.keys()), serverValueLimits.refreshMilliseconds);
    // Node may end meanwhile.
    rounds.unref?.();
    autoSync.signal.addEventListener('abort', () => {
      leave();
      clearInterval(rounds);
      clearTimeout(this.#timer);
      this.#grantsWatch?.stop();
    });
  }

  /** Call it once the kept queries and their values are loaded. */
  open(): void {
    this.#drop([...this.#stored.all.keys()].filter((key) => !this.#autoSync.queries.has(key)));
    this.#checkRows();
    this.#refresh.outdateAll();
  }

  of(request: ClientRequest): ServerValues | undefined {
    const key = this.#autoSync.keyOf(request);
    return this.#answers.get(key) ?? this.#stored.all.get(key);
  }

  /** Whether a query has all its scopes, and yet would have errors offline. */
  async lacksValues(request: ClientRequest): Promise<boolean> {
    if (request.kind !== 'query' || this.#autoSync.verdictOn(request) !== 'synced') return false;
    const local = await this.#session.shown.query({ ...request, values: this.of(request) });
    return local.kind === 'uncovered' && local.merged?.unfilled.length !== 0;
  }

  unwatched(): readonly string[] {
    return this.#watches.unwatched;
  }

  /** An answer without `data` says nothing about the values. */
  take(request: ClientRequest, answer: ServerAnswer): void {
    const key = this.#autoSync.keyOf(request);
    if (answer.result.data === undefined) return;
    this.#refresh.outdated.delete(key);
    this.#answers.delete(key);
    this.#answers.set(key, answer);
    this.#due.add(key);
    const [oldest = key] = this.#answers.keys();
    if (this.#answers.size > serverValueLimits.answers) {
      if (this.#due.has(oldest)) this.#refresh.outdated.add(oldest);
      this.#forget(oldest);
    }
    this.wake();
  }

  rowsChanged(changes: readonly RowUpdate[]): void {
    const left = changes.flatMap(([collection, id, row]) => (row ? [] : { collection, id }));
    for (const [key, answer] of this.#answers) {
      if (left.some((row) => answer.contains(row))) {
        this.#forget(key);
        this.#refresh.outdated.add(key);
      } else if (!this.#due.has(key) && changes.some(([collection, id]) => answer.contains({ collection, id }))) {
        // The answer may have come before the confirmation of a row that the user has created.
        this.#due.add(key);
        this.wake();
      }
    }
    if (left.length > 0) this.#checkRows();
  }

  dropStored(key: string): void {
    this.#stored.set(key, []);
    this.wake();
  }

  /** Another tab has stored or dropped values. Its drop may have come after this tab's refresh. */
  heard(keys: readonly string[]): void {
    this.#refresh.check(keys);
    this.#autoSync.derived?.changed();
    this.#checkRows();
  }

  /** The scopes, the mounted queries or the lead may have changed. */
  wake(): void {
    const { signal, reader } = this.#session;
    if (signal.aborted) return;
    this.#refresh.wake();
    this.#watches.wake();
    if (this.#stored.all.size > 0 || this.#answers.size > this.#due.size) this.#grantsWatch ??= this.#watchGrants();
    if (this.#due.size === 0 && this.#stored.isSaved && !(this.#mayLackRows && reader)) return;
    this.#timer ??= setTimeout(() => this.save().catch(ignore), Math.max(0, this.#restsUntil - performance.now()));
  }

  /**
   * V91. For `synced`: asks again for the stored values that this tab does not show. They may quote a document that is
   * gone or hidden, and only the server knows that.
   * @returns whether there were any
   */
  async refreshUnmounted(): Promise<boolean> {
    const keys = this.#unmounted();
    for (const key of keys) {
      await this.#refresh.replace(key);
      // A tab holds only so many answers that are not stored yet.
      if (this.#due.size >= serverValueLimits.answers) await this.save().catch(ignore);
    }
    return keys.length > 0;
  }

  /** Stores all that can be stored now. @throws {StorageError} */
  save(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#round = this.#round.catch(ignore).then(async () => {
      for (const key of [...this.#due]) await this.#keep(key);
      if (this.#mayLackRows && this.#session.reader) this.#prune();
      if (!this.#stored.isSaved) this.#restsUntil = performance.now() + restMilliseconds;
      await this.#stored.save();
    });
    return this.#round;
  }

  async #keep(key: string): Promise<void> {
    const autoSync = this.#autoSync;
    const request = autoSync.queries.get(key)?.request;
    const answer = this.#answers.get(key);
    if (request === undefined || answer === undefined) return this.#forget(key);
    const verdict = autoSync.verdictOn(request);
    if (verdict === 'loading') return;
    const local = await this.#session.shown.query({ ...request, values: answer, keepsValues: true });
    if (this.#answers.get(key) !== answer) return;
    const mayStore = verdict === 'synced' && answer.isIdentified;
    const values = local.kind === 'answered' ? [] : mayStore ? local.merged?.kept : undefined;
    if (values) autoSync.follow(key, this.#documentsIn(values));
    if (autoSync.verdictOn(request) === 'loading') return;

    const storable = values?.filter((value) => this.#hasRowsOf(value)) ?? [];
    const fits = JSON.stringify(storable).length <= serverValueLimits.characters;
    const formerBytes = autoSync.bytesOf(key);
    this.#stored.set(key, fits ? storable : []);
    // V68. The budget counts the values.
    if (autoSync.bytesOf(key) > formerBytes) autoSync.derived?.changed();
    this.#due.delete(key);
    if (fits && storable.length === values?.length) this.#answers.delete(key);
    else if (verdict === 'synced' && this.#session.shown.operationCount === 0) this.#reads.unstorable(request);
    this.wake();
  }

  /** Those that a scope can follow. */
  #documentsIn(values: readonly KeptValue[]): readonly IdRead[] {
    const known = new Set(this.#session.store.copy.manifest?.manifest.collections.map(({ name }) => name));
    return values.flatMap(({ documents }) => documents).filter(({ collection }) => known.has(collection));
  }

  #hasRowsOf({ owner, documents }: KeptValue): boolean {
    return this.#has(owner) && documents.every((document) => this.#has(document));
  }

  #has(row: IdRead | undefined): boolean {
    return row === undefined || this.#session.shown.engine?.hasConfirmed(row) === true;
  }

  /** Some stored values may have lost their rows. */
  #checkRows(): void {
    this.#mayLackRows = true;
    this.wake();
  }

  /** Only the tab that syncs knows that a row has left, and is not still to come. */
  #prune(): void {
    this.#mayLackRows = false;
    for (const [key, { byKey }] of this.#stored.all) {
      const owned = [...byKey.values()].filter(({ owner }) => this.#has(owner));
      const whole = owned.filter((value) => this.#hasRowsOf(value));
      if (whole.length < byKey.size) this.#stored.set(key, whole);
      if (whole.length < owned.length) this.#refresh.outdated.add(key);
    }
    this.#refresh.wake();
  }

  /** For `preload` of a key, and for `synced`. @throws {RequestError} */
  async #complete(key: string | undefined): Promise<void> {
    const request = key === undefined ? undefined : this.#autoSync.queries.get(key)?.request;
    if (request === undefined) {
      await this.save().catch(ignore);
      await this.#refresh.hurry();
      return await this.save().catch(ignore);
    }
    if (!(this.of(request) instanceof ServerAnswer) && (await this.lacksValues(request)))
      await this.#refresh.fetch(request);
    await this.save().catch((error: unknown) => Promise.reject(storageErrorOf(error)));
  }

  #watchGrants(): ServerWatch {
    const next = (result: Result) => void this.#takeGrants(result);
    return new ServerWatch(this.#session, requestOf(probes.grants, {}), { next, offline: ignore, ended: ignore });
  }

  async #takeGrants({ data }: Result): Promise<void> {
    const listed = isData(data?.viewer) && data.viewer.grants;
    if (!Array.isArray(listed)) return;
    const grants = new Set(listed);
    const isLoss = this.#grants.some((grant) => !grants.has(grant));
    this.#grants = listed;
    if (isLoss) this.#drop([...this.#answers.keys(), ...this.#stored.all.keys()]);
    // The storage also knows the grants from before this tab's start.
    if ((await this.#stored.replaceGrants(grants).catch(ignore)) || isLoss) this.#refresh.outdateAll();
    this.wake();
  }

  #unmounted(): readonly string[] {
    const mounted = new Set(Array.from(this.#reads.mounted, (request) => this.#autoSync.keyOf(request)));
    return [...this.#stored.all.keys()].filter((key) => !mounted.has(key));
  }

  #drop(keys: readonly string[]): void {
    for (const key of keys) {
      this.#forget(key);
      this.#stored.set(key, []);
    }
    this.wake();
  }

  #forget(key: string): void {
    this.#answers.delete(key);
    this.#due.delete(key);
  }
}
