/** A page of a browser, and its globals. A page that has ended hears nothing, and reaches nobody. */
import { setMaxListeners } from 'node:events';
import type { ClientRequestArgs } from 'node:http';
import { WebSocket } from 'ws';
import { Process } from '../../simulation/process.ts';
import type { Random } from '../../simulation/random.ts';
import { fetchThrough, withoutStreams } from '../network/fetch.ts';
import type { Socket } from '../network/socket.ts';
import type { Surroundings } from '../surroundings.ts';
import type { Browser, BrowserPage } from './browser.ts';
import { dateClass, timeoutSignal, timerFunctions } from './timers.ts';

export class Page extends EventTarget implements BrowserPage {
  readonly process: Process;
  readonly globals: ReturnType<typeof globalsOf>;
  readonly ended: Promise<void>;
  readonly #world: Surroundings;
  readonly #browser: Browser;
  #end = () => {};

  constructor(world: Surroundings, browser: Browser, name: string) {
    super();
    setMaxListeners(0, this);
    this.#world = world;
    this.#browser = browser;
    this.process = new Process(name, world.scheduler, browser.clock, () => this.kill());
    this.ended = new Promise((resolve) => (this.#end = resolve));
    this.globals = globalsOf(this, browser, world);
    browser.pages.add(this);
  }

  connect(port: number): Socket {
    return this.#world.network.connect(port, this.process);
  }

  kill(): void {
    this.process.die();
    this.#browser.pages.delete(this);
    this.#world.network.release(this.process);
    this.#end();
  }
}

const streams: Readonly<Record<string, unknown>> = {
  ReadableStream,
  TransformStream,
  TextDecoderStream,
  CompressionStream,
  DecompressionStream,
};
const noStreams = Object.fromEntries(Object.keys(streams).map((name) => [name, undefined]));

function globalsOf(page: Page, browser: Browser, world: Surroundings) {
  const { name, timers } = page.process;
  const random = world.randomOf(name);
  const timeout = (milliseconds: number) => timeoutSignal(timers, milliseconds);
  const log = (...parts: unknown[]) => world.trace.add(name, () => `logs ${parts.join(' ')}`);
  const error = (...parts: unknown[]) => world.report(name, parts.join(' '));
  const fetch = fetchThrough((port) => page.connect(port), browser, browser.wiretap);
  return {
    ...timerFunctions(timers),
    setImmediate: undefined,
    MessageChannel: undefined,
    Date: dateClass(timers.now),
    performance: { now: () => world.scheduler.now },
    AbortSignal: extended(AbortSignal, { timeout }),
    Math: extended(Math, { random: () => random.fraction() }),
    crypto: cryptoOf(random),
    console: { error, warn: log, log },
    navigator: { userAgent: '', locks: browser.locksOf(page) },
    localStorage: browser.localStorageOf(page),
    BroadcastChannel: browser.channelClassOf(page),
    addEventListener(type: string, listener: (event: Event) => void, options?: ListenerOptions): void {
      if (options?.signal?.aborted) return;
      // Node's own option `signal` would keep the page in memory.
      options?.signal?.addEventListener('abort', () => page.removeEventListener(type, listener));
      page.addEventListener(type, listener, { once: options?.once });
    },
    removeEventListener: (type: string, listener: (event: Event) => void): void =>
      page.removeEventListener(type, listener),
    dispatchEvent: (event: Event): boolean => page.dispatchEvent(event),
    ...(browser.hasStreams ? streams : noStreams),
    fetch: browser.hasStreams ? fetch : withoutStreams(fetch),
    WebSocket: webSocketClassOf(page, browser),
  };
}

export interface ListenerOptions {
  readonly signal?: AbortSignal;
  readonly once?: boolean;
}

const extended = <Base extends object>(base: Base, members: Partial<Base>): Base =>
  Object.setPrototypeOf(members, base);

function cryptoOf(random: Random) {
  return {
    getRandomValues<View extends ArrayBufferView>(view: View): View {
      new Uint8Array(view.buffer, view.byteOffset, view.byteLength).set(random.bytes(view.byteLength));
      return view;
    },
    randomUUID(): string {
      const digits = Buffer.from(random.bytes(15)).toString('hex');
      return digits.replace(/(.{8})(.{4})(.{3})(.{3})/, '$1-$2-4$3-8$4-');
    },
  };
}

function webSocketClassOf(page: Page, browser: Browser): new (url: string, protocols?: string | string[]) => WebSocket {
  return class extends WebSocket {
    constructor(url: string, protocols?: string | string[]) {
      const options: ClientRequestArgs = { createConnection: () => page.connect(Number(new URL(url).port)) };
      if (browser.cookie) options.headers = { cookie: browser.cookie };
      super(url, protocols, options);
      // A browser throws nothing if nobody listens.
      this.on('error', () => {});
      if (browser.wiretap) this.on('message', browser.wiretap.listen());
    }
  };
}
