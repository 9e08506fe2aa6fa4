/** Loads the code for offline passes once a site announces them, or the storage says that one has done so before. */
import { ignore } from '../../../common/ignore.ts';
import { passesHeader } from '../../../common/passes.ts';
import type { ConnectionOptions } from '../../connection/connection.ts';
import type { Fetch } from '../../connection/http.ts';
import type { PassPort } from '../../connection/pass-port.ts';
import { timeoutSignal, unlessAborted } from '../../connection/signals.ts';
import type { openPasses, Passes, PassesOptions } from '../passes/passes.ts';
import { passesKey } from '../storage/user-storage.ts';

export interface PassCode extends Pick<PassesOptions, 'app'> {
  load(): Promise<{ readonly openPasses: typeof openPasses }>;
}

type Given = ConnectionOptions & { readonly passCode: PassCode };

export class PassGate implements PassPort {
  passes: Passes | undefined;
  /** They replace the connection's own. */
  readonly options: Pick<ConnectionOptions, 'fetch' | 'accessToken'>;
  readonly #code: PassCode;
  readonly #send: Fetch;
  #parts: Omit<PassesOptions, 'app' | 'send'> | undefined;
  #opening: Promise<void> | undefined;

  constructor({ accessToken, fetch: given, passCode }: Given) {
    this.#code = passCode;
    this.#send = (url, init) => (given ?? fetch)(url, init);
    this.options = {
      fetch: (url, init) => this.passes?.requests.fetch(url, init) ?? this.#fetch(url, init),
      ...(accessToken && { accessToken: () => (this.passes?.token ? this.passes.token.get() : accessToken()) }),
    };
  }

  start(parts: Omit<PassesOptions, 'app' | 'send'>): void {
    this.#parts = parts;
    parts.storage.read(passesKey).then(({ size }) => (size > 0 ? this.load() : undefined), ignore);
  }

  /** A download that hangs must not hold a response for long. After a failure, the next call tries again. */
  async load(): Promise<Passes | undefined> {
    this.#opening ??= this.#open().catch(() => {
      this.#opening = undefined;
    });
    await unlessAborted(this.#opening, timeoutSignal(2_000)).catch(ignore);
    return this.passes;
  }

  async #open(): Promise<void> {
    const { openPasses } = await this.#code.load();
    this.passes = this.#parts && (await openPasses({ ...this.#parts, app: this.#code.app, send: this.#send }));
  }

  async #fetch(url: string, init: RequestInit): Promise<Response> {
    const response = await this.#send(url, init);
    const passes = response.headers.has(passesHeader) ? await this.load() : undefined;
    return passes?.requests.answered(url, init, response) ?? response;
  }
}
