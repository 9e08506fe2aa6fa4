/**
 * V90, V91. Keeps the values of the kept queries in step with the server. All of it needs the socket or the sync, so it
 *           comes with the second chunk (V98).
 */
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import { probes } from '../../connection/documents.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { isData } from '../../device/values/server-values.ts';
import { storageErrorOf } from '../../storage/storage.ts';
import { type ClientRequest, requestOf } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { ServerWatch } from '../link/server-watch.ts';
import type { Session } from '../session/session.ts';
import type { KeptValues, Upkeep } from './kept-values.ts';
import { ValueRefresh } from './value-refresh.ts';
import { ValueStoring } from './value-storing.ts';
import { ValueWatches } from './value-watches.ts';

const ignore = (): void => {};

export class ValueUpkeep implements Upkeep {
  readonly storing: ValueStoring;
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  readonly #kept: KeptValues;
  readonly #refresh: ValueRefresh;
  readonly #watches: ValueWatches;
  #grantsWatch: ServerWatch | undefined;
  #grants: readonly string[] = [];

  constructor(session: Session, autoSync: AutoSync, kept: KeptValues) {
    const take = (request: ClientRequest, answer: ServerAnswer) => kept.take(request, answer);
    this.#session = session;
    this.#autoSync = autoSync;
    this.#kept = kept;
    this.storing = new ValueStoring(session, autoSync, kept);
    this.#refresh = new ValueRefresh(session, autoSync, kept.queue, {
      lacksValues: (request) => this.#lacksValues(request),
      unwatched: () => this.#watches.unwatched,
      take,
      dropStored: (key) => this.#dropStored(key),
    });
    this.#watches = new ValueWatches(session, autoSync, {
      unmounted: () => this.#unmounted(),
      take,
      failed: (key) => kept.queue.outdate([key]),
    });
    autoSync.addWork((key) => this.#complete(key));
    autoSync.signal.addEventListener('abort', () => this.#grantsWatch?.stop());
    kept.upkeep = this;
  }

  /** The values, the mounted queries or the lead may have changed. */
  wake(): void {
    const { stored, answers, due } = this.#kept;
    this.wakeRefresh();
    this.wakeWatches();
    if (stored.all.size > 0 || answers.size > due.size) this.#grantsWatch ??= this.#watchGrants();
  }

  wakeRefresh(): void {
    this.#refresh.wake();
  }

  wakeWatches(): void {
    this.#watches.wake();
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
      if (this.#kept.due.size >= serverValueLimits.answers) await this.#kept.save().catch(ignore);
    }
    return keys.length > 0;
  }

  /** Whether a query has all its scopes, and yet would have errors offline. */
  async #lacksValues(request: ClientRequest): Promise<boolean> {
    if (request.kind !== 'query' || this.#autoSync.verdictOn(request) !== 'synced') return false;
    const local = await this.#session.shown.query({ ...request, values: this.#kept.of(request) });
    return local.kind === 'uncovered' && local.merged?.unfilled.length !== 0;
  }

  /** For `preload` of a key, and for `synced`. @throws {RequestError} */
  async #complete(key: string | undefined): Promise<void> {
    const kept = this.#kept;
    const request = key === undefined ? undefined : this.#autoSync.queries.get(key)?.request;
    if (request === undefined) {
      await kept.save().catch(ignore);
      await this.#refresh.hurry();
      return await kept.save().catch(ignore);
    }
    if (!(kept.of(request) instanceof ServerAnswer) && (await this.#lacksValues(request)))
      await this.#refresh.fetch(request);
    await kept.save().catch((error: unknown) => Promise.reject(storageErrorOf(error)));
  }

  /** The keys of the queries with stored values that this tab does not show. */
  #unmounted(): readonly string[] {
    const { reads, stored } = this.#kept;
    const mounted = new Set(Array.from(reads.mounted, (request) => this.#autoSync.keyOf(request)));
    return [...stored.all.keys()].filter((key) => !mounted.has(key));
  }

  #dropStored(key: string): void {
    this.#kept.stored.set(key, []);
    this.#kept.wake();
  }

  #watchGrants(): ServerWatch {
    const next = (result: Result) => void this.#takeGrants(result);
    return new ServerWatch(this.#session.link, requestOf(probes.grants, {}), { next, offline: ignore, ended: ignore });
  }

  async #takeGrants({ data }: Result): Promise<void> {
    const kept = this.#kept;
    const listed = isData(data?.viewer) && data.viewer.grants;
    if (!Array.isArray(listed)) return;
    const grants = new Set(listed);
    const isLoss = this.#grants.some((grant) => !grants.has(grant));
    this.#grants = listed;
    if (isLoss) kept.dropAll();
    // The storage also knows the grants from before this tab's start.
    if ((await kept.stored.replaceGrants(grants).catch(ignore)) || isLoss) kept.queue.outdateAll();
    kept.wake();
  }
}
