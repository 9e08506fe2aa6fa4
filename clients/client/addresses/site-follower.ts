/**
 * Keeps a user's stored rows while the device is at a site that lacks them, and reports when the session needs the hub.
 */
import { ignore } from '../../../common/ignore.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import type { Steps } from '../../../replica/environment/turns.ts';
import type { ScopeChange } from '../../../resolvers/sync/rows.ts';
import { typedOrder } from '../../../resolvers/typed/filters.ts';
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';
import { sleep } from '../../connection/retry-after.ts';
import type { Status } from '../../connection/status.ts';
import { type Api, apiOf } from '../../device/api.ts';
import type { Reads } from '../../device/reads.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { ClientRequest } from '../api/requests.ts';
import { siteOf } from '../queue/awaited.ts';
import { type KeyedScope, nameOf } from '../rows/scopes.ts';
import type { Session } from '../session/session.ts';
import type { SitePort } from '../session/site-port.ts';
import type { HeldDocuments } from './held-documents.ts';
import { idsOf, keepingOthers } from './kept-rows.ts';
import { keptRowsOf } from './kept-tokens.ts';
import { needIn, type SiteKind } from './site-needs.ts';
import { type Holding, SiteReports, type Sites } from './site-reports.ts';

const notLoaded = ({ collection }: KeyedScope) =>
  new RequestError(
    temporaryErrors(
      'NOT_SYNCED',
      `the spoke may lack documents of ${collection}, and the hub cannot be reached: go online, or narrow the scope with where`,
    ),
  );

export class SiteFollower implements SitePort {
  readonly #session: Session;
  readonly #sites: Sites;
  readonly #reports: SiteReports;
  readonly #status: Status;
  /** By key, the scopes that only the spoke has loaded. They would look complete, so the device does not store them. */
  readonly #withheld = new Map<string, KeyedScope>();

