/** A user's device: a browser with a clock, a disk and a line. Each tab runs its own copy of the real client. */
import type { Client, ClientOptions, Log } from '../../clients/client/api/types.ts';
import type { DeviceStorage } from '../../clients/storage/storage.ts';
import type { Destination, Line } from './network/line.ts';
import { Browser } from './platform/browser.ts';
import { type Bundle, bundle } from './platform/bundles.ts';
import { bundleEarlyClient, drawDownloads } from './platform/downloads.ts';
import { Page } from './platform/page.ts';
import { Disk } from './storage/disk.ts';
import type { Surroundings } from './surroundings.ts';

export type ClientBundle = Bundle<{ createClient(options: ClientOptions): Client }>;

export interface DeviceOptions {
  readonly name: string;
  readonly token?: string | undefined;
  readonly server: Destination;
  /** Each gets a line of its own, and a place after `server` in the option `url` of the device's tabs. */
  readonly fallbacks?: readonly Destination[] | undefined;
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
let earlyBundle: Promise<ClientBundle> | undefined;

export class Device extends Browser {
  readonly name: string;
  readonly line: Line;
  /** To `server`, and to each of the `fallbacks`. */
  readonly lines: readonly Line[];
  /** What the app's `accessToken` returns. */
  token: string | undefined;
  readonly disk: Disk;
  readonly #world: Surroundings;
  readonly #load: ClientBundle;
  #tabs = 0;

  private constructor(world: Surroundings, { name, token, server, fallbacks = [] }: DeviceOptions, load: ClientBundle) {
    super(world.scheduler);
    this.#world = world;
    this.disk = new Disk(world.scheduler, world.randomOf(name));
    this.#load = load;
    this.name = name;
    this.token = token;
    this.line = world.network.openLine(name, server);
    this.lines = [this.line, ...fallbacks.map((other, at) => world.network.openLine(`${name}-${at + 1}`, other))];
  }

  static async open(world: Surroundings, options: DeviceOptions): Promise<Device> {
    const whole = () => (clientBundle ??= bundle('./clients/client/client.ts'));
    const early = () => (earlyBundle ??= bundleEarlyClient());
    const load = await world.outside(world.lateChunks ? early : whole);
    return new Device(world, options, load);
  }

  /** The GraphQL endpoints at the ends of the lines. */
  get urls(): readonly string[] {
    return this.lines.map(({ url }) => `${url}/graphql`);
  }

  lineAt(place: number): Line {
    const line = this.lines[place];
    if (line === undefined) throw new RangeError(`${this.name} has no line ${place}`);
    return line;
  }

  /** What the disk holds, without its delays and faults. */
  get storage(): DeviceStorage {
    return this.disk.contents;
  }

  set storage(storage: DeviceStorage) {
    this.disk.contents = storage;
  }

  /** @param load another version of the client */
  openTab(options: Partial<ClientOptions> = {}, load = this.#load): Tab {
    this.#tabs += 1;
    const page = new Page(this.#world, this, `${this.name}.${this.#tabs}`);
    const globals = this.#world.lateChunks ? { ...page.globals, download: this.#downloadsOf(page) } : page.globals;
    const client = load(globals).createClient({
      url: this.lines.length > 1 ? this.urls : `${this.line.url}/graphql`,
      accessToken: () => this.token,
      storage: this.disk.storageOf(page),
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

  /** The transitions of the client's state machines go into the world's trace. */
  openTracedTab(options: Partial<ClientOptions>): Tab {
    const name = `${this.name}.${this.#tabs + 1}`;
    const log: Log = ({ machine, id, from, event, to, effects, details }) => {
      const { lateChunks } = this.#world;
      if (lateChunks && event === 'continued') lateChunks.earlyAnswers += 1;
      this.#world.trace.add(
        name,
        () => `${machine} ${id}: ${from}, ${event} -> ${to} [${effects}] ${JSON.stringify(details) ?? ''}`,
      );
    };
    return this.openTab({ log, ...options });
  }

  #downloadsOf({ globals, process }: Page): () => Promise<void> {
    const wait = (milliseconds: number) =>
      new Promise<void>((resolve) => globals.setTimeout(() => resolve(), milliseconds));
    const download = drawDownloads(this.#world.randomOf(`chunks of ${process.name}`), this.line.isCut, wait);
    // A download takes no line, so the world would otherwise seem to have settled.
    const stir = (what: string) => this.#world.stir(process.name, () => what);
    return () => {
      stir('requests a chunk');
      return download().finally(() => stir('has the answer for a chunk'));
    };
  }

  /** Cuts the lines, and tells the pages. */
  goOffline(): void {
    for (const line of this.lines) line.cut();
    this.announce('offline');
  }

  goOnline(): void {
    for (const line of this.lines) line.heal();
    this.announce('online');
  }
}
