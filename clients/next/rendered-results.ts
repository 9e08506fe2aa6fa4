/**
 * A query has two sources: the result that the Next.js server has rendered, and the device client's own. It shows the
 * one with the later causality token, and never returns to the rendered result.
 *
 * The client's option `fresh` would not do. A fresh read falls back to stored rows when the network fails, and the
 * device's replica may lag behind the one that answered the Next.js server.
 */
import { libraryLimits } from '../../common/limits/libraries.ts';
import { memoized } from '../../common/memoized.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { isBehind } from '../client/seen/token-order.ts';
import { probes } from '../connection/documents.ts';
import { jsonOf } from '../libraries/data.ts';
import { isUnreachable } from '../libraries/results.ts';
import { tokenOf } from './versions.ts';

/** One query or watch of the client. */
export interface Read {
  readonly key: string;
  show(result: Result): void;
  /** The client's latest result. */
  own?: Result;
  shown?: Result;
}

/** The adapter lets the other queries win where they share an object with such a result. */
export const asSuperseded: (result: Result) => Result = memoized(
  (result: Result): Result => ({
    ...result,
    extensions: { ...result.extensions, source: 'server', superseded: true },
  }),
);

export class RenderedResults {
  readonly #client: OperationClient;
  readonly #resultsByKey = new Map<string, Result>();
  readonly #reads = new Set<Read>();
  /** The latest token of a rendered result. */
  #rendered: string | undefined;
  /** The latest token of a result that the client has had from the server. */
  #served: string | undefined;
  /** The device's attempt to catch up since the last rendered result. */
  #catchUp: { hasEnded: boolean } | undefined;

  constructor(client: OperationClient) {
    this.#client = client;
    // The device may catch up without a change of its results. The status changes before the results do.
    client.status.subscribe(() => queueMicrotask(() => this.#reviewAll()));
  }

  /** Whether the client has a later state than a rendered result, or writes that the result may lack. */
  isOutdated(result: Result): boolean {
    return this.#hasWrites || [this.#client.basedOn(), this.#served].some((own) => isBehind(tokenOf(result), own));
  }

  isShown(key: string): boolean {
    return [...this.#reads].some((read) => read.key === key && read.shown);
  }

  add(key: string, result: Result): void {
    const token = tokenOf(result);
    if (isBehind(token, tokenOf(this.#resultsByKey.get(key)))) return;
    if (token && !isBehind(token, this.#rendered)) this.#rendered = token;
    this.#resultsByKey.set(key, result);
    const [oldest = key] = this.#resultsByKey.keys();
    if (this.#resultsByKey.size > libraryLimits.renderedResults) this.#resultsByKey.delete(oldest);
    this.#catchUp = undefined;
    this.#reviewAll();
  }

  /** @returns whether there was such a result */
  drop(isUnwanted: (result: Result) => boolean): boolean {
    const unwanted = [...this.#resultsByKey].filter(([, result]) => isUnwanted(result));
    for (const [key] of unwanted) this.#resultsByKey.delete(key);
    return unwanted.length > 0;
  }

  noteServed(result: Result): void {
    const token = tokenOf(result);
    if (token && !isBehind(token, this.#served)) this.#served = token;
  }

  begin(read: Read): void {
    this.#reads.add(read);
  }

  take(read: Read, own: Result): void {
    const isAwaited = this.#awaitsRendered(read);
    read.own = own;
    this.#review(read);
    if (isAwaited) this.#reviewAll();
  }

  end(read: Read): void {
    this.#reads.delete(read);
    if (this.#awaitsRendered(read)) this.#reviewAll();
  }

  /** Whether a read has a rendered result, and the client has yet to answer it. */
  #awaitsRendered({ key, own }: Read): boolean {
    return own === undefined && this.#resultsByKey.has(key);
  }

  get #hasWrites(): boolean {
    return this.#client.status.get().waiting > 0;
  }

  #reviewAll(): void {
    for (const read of this.#reads) this.#review(read);
  }

  #review(read: Read): void {
    const next = read.own && this.#choose(read, read.own);
    if (next === undefined || next === read.shown) return;
    read.shown = next;
    read.show(next);
  }

  /** @returns undefined while the read must wait */
  #choose({ key, shown }: Read, own: Result): Result | undefined {
    const rendered = this.#resultsByKey.get(key);
    if (rendered === undefined) return this.#besideRendered(own, shown);
    if (!this.#isLess(own, rendered)) {
      this.#resultsByKey.delete(key);
      return own;
    }
    // A rendered result would hide the unsent writes that other queries show.
    return this.#hasWrites && own.data && shown !== rendered ? shown && own : rendered;
  }

  /** Queries share objects, so any older result could replace rendered data. */
  #besideRendered(own: Result, shown: Result | undefined): Result | undefined {
    if (shown === own || this.#resultsByKey.size === 0 || !this.#isBehind(own, this.#rendered)) return own;
    if (!shown && this.#isCatchingUp()) return undefined;
    // The adapter can defend rendered data only once the query of that data has given it a result.
    if (!shown && [...this.#reads].some((read) => this.#awaitsRendered(read))) return undefined;
    const isStuck = shown === asSuperseded(own) || !this.#client.status.get().isConnected;
    return isStuck && !this.#hasWrites ? asSuperseded(own) : own;
  }

  #isLess(own: Result, rendered: Result): boolean {
    if (!own.data) return isUnreachable(own);
    if (jsonOf(own.data) === jsonOf(rendered.data)) return false;
    const isOlder = this.#isBehind(own, tokenOf(rendered));
    const { stale, partial, source } = own.extensions;
    if (source === 'server') return isOlder === true;
    if (isOlder === false && !stale && !partial) return false;
    if (this.#isCatchingUp()) return true;
    // Neither has everything. The user's own writes matter most.
    if (this.#hasWrites) return false;
    // Online, the server's answer follows a stale value.
    if (stale && this.#client.status.get().isConnected) return true;
    return isOlder === true || (isOlder === false && !this.isOutdated(rendered));
  }

  #isBehind(own: Result, token: string | undefined): boolean | undefined {
    return isBehind(own.extensions.source === 'device' ? this.#client.basedOn() : tokenOf(own), token);
  }

  /** Begins the attempt if it is due. Offline, it ends at once. */
  #isCatchingUp(): boolean {
    if (this.#catchUp) return !this.#catchUp.hasEnded;
    const attempt = { hasEnded: false };
    this.#catchUp = attempt;
    void this.#client.execute(probes.typename, {}, { fresh: true }).then(() => {
      attempt.hasEnded = true;
      this.#reviewAll();
    });
    return true;
  }
}
