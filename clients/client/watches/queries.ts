/** The queries and watches of one user. */

import { anySignal } from '../../connection/signals.ts';
import type { Store } from '../../connection/store.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Log, Result } from '../api/types.ts';
import type { OnlineLink } from '../link/online-link.ts';
import type { StorageState } from '../storage/transitions.ts';
import { runFreshQuery, runFreshWatch } from './fresh-reads.ts';
import type { ReadContext, Watch } from './reads.ts';

export interface QueriesOptions {
  readonly link: OnlineLink;
  readonly storage: Store<StorageState>;
  readonly log: Log | undefined;
  readonly defaults: { readonly allowsPartial: boolean; readonly takesHoles: boolean };
}

export class Queries {
  /** The requests of the running watches. */
  readonly watched = new Set<ClientRequest>();
  readonly #options: QueriesOptions;
  #device: ReadContext | undefined;

  constructor(options: QueriesOptions) {
    this.#options = options;
  }

  /** Is called once, when the user's session has opened. */
  attach(device: ReadContext): void {
    this.#device = device;
    this.#options.link.checkWaiters();
  }

  async run(request: ClientRequest): Promise<Result> {
    if (this.#device === undefined) await this.#options.link.until(() => this.#device !== undefined);
    const device = this.#device;
    if (device === undefined) throw new Error('the client has closed');
    const release = device.session.autoSync?.use(request);
    return await runFreshQuery(device, this.#withDefaults(request)).finally(() => release?.());
  }

  watch(watch: Watch, signal: AbortSignal): void {
    const device = this.#device;
    if (device === undefined) {
      const attached = this.#options.link.until(() => this.#device !== undefined, anySignal([signal]));
      void attached.then((isAttached) => isAttached && !signal.aborted && this.watch(watch, signal));
      return;
    }
    const request = this.#withDefaults(watch.request);
    const release = device.session.autoSync?.use(watch.request);
    this.watched.add(request);
    device.kept?.wake();
    signal.addEventListener('abort', () => {
      this.watched.delete(request);
      release?.();
      device.kept?.wake();
    });
    runFreshWatch(device, { ...watch, request }, signal);
  }

  #withDefaults(request: ClientRequest): ClientRequest {
    const { defaults } = this.#options;
    const allowsPartial = request.allowsPartial ?? defaults.allowsPartial;
    return { ...request, allowsPartial, takesHoles: allowsPartial || defaults.takesHoles };
  }
}
