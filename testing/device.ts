/** A device of a test site: the real client, with a line that can be cut and a storage that outlasts it. */

import { requestOf } from '../clients/client/api/requests.ts';
import type { Client, Document, OperationOptions } from '../clients/client/api/types.ts';
import { createClient } from '../clients/client/client.ts';
import { Outbox } from '../clients/outbox/outbox.ts';
import { memoryStorage } from '../clients/storage/memory-storage.ts';
import type { Clock } from './clock.ts';
import { type Line, origin } from './line.ts';
import type { DeviceOptions, TestDevice } from './types.ts';

/** The next write is then later, as in life: no tie decides a merge or an order. */
export function passMutation(clock: Clock, document: unknown, options?: OperationOptions): void {
  try {
    if (requestOf(document, {}, options).kind === 'mutation') clock.now += 1;
  } catch {
    // The result says what is wrong with the document.
  }
}

export class Device<Collections> implements TestDevice<Collections> {
  client: Client<Collections>;
  readonly #line: Line;
  readonly #token: string | undefined;
  readonly #clock: Clock;
  #options: DeviceOptions<Collections>;
  #lastTime = 0;
  /** Ends when the client is closed. */
  #lifetime: AbortSignal | undefined;

  constructor(options: DeviceOptions<Collections>, token: string | undefined, line: Line, clock: Clock) {
    // The copy passes for a disk, so a restart keeps the unsent mutations and does not wait to send them.
    this.#options = { ...options, storage: options.storage ?? { ...memoryStorage() } };
    this.#token = token;
    this.#line = line;
    this.#clock = clock;
    this.client = this.#open();
  }

  /** A client that the test has closed is not. */
  get isOnline(): boolean {
    return !this.#line.isCut && !this.#lifetime?.aborted;
  }

  readonly execute = async <Data, Variables>(
    document: Document<Data, Variables>,
    variables?: Variables,
    options?: OperationOptions,
  ) => {
    const result = await this.client.execute<Data, Variables>(document, variables, options);
    passMutation(this.#clock, document, options);
    return result;
  };

  readonly goOffline = (): Promise<void> => this.#line.cut();

  readonly goOnline = (): Promise<void> => {
    this.#line.mend();
    return this.synced();
  };

  readonly synced = async (): Promise<void> => {
    if (this.#line.isCut) throw new Error('the device is offline, and cannot sync: call goOnline()');
    const { status, synced } = this.client;
    let stop = () => {};
    // The client would wait for another token.
    const refused = new Promise<never>((_, reject) => {
      const look = () => void (status.get().error?.code === 'UNAUTHENTICATED' && reject(status.get().error));
      stop = status.subscribe(look);
      look();
    });
    await Promise.race([synced(), refused]).finally(stop);
  };

  readonly restart = async (options: object = {}): Promise<void> => {
    await this.client.close();
    this.#options = { ...this.#options, ...options };
    this.client = this.#open();
    if (this.isOnline) await this.synced();
  };

  /** The stamp that the client has from the server is as old as the jump is long. */
  clockJumped(): void {
    Outbox.of(this.client.connection).clock.doubt();
  }

  async close(): Promise<void> {
    await this.client.close();
    await this.#line.cut();
  }

  #open(): Client<Collections> {
    const { fetch, webSocketImpl } = this.#line;
    const network = { url: `${origin}/graphql`, fetch, webSocketImpl, accessToken: () => this.#token };
    const client = createClient<Collections>({ ...this.#options, ...network });
    // Writes get the time of the site's clock, which needs no correction.
    const outbox = Outbox.of(client.connection);
    outbox.moment = () => ({ date: this.#clock.now, elapsed: 0, page: '' });
    outbox.clock.corrected = (time) => Math.round(time);
    // Each time in the order of writes is later than the one before.
    outbox.now = () => {
      this.#lastTime = Math.max(this.#clock.now, this.#lastTime + 0.001);
      return this.#lastTime;
    };
    this.#lifetime = client.connection.lifetime;
    return client;
  }
}
