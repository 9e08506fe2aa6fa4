/** Waits for the chunk with the engine, and tries again while it does not load. */
import { ignore } from '../../../common/ignore.ts';
import { Lock } from '../../connection/lock.ts';
import { loadErrorOf, type RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { WritableStore } from '../../connection/store.ts';
import { closed } from '../users/session-errors.ts';

type CodeState<Code> =
  | { readonly kind: 'loading' | 'ended' }
  | { readonly kind: 'failed'; readonly error: RequestError }
  | { readonly kind: 'loaded'; readonly code: Code };

export interface Loader<Code> {
  readonly loaded: Code | undefined;
  /** @throws {RequestError} */
  load(): Promise<Code>;
}

export class DeviceCode<Code, Chunk = unknown> {
  readonly state = new WritableStore<CodeState<Code>>({ kind: 'loading' });
  /** Loads the chunk, and resolves with the function that starts it. @throws {RequestError} */
  readonly #fetch: () => Promise<() => Code>;
  readonly #retry = new Retry(() => this.#load(), { firstMilliseconds: 3_000 });
  readonly #neededBeforeEnd = new Lock();

  /** @param start makes the client's part of the chunk, unless the client is closed by then */
  constructor(loader: Loader<Chunk>, start: (chunk: Chunk) => Code) {
    this.#fetch = () => loader.load().then((chunk) => () => start(chunk));
    if (loader.loaded) this.state.set({ kind: 'loaded', code: start(loader.loaded) });
    else void this.#load();
  }

  get loaded(): Code | undefined {
    const state = this.state.get();
    return state.kind === 'loaded' ? state.code : undefined;
  }

  /** Why the last attempt has failed, unless the code has loaded since. */
  get error(): RequestError | undefined {
    const state = this.state.get();
    return state.kind === 'failed' ? state.error : undefined;
  }

  /** Waits only for the first attempt. @throws {RequestError} the code has not loaded, or the client is closed */
  async get(): Promise<Code> {
    await this.#until(({ kind }) => kind !== 'loading');
    const { loaded, error } = this;
    if (loaded === undefined) throw error ?? closed();
    return loaded;
  }

  /** Like `get`, for work that must not be lost when the app closes the client. */
  require(): Promise<Code> {
    const code = this.get();
    void this.#neededBeforeEnd.run(() => code.catch(ignore));
    return code;
  }

  /** Waits through all failures. @returns undefined if the client is closed first */
  async arrival(): Promise<Code | undefined> {
    await this.#until(({ kind }) => kind === 'loaded' || kind === 'ended');
    return this.loaded;
  }

  /** Ends all waits, so that closing the client does not wait for a download. */
  async end(): Promise<void> {
    await this.#neededBeforeEnd.settled();
    this.#retry.cancel();
    if (this.loaded === undefined) this.state.set({ kind: 'ended' });
  }

  #until(holds: (state: CodeState<Code>) => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = () => {
        if (!holds(this.state.get())) return;
        unsubscribe();
        resolve();
      };
      const unsubscribe = this.state.subscribe(check);
      check();
    });
  }

  async #load(): Promise<void> {
    const outcome = await this.#fetch().catch(loadErrorOf);
    if (this.state.get().kind === 'ended') return;
    if (typeof outcome === 'function') return this.state.set({ kind: 'loaded', code: outcome() });
    this.#retry.schedule();
    this.state.set({ kind: 'failed', error: outcome });
  }
}
