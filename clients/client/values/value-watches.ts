/**
 * Only the server knows from which documents a value was computed. So the leader watches the latest unmounted queries
 * that have stored values, and such a value loses a removed or hidden document at once.
 */
import { ignore } from '../../../common/ignore.ts';
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, identifying } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { ServerWatch } from '../link/server-watch.ts';
import type { ValuesHost } from './host.ts';

/** The pause before each new watch, so that the devices that return after an outage do not open all at once. */
const pauseMilliseconds = 500;

/** A busy query that nobody looks at must not run for each write. So a watch rests after so many results. */
const mostResults = 4;

const restMilliseconds = 10_000;

export interface WatchedValues {
  /** The keys of the queries with stored values that this tab does not show. */
  unmounted(): readonly string[];
  take(request: ClientRequest, answer: ServerAnswer): void;
  /** Is called if the server does not keep a query live. */
  failed(key: string): void;
}

export class ValueWatches {
  readonly #host: ValuesHost;
  readonly #autoSync: AutoSync;
  readonly #values: WatchedValues;
  /** By key, the function that ends a watch or its rest. */
  readonly #stops = new Map<string, () => void>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(host: ValuesHost, autoSync: AutoSync, values: WatchedValues) {
    this.#host = host;
    this.#autoSync = autoSync;
    this.#values = values;
    autoSync.signal.addEventListener('abort', () => this.wake());
  }

  /** The keys of the unmounted queries that were used too long ago to get a watch. */
  get unwatched(): readonly string[] {
    return this.#latestFirst().slice(serverValueLimits.watches);
  }

  /** The values, the mounted queries, the connection or the lead may have changed. */
  wake(): void {
    if (this.#mayWatch()) {
      this.#timer ??= setTimeout(() => this.#arrange(), pauseMilliseconds);
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#keepOnly([]);
  }

  #mayWatch(): boolean {
    const { reader, connection } = this.#host;
    return reader !== undefined && connection.status.get().isConnected && !this.#autoSync.signal.aborted;
  }

  #latestFirst(): readonly string[] {
    const usedAt = (key: string) => this.#autoSync.queries.get(key)?.usedAt ?? 0;
    return [...this.#values.unmounted()].sort((one, other) => usedAt(other) - usedAt(one));
  }

  #arrange(): void {
    this.#timer = undefined;
    const wanted = this.#mayWatch() ? this.#latestFirst().slice(0, serverValueLimits.watches) : [];
    this.#keepOnly(wanted);
    const key = wanted.find((one) => !this.#stops.has(one));
    const query = key === undefined ? undefined : this.#autoSync.queries.get(key);
    if (key === undefined || query === undefined) return;
    this.#open(key, query.request);
    this.wake();
  }

  #open(key: string, request: ClientRequest): void {
    let results = 0;
    const next = (result: Result) => {
      if (result.data === undefined) this.#values.failed(key);
      else this.#values.take(request, new ServerAnswer(result, request));
      results += 1;
      if (results === mostResults) this.#rest(key);
    };
    const offline = () => this.#values.failed(key);
    const watch = new ServerWatch(this.#host.link, identifying(request), { next, offline, ended: ignore });
    this.#stops.set(key, () => watch.stop());
  }

  #rest(key: string): void {
    this.#stop(key);
    const rest = setTimeout(() => {
      this.#stop(key);
      this.wake();
    }, restMilliseconds);
    this.#stops.set(key, () => clearTimeout(rest));
  }

  #keepOnly(keys: readonly string[]): void {
    for (const key of this.#stops.keys()) if (!keys.includes(key)) this.#stop(key);
  }

  #stop(key: string): void {
    this.#stops.get(key)?.();
    this.#stops.delete(key);
  }
}
