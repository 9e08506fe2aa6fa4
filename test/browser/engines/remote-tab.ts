/** Drives page.ts in any browser. Playwright drives only its own builds of Firefox and WebKit. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { freePort } from '../../servers/free-port.ts';
import type { Actions, Call, Outcome } from './page.ts';

export class RemoteTab implements AsyncDisposable {
  /** The address for the browser. */
  readonly url: string;
  readonly #server = createServer();
  /** The open request of the page, whose body becomes the next call. */
  #waiting: ServerResponse | undefined;

  private constructor(url: string) {
    this.url = url;
  }

  static async listen(pageUrl: string): Promise<RemoteTab> {
    const port = await freePort();
    const tab = new RemoteTab(`${pageUrl}/?remote=http://127.0.0.1:${port}`);
    await once(tab.#server.listen(port, '127.0.0.1'), 'listening');
    return tab;
  }

  /** Resolves once a browser has opened the page. */
  async opened(): Promise<void> {
    await this.#nextOutcome();
  }

  /** Makes a call without waiting for its outcome. */
  begin(call: Call): void {
    this.#waiting?.end(JSON.stringify(call));
  }

  /** @throws {Error} the call has failed, or the page has an uncaught error */
  async call<Name extends keyof Actions>(name: Name, ...args: Parameters<Actions[Name]>) {
    this.begin({ name, args });
    const { value, errors } = await this.#nextOutcome();
    if (errors.length > 0) throw new Error(`${name}: ${errors.join('\n')}`);
    return value as Awaited<ReturnType<Actions[Name]>>;
  }

  async #nextOutcome(): Promise<Outcome> {
    const [request, response] = await once(this.#server, 'request');
    response.writeHead(200, { 'access-control-allow-origin': '*' }).flushHeaders();
    this.#waiting = response;
    return JSON.parse(await text(request));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), 'close');
  }
}
