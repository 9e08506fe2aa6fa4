/** A user's device: a browser with a clock, a disk and a line. Each tab runs its own copy of the real client. */
import type { Client, ClientOptions } from '../../clients/client/api/types.ts';
import { memoryStorage } from '../../clients/storage/memory-storage.ts';
import type { DeviceStorage } from '../../clients/storage/storage.ts';
import type { Process } from '../simulation/process.ts';
import type { Random } from '../simulation/random.ts';
import type { Destination, Line } from './network/line.ts';
import { Browser } from './platform/browser.ts';
import { type Bundle, bundle } from './platform/bundles.ts';
import { Page } from './platform/page.ts';
import type { Surroundings } from './surroundings.ts';

export type ClientBundle = Bundle<{ createClient(options: ClientOptions): Client }>;

export interface DeviceOptions {
  readonly name: string;
  readonly token?: string | undefined;
  readonly server: Destination;
}

export interface Tab {
  readonly client: Client;
  readonly page: Page;
  /** Closes the client, and then the page. */
  close(): Promise<void>;
  /** As when the user closes the tab: the page hears `pagehide`, and ends. */
  leave(): void;
  /** The client's pending promises never settle. */
  kill(): void;
  freeze(): void;
  resume(): void;
}

let clientBundle: Promise<ClientBundle> | undefined;

export class Device extends Browser {
  readonly name: string;
  readonly line: Line;
  /** What the app's `accessToken` returns. */
  token: string | undefined;
  storage: DeviceStorage = memoryStorage();
  readonly #world: Surroundings;
  readonly #random: Random;
  readonly #load: ClientBundle;
  #tabs = 0;
  #lastStorageCall: Promise<unknown> = Promise.resolve();

  private constructor(world: Surroundings, { name, token, server }: DeviceOptions, load: ClientBundle) {
    super(world.scheduler);
    this.#world = world;
    this.#random = world.randomOf(name);
    this.#load = load;
    this.name = name;
    this.token = token;
    this.line = world.network.openLine(name, server);
  }

  static async open(world: Surroundings, options: DeviceOptions): Promise<Device> {
    const load = await world.outside(() => (clientBundle ??= bundle('./clients/client/client.ts')));
    return new Device(world, options, load);
  }

  /** @param load another version of the client */
  openTab(options: Partial<ClientOptions> = {}, load = this.#load): Tab {
    this.#tabs += 1;
    const page = new Page(this.#world, this, `${this.name}.${this.#tabs}`);
    const client = load(page.globals).createClient({
      url: `${this.line.url}/graphql`,
      accessToken: () => this.token,
      storage: this.#storageOf(page.process),
      ...options,
    });
    const leave = () => {
      page.dispatchEvent(new Event('pagehide'));
      page.kill();
    };
    return {
      client,
      page,
      close: () => client.close().then(leave),
      leave,
      kill: () => page.kill(),
      freeze: () => page.process.freeze(),
      resume: () => page.process.resume(),
    };
  }

  /** Cuts the line, and tells the pages. */
  goOffline(): void {
    this.line.cut();
    this.announce('offline');
  }

  goOnline(): void {
    this.line.heal();
    this.announce('online');
  }

  /** Calls take their time, keep their order and copy values. A killed page's call may have taken effect. */
  #storageOf(process: Process): DeviceStorage {
    const { scheduler } = this.#world;
    const inTurn = <Result>(call: () => Promise<Result>) =>
      new Promise<Result>((resolve) => {
        this.#lastStorageCall = this.#lastStorageCall.then(async () => {
          await new Promise<void>((passed) => scheduler.after(this.#random.within([0.2, 3]), passed));
          if (!process.isAlive) return;
          const result = call();
          await Promise.allSettled([result]);
          process.timers.after(0.1, () => resolve(result));
        });
      });
    return {
      read: (prefix) => inTurn(async () => structuredClone(await this.storage.read(prefix))),
      update: (keys, change) =>
        inTurn(() => this.storage.update(keys, (found) => structuredClone(change(structuredClone(found))))),
      onEnd: (listener) => this.storage.onEnd((end) => process.deliver(() => listener(end))),
    };
  }
}
