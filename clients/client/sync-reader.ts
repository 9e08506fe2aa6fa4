/** Follows the subscription `sync`, and hands its events over only as whole versions (V1). */
import { syncLimits } from '../../common/limits/devices.ts';
import { syncDocument } from '../../common/sync-documents.ts';
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import { type Connection, newKey } from '../connection/connection.ts';
import { finalErrors, loadErrorOf, RequestError } from '../connection/request-error.ts';
import type { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import type { HashedManifest, SyncBatch } from '../sync/batch.ts';
import type { Inclusion, Inclusions } from './inclusions.ts';
import { type KeyedScope, nameOf, type ScopeName, tooManyScopes, type WindowSizes } from './scopes.ts';

interface SyncEvent extends Inclusion {
  readonly changes: readonly ScopeChange[];
  readonly hasMore: boolean;
  readonly token: string;
  readonly keySalt: string | null;
  readonly manifest: HashedManifest | null;
}

export interface SyncReaderOptions {
  readonly connection: Connection;
  readonly user: User;
  readonly status: Status;
  readonly inclusions: Inclusions;
  readonly mutations: readonly string[];
  /** What the device has. */
  readonly copy: {
    readonly token: string | undefined;
    readonly scopes: readonly KeyedScope[];
    readonly manifest: HashedManifest | undefined;
    sizeOf(key: string): number;
  };
  next(batch: SyncBatch): void;
  /** The first event has come, or the attempt has failed. */
  answered(manifest?: HashedManifest): void;
  /** The caller goes on without the scope. */
  refused(name: ScopeName, error: RequestError): void;
  /** The subscription is lost, so the next may meet another deploy. */
  interrupted(): void;
}

/** So often, over about three minutes, a replica may lack the device's version. That version is then taken for lost. */
const mostTimesBehind = 20;

/** Of a refused scope, in its error's message. `extensions.scope` has the whole. */
const shownCharacters = 200;

/** Other errors may pass, and must not cost the device a scope. */
const scopeFaults: ReadonlySet<string> = new Set(['BAD_USER_INPUT', 'PAYLOAD_TOO_LARGE', 'UNTRUSTED_DOCUMENT']);

/** After a final error. A deploy may mend its cause. */
const retryMilliseconds = 30_000;

export class SyncReader {
  /** Whether all that has arrived on an open subscription is handed over. */
  isLive = false;
  /** Why the server refuses the whole sync. */
  error: RequestError | undefined;
  readonly #options: SyncReaderOptions;
  readonly #status: Status;
  #scopes: readonly KeyedScope[];
  /** Those of the last event. One that another tab still wants resumes, although this tab has left it out. */
  #ofToken: readonly KeyedScope[];
  #token: string | undefined;
  #manifest: HashedManifest | undefined;
  #held: ScopeChange[] = [];
  /** By the key of a scope that begins anew: its rows so far. */
  readonly #loaded = new Map<string, number>();
  #running: AbortController | undefined;
  /** Stays open, unheard, while a window grows: the WebSocket would close with its last subscription. */
  #former: AbortController | undefined;
  #hurry = new AbortController();
  #timesBehind = 0;

  constructor(options: SyncReaderOptions) {
    const { copy } = options;
    this.#options = options;
    this.#status = options.status.part();
    this.#ofToken = copy.scopes;
    [this.#scopes, this.#token, this.#manifest] = [copy.scopes, copy.token, copy.manifest];
  }

  /** Subscribes, unless it follows just these scopes already. */
  follow(names: readonly ScopeName[], windows: WindowSizes): void {
    const [followed, sizes] = [new Map(this.#scopes.map((scope) => [nameOf(scope), scope])), new Map(windows)];
    const areSame = this.#running && names.length === followed.size && names.every((name) => followed.has(name));
    if (areSame && names.every((name) => followed.get(name)?.size === sizes.get(name))) return;
    const known = new Map([...this.#scopes, ...this.#ofToken].map((scope) => [nameOf(scope), scope]));
    this.#scopes = names.slice(0, syncLimits.scopes).map((name) => ({
      key: known.get(name)?.key ?? newKey().slice(0, 8),
      ...JSON.parse(name),
      size: sizes.get(name),
    }));
    if (!areSame) this.#status.set({ loading: { loaded: 0 } });
    else if (this.isLive) [this.#former, this.#running] = [this.#running, undefined];
    this.restart();
    for (const name of names.slice(syncLimits.scopes)) this.#refuse(name, tooManyScopes());
  }

  restart(): void {
    this.#stop();
    this.#running = new AbortController();
    this.error = undefined;
    void this.#run(this.#running.signal);
  }

  /** Ends the pause before the next attempt. */
  hurry(): void {
    this.#hurry.abort();
    this.#hurry = new AbortController();
  }

  close(): void {
    this.#former?.abort();
    this.#stop();
    this.#status.close();
  }

  #stop(): void {
    this.#running?.abort();
    this.#options.inclusions.lost();
    this.isLive = false;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { connection, user, inclusions, mutations, answered, interrupted } = this.#options;
    const isFormer = () => signal === this.#former?.signal;
    let isFirst = true;
    const variables = () => {
      isFirst = true;
      const scopes = this.#scopes.map((scope) => this.#inputOf(scope));
      const asked = { scopes, manifest: this.#manifest?.hash, mutations, ...inclusions.ask() };
      return this.#timesBehind < mostTimesBehind ? { ...asked, after: this.#token } : { ...asked, atLeast: undefined };
    };
    const received = ({ sync: event }: { readonly sync: SyncEvent }) => {
      if (isFormer()) return;
      this.#former?.abort();
      if (isFirst && !inclusions.opened(event.keySalt)) return this.restart();
      if (this.#timesBehind >= mostTimesBehind) inclusions.startedOver(event.version);
      this.#take(event);
      if (isFirst) answered(this.#manifest);
      isFirst = false;
    };
    const lost = (refusal?: RequestError) => {
      if (refusal?.code === 'REPLICA_BEHIND') this.#timesBehind += 1;
      this.isLive = false;
      inclusions.lost();
      answered();
    };
    try {
      await connection.follow(syncDocument, variables, received, signal, {
        user,
        lost: (refusal) => {
          this.#former?.abort();
          if (isFormer()) return;
          lost(refusal);
          interrupted();
        },
        waiting: (error) => this.#status.set({ error }),
        hurry: () => this.#hurry.signal,
        members: () => ({ extensions: { causality: false } }),
      });
    } catch (error) {
      if (signal.aborted || isFormer()) return;
      this.#former?.abort();
      this.#failed(loadErrorOf(error), signal);
      lost();
    }
  }

  /** V18. */
  #inputOf({ key, collection, where, orderBy, first, size = first }: KeyedScope): object {
    const former = this.#ofToken.find((scope) => scope.key === key);
    const formerFirst = former?.size ?? former?.first;
    return { key, collection, where, orderBy, first: size, ...(formerFirst !== size && { formerFirst }) };
  }

  #failed(error: RequestError, signal: AbortSignal): void {
    const scope = this.#scopes.find(({ key }) => key === error.errors[0]?.extensions?.scope);
    if (scope !== undefined && scopeFaults.has(error.code)) {
      this.#refuse(nameOf(scope), error);
      return;
    }
    this.error = error;
    this.#status.set({ error, loading: undefined });
    const timer = setTimeout(() => this.restart(), retryMilliseconds);
    signal.addEventListener('abort', () => clearTimeout(timer));
  }

  /** The app can pass `extensions.scope` to `client.sync`, to evict a scope that it no longer knows. */
  #refuse(name: ScopeName, { errors }: RequestError): void {
    const start = name.length > shownCharacters ? `${name.slice(0, shownCharacters)}…` : name;
    const named = errors.map(({ message, extensions }) => ({
      message: `the scope ${start}: ${message}`,
      extensions: { ...extensions, scope: JSON.parse(name) },
    }));
    this.#options.refused(name, new RequestError(named));
  }

  #take(event: SyncEvent): void {
    for (const change of event.changes) {
      const { scope, initial, rows = [] } = change;
      if (initial) this.#held = this.#held.filter((held) => held.scope !== scope);
      const before = initial ? 0 : this.#loaded.get(scope);
      if (before !== undefined) this.#loaded.set(scope, before + rows.length);
      this.#held.push(change);
    }
    for (const name of this.#options.mutations)
      if (event.manifest?.manifest.mutations.includes(name) === false)
        console.warn(`optimistic.${name}: the server has no such custom mutation`);
    const { token, version, hasMore } = event;
    [this.#token, this.#manifest, this.#timesBehind] = [token, event.manifest ?? this.#manifest, 0];
    this.#ofToken = this.#scopes;
    this.#checkSize();
    this.isLive = !hasMore;
    const loaded = this.#held.reduce((sum, { rows }) => sum + (rows?.length ?? 0), 0);
    if (!hasMore) {
      const [changes, included] = [this.#held.splice(0), this.#options.inclusions.take(event)];
      this.#loaded.clear();
      this.#options.next({ scopes: this.#scopes, changes, token, version, manifest: this.#manifest, included });
    }
    this.#status.set({ error: undefined, loading: hasMore ? { loaded } : undefined });
  }

  /** @throws {RequestError} names the largest scope that is loading, or else the largest of all */
  #checkSize(): void {
    const sizeOf = ({ key }: KeyedScope) => this.#loaded.get(key) ?? this.#options.copy.sizeOf(key);
    if (this.#scopes.reduce((sum, scope) => sum + sizeOf(scope), 0) <= syncLimits.rows) return;
    const loading = this.#scopes.filter(({ key }) => this.#loaded.has(key));
    const [largest] = [...(loading.length > 0 ? loading : this.#scopes)].sort(
      (one, other) => sizeOf(other) - sizeOf(one),
    );
    const problem = `a device may hold ${syncLimits.rows} rows: narrow this scope with where, or evict another`;
    const errors = finalErrors('PAYLOAD_TOO_LARGE', problem);
    throw new RequestError(errors.map((one) => ({ ...one, extensions: { ...one.extensions, scope: largest?.key } })));
  }
}