  constructor(session: Session, sites: Sites) {
    this.#session = session;
    this.#sites = sites;
    this.#reports = new SiteReports(session, sites);
    this.#status = session.status.part();
    sites.needs.add(() => this.#need(), session.signal);
    session.seen.keptRowsOf = (request, trial) =>
      keptRowsOf(request, trial, session.store.copy, (scope, id) => this.#isKnownAsHeld(scope, id));
    session.link.beforeQuery = (request) => this.#beforeQuery(request);
  }

  /** The collections whose stored rows are a spoke's own. */
  get localCollections(): readonly string[] {
    return [
      ...new Set(this.#session.store.copy.scopes.flatMap(({ collection, isLocal }) => (isLocal ? collection : []))),
    ];
  }

  prepare(signal: AbortSignal): Promise<void> {
    return this.#reports.refresh(signal);
  }

  keeping<Result>(batch: SyncBatch, apply: (batch: SyncBatch) => Steps<Result>): (() => Steps<Result>) | undefined {
    const holding = this.#reports.present;
    if (holding !== undefined) return () => this.#apply(batch, holding, apply);
    this.#session.sync.restart();
    return undefined;
  }

  async settled(): Promise<boolean> {
    if (this.#reports.present === undefined) await this.#reports.refresh(this.#session.signal);
    if (await this.#sites.awaitMove(this.#session.signal)) return false;
    if (this.#reports.present?.kind !== 'spoke') return true;
    const stored = new Set(this.#session.store.copy.scopes.map(nameOf));
    const [lacking] = this.#lackingDeclared().filter((scope) => !stored.has(nameOf(scope)));
    if (lacking) throw notLoaded(lacking);
    this.#refuseWithheld();
    return true;
  }

  *#apply<Result>(batch: SyncBatch, holding: Holding, apply: (batch: SyncBatch) => Steps<Result>): Steps<Result> {
    const { copy } = this.#session.store;
    const changesByKey = new Map<string, ScopeChange[]>(batch.scopes.map(({ key }) => [key, []]));
    for (const change of batch.changes) changesByKey.get(change.scope)?.push(change);
    for (const key of this.#withheld.keys()) if (!changesByKey.has(key)) this.#withheld.delete(key);
    const api = this.#session.shown.engine?.api ?? (batch.manifest && apiOf(batch.manifest.manifest, undefined));
    const changes: (readonly ScopeChange[])[] = [];
    for (const scope of batch.scopes) {
      changes.push(this.#changesOf(scope, changesByKey.get(scope.key) ?? [], holding, api));
      if (holding.kind === 'spoke') yield;
    }
    const scopes = batch.scopes.filter(({ key }) => !this.#withheld.has(key));
    const local = scopes.filter((scope) => this.#isLocal(scope, holding));
    const formerVersion = copy.basedOn;
    const result = yield* apply({ ...batch, scopes, changes: changes.flat() });
    for (const scope of copy.scopes) {
      const isLocal = local.some(({ key }) => key === scope.key);
      if (isLocal !== (scope.isLocal ?? false)) copy.setScope({ ...scope, isLocal });
    }
    this.#noteKeptVersion(holding, formerVersion);
    return result;
  }

  /** The rows that a spoke does not hold stay at the last version of the hub. */
  #noteKeptVersion(holding: Holding, formerVersion: string | undefined): void {
    const { copy } = this.#session.store;
    if (holding.kind !== 'spoke') {
      for (const scope of copy.scopes) if (scope.keptAt) copy.setScope({ ...scope, keptAt: undefined });
      return;
    }
    const hasLeftHub = formerVersion && siteOf(formerVersion) === '';
    if (hasLeftHub) for (const scope of this.#lackingStored()) copy.setScope({ ...scope, keptAt: formerVersion });
  }

  #isKnownAsHeld(scope: KeyedScope, id: string): boolean {
    const held = this.#reports.lastOfSpoke;
    return held !== undefined && this.#holdsRow(held, scope, id);
  }

  /** A local collection stays local while it is empty, and until the hub shares it. */
  #isLocal({ key, collection }: KeyedScope, holding: Holding): boolean {
    const part = holding.kind === 'spoke' ? holding.held.partOf(collection) : 'none';
    return part === 'local' || (part === 'none' && this.#session.store.copy.scopeOf(key)?.isLocal === true);
  }

  #changesOf(scope: KeyedScope, changes: readonly ScopeChange[], holding: Holding, api: Api | undefined) {
    const { key, collection } = scope;
    const { copy } = this.#session.store;
    if (changes.some(({ initial }) => initial)) this.#withheld.delete(key);
    if (this.#withheld.has(key)) return [];
    // The hub's collection of the same name has other documents.
    if (this.#isLocal(scope, holding)) return holding.kind === 'spoke' ? changes : [];
    if (holding.kind !== 'spoke' || api === undefined) return changes;
    const stored = copy.scopeOf(key);
    if (stored !== undefined && changes.length === 0) return changes;
    const { held } = holding;
    const arrived = new Set(changes.flatMap(({ rows }) => idsOf(rows)));
    if (held.hasScope(api, scope, (id) => arrived.has(id) || this.#holdsRow(held, scope, id))) return changes;
    if (stored === undefined) {
      this.#withheld.set(key, scope);
      return [];
    }
    const definition = api.definitions.get(collection);
    return keepingOthers(changes, {
      scope: stored,
      order: definition ? typedOrder(definition, scope.orderBy) : [],
      heldIds: () => [...copy.rowsOf(key)].filter((row) => held.hasRow(collection, row)).map(idOf),
      isKept: (id) => copy.has(key, id) && !this.#holdsRow(held, scope, id),
    });
  }

  #holdsRow(held: HeldDocuments, { key, collection }: KeyedScope, id: string): boolean {
    const { copy } = this.#session.store;
    const stored = copy.scopeOf(key);
    const row = stored && copy.edit(stored).rows.get(id);
    return row !== undefined && held.hasRow(collection, row);
  }

  #need(): SiteKind | undefined {
    const { connection, shown } = this.#session;
    const { isConnected, unsent = [] } = connection.status.get();
    if (isConnected && this.#reports.isOutdated) void this.#reports.refresh(this.#session.signal);
    this.#reportWithheld();
    for (const { error } of unsent) if (error && needIn(error)) return needIn(error);
    if (this.#withheld.size > 0 || this.#lackingDeclared().length > 0) return 'hub';
    return this.#lacksAny(shown.engine?.watchedReads() ?? []) ? 'hub' : undefined;
  }

  #reportWithheld(): void {
    const isStuck = this.#withheld.size > 0 && this.#sites.isStuck;
    const declared = isStuck ? [...this.#withheld.values()].find(({ isDerived }) => !isDerived) : undefined;
    if (declared === undefined) this.#status.set({ error: undefined });
    else if (this.#status.get().error === undefined) this.#status.set({ error: notLoaded(declared) });
    if (isStuck) this.#refuseWithheld();
  }

  /** `autoSync` then goes on without these scopes, and tries them again on the next connection. */
  #refuseWithheld(): void {
    for (const scope of this.#withheld.values())
      if (scope.isDerived) this.#session.autoSync?.derived?.refuse(nameOf(scope), notLoaded(scope));
  }

  /** The app's own scopes that reach beyond the spoke, whether or not they are loaded. */
  #lackingDeclared(): readonly KeyedScope[] {
    const { sync, store } = this.#session;
    const storedByName = new Map(store.copy.scopes.map((scope) => [nameOf(scope), scope]));
    return this.#lackingAmong(
      sync.scopes.names.map((name) => storedByName.get(name) ?? { key: '', ...JSON.parse(name) }),
    );
  }

  #lackingStored(): readonly KeyedScope[] {
    return this.#lackingAmong(this.#session.store.copy.scopes);
  }

  #lackingAmong(scopes: readonly KeyedScope[]): readonly KeyedScope[] {
    const held = this.#reports.lastOfSpoke;
    const api = this.#session.shown.engine?.api;
    if (held === undefined || api === undefined) return [];
    const local = this.localCollections;
    const isHeld = (scope: KeyedScope) => held.hasScope(api, scope, (id) => this.#holdsRow(held, scope, id));
    return scopes.filter((scope) => !local.includes(scope.collection) && !isHeld(scope));
  }

  /** Whether the device has answered one of these reads from rows that it keeps for the hub. */
  #lacksAny(reads: Iterable<Reads>): boolean {
    const held = this.#reports.lastOfSpoke;
    const collections = new Set(this.#lackingStored().map(({ collection }) => collection));
    if (held === undefined || collections.size === 0) return false;
    const { scopes } = this.#session.store.copy;
    const holds = (collection: string, id: string) =>
      scopes.some((scope) => scope.collection === collection && this.#holdsRow(held, scope, id));
    const lacks = ({ ids, scans, parts }: Reads): boolean =>
      ids.some(({ collection, id }) => collections.has(collection) && this.#isKept(collection, id, holds)) ||
      scans.some(
        ({ collection, filter }) =>
          collections.has(collection) && !held.hasMatches(collection, filter, (id) => holds(collection, id)),
      ) ||
      parts.some(lacks);
    return [...reads].some(lacks);
  }

  #isKept(collection: string, id: string, holds: (collection: string, id: string) => boolean): boolean {
    return this.#session.shown.engine?.hasConfirmed({ collection, id }) === true && !holds(collection, id);
  }

  /** Moves to the hub and catches up there, if the query would be answered from rows that the device keeps for it. */
  async #beforeQuery(request: ClientRequest): Promise<void> {
    const { shown, catchUps, signal } = this.#session;
    if (this.#reports.present?.kind !== 'spoke' || this.#lackingStored().length === 0) return;
    const ended = new AbortController();
    // Only a watch tells its reads.
    await new Promise((answered) => shown.watch({ ...request, urlOf: () => '' }, answered, ended.signal));
    const isMoving = this.#sites.awaitMove(signal);
    ended.abort();
    if (!(await isMoving)) return;
    const overdue = sleep(performance.now() + lineLimits.offlineMilliseconds, signal);
    await Promise.race([catchUps.run(undefined).catch(ignore), overdue]);
  }
}
