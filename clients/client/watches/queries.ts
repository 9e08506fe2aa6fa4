/** The queries and watches of one user. They work on the online link alone, until the user's session is attached. */
import type { Store } from '../../connection/store.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Log, Result } from '../api/types.ts';
import type { OnlineLink } from '../link/online-link.ts';
import type { StorageState } from '../storage/transitions.ts';
import type { Device, Sources } from './device.ts';
import { executeQuery } from './execute.ts';
import { policyOf, type ReadDefaults } from './policy.ts';
import { RunningWatch, type Watch } from './watch.ts';

export interface QueriesOptions {
  readonly link: OnlineLink;
  readonly storage: Store<StorageState>;
  readonly log: Log | undefined;
  readonly defaults: ReadDefaults;
}

export class Queries implements Sources {
  readonly link: OnlineLink;
  readonly storage: Store<StorageState>;
  /** The requests of the running watches. */
  readonly watched = new Set<ClientRequest>();
  device: Device | undefined;
  readonly #options: QueriesOptions;
  readonly #running = new Set<RunningWatch>();
  /** The queries and watches under way, each with the end of its use of `autoSync` once there is a session. */
  readonly #uses = new Map<ClientRequest, (() => void) | undefined>();

  constructor(options: QueriesOptions) {
    const { link, storage } = options;
    this.link = link;
    this.storage = storage;
    this.#options = options;
    let { kind } = storage.get();
    const unsubscribe = storage.subscribe(() => {
      // A failing storage reports each further failure, which changes nothing for a watch.
      if (storage.get().kind === kind) return;
      kind = storage.get().kind;
      for (const watch of [...this.#running]) watch.sourcesChanged();
    });
    link.signal.addEventListener('abort', unsubscribe);
  }

  /** Is called once, when the user's session has opened. */
  attach(device: Device): void {
    this.device = device;
    for (const request of this.#uses.keys()) this.#use(request);
    for (const watch of [...this.#running]) watch.attached(device);
    this.link.checkWaiters();
  }

  run(request: ClientRequest): Promise<Result> {
    // The same request may run twice at a time, so each run has its own copy as its key.
    const own = { ...request };
    this.#use(own);
    const run = () => executeQuery(this, own, policyOf(own, this.#options.defaults));
    return (this.link.beforeQuery?.(own).then(run) ?? run()).finally(() => this.#release(own));
  }

  /**
   * Does for a query that the app made before the session had opened what `run` does for any other.
   * @param result undefined if the server has not answered it
   */
  noteRead(request: ClientRequest, result: Result | undefined): void {
    const release = this.device?.session.autoSync?.use(request);
    if (result !== undefined) {
      const answer = new ServerAnswer(result, request);
      this.device?.kept?.take(request, answer);
      this.device?.session.seen.noteShown(answer);
      this.device?.warnings.serverAsked(request, result);
    }
    release?.();
  }

  /** @param first an answer of the server that the app has had before the engine was there */
  watch(watch: Watch, signal: AbortSignal, first?: Result): void {
    const { request } = watch;
    const { defaults, log } = this.#options;
    this.#use(request);
    this.watched.add(request);
    this.device?.kept?.wake();
    signal.addEventListener('abort', () => {
      this.#running.delete(running);
      this.watched.delete(request);
      this.#release(request);
      this.device?.kept?.wake();
    });
    const running = new RunningWatch(this, watch, policyOf(request, defaults), log, signal);
    this.#running.add(running);
    if (first) running.continueFrom(new ServerAnswer(first, request));
    else running.start();
  }

  #use(request: ClientRequest): void {
    this.#uses.set(request, this.device?.session.autoSync?.use(request));
  }

  #release(request: ClientRequest): void {
    this.#uses.get(request)?.();
    this.#uses.delete(request);
  }
}
