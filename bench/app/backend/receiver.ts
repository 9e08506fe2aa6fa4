/** The receiver of a webhook with batches. Each replica sends to a path of its own. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { z } from 'zod';
import { freePort } from '../../../test/servers/free-port.ts';

const batch = z.object({ events: z.array(z.object({ id: z.string() })) });

export class Receiver implements AsyncDisposable {
  /** Of the events that have arrived. */
  readonly ids = new Set<string>();
  /** The replica that sent the last batch. */
  sender = -1;
  #held: Promise<void> | undefined;
  readonly #server = createServer(async (request, response) => {
    const { events } = batch.parse(await json(request));
    await this.#held;
    for (const { id } of events) this.ids.add(id);
    this.sender = Number(request.url?.slice(1));
    response.end();
    this.#server.emit('batch');
  });

  /** @returns its address, without a path */
  async listen(): Promise<string> {
    const port = await freePort();
    await once(this.#server.listen(port, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${port}`;
  }

  /** Answers nothing while some work runs, so that events pile up. */
  async holdDuring(work: () => Promise<unknown>): Promise<void> {
    this.#held = work().then(() => {});
    await this.#held;
  }

  async until(isReached: () => boolean): Promise<void> {
    while (!isReached()) await once(this.#server, 'batch');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), 'close');
  }
}
