/** Real servers, spokes and device clients in virtual time: docs/internals/testing.md. */
import { createHash } from 'node:crypto';
import type { Server } from 'node:http';
import type { System } from '../../server/system.ts';
import { seed as testSeed } from '../seed.ts';
import type { Environment } from '../servers/tideline.ts';
import { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import { Trace } from '../simulation/trace.ts';
import { Device, type DeviceOptions } from './device.ts';
import { AddressProbes } from './network/address-probes.ts';
import type { Destination, Line } from './network/line.ts';
import { Network } from './network/network.ts';
import { HttpProxy, type ProxyBehaviour } from './network/proxy.ts';
import { abandonSockets } from './network/socket.ts';
import { Browser } from './platform/browser.ts';
import { takeOverNode } from './platform/node.ts';
import { Page } from './platform/page.ts';
import type { Replacements } from './platform/replacements.ts';
import { VirtualTime } from './platform/virtual-time.ts';
import type { WorldServer } from './server.ts';
import { Site, type SiteOptions } from './site.ts';
import type { Surroundings } from './surroundings.ts';

export interface WorldOptions {
  /** TEST_SEED by default. */
  readonly seed?: number;
  readonly isTraced?: boolean;
  readonly hasLateChunks?: boolean | undefined;
}

export class OverdueError extends Error {
  readonly code = 'OVERDUE';
}

/** Pings and their answers are shorter. They go on in a world at rest. */
const signOfLifeBytes = 48;
const patienceMilliseconds = 10 * 60_000;

let openWorld: World | undefined;

export class World implements Surroundings, AsyncDisposable {
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly trace: Trace;
  /** What servers and pages have logged as errors. */
  readonly errors: string[] = [];
  /** The browser of clients that a test imports, whose globals are Node's. */
  readonly browser: Browser;
  readonly page: Page;
  /** A test may add globals, which go with the world. */
  readonly replacements: Replacements;
  readonly lateChunks: Surroundings['lateChunks'];
  readonly #time = new VirtualTime();
  readonly #seed: number;
  readonly #addressProbes = new AddressProbes();
  #sites = 0;
  #lastWork = { at: 0, who: 'nobody', what: () => 'has worked' };

  private constructor({ seed = testSeed, isTraced = false, hasLateChunks }: WorldOptions) {
    this.lateChunks = hasLateChunks ? { earlyAnswers: 0 } : undefined;
    this.#seed = seed;
    this.scheduler = this.#time.scheduler;
    this.trace = new Trace(isTraced, () => this.now);
    this.network = new Network(this.scheduler, (line, bytes, direction) => {
      const { length } = bytes;
      if (length <= signOfLifeBytes || this.#addressProbes.includes(line, bytes, direction)) return;
      this.stir(line, () => `carries ${length} bytes ${direction}`);
    });
    this.browser = new Browser(this.scheduler);
    this.page = new Page(this, this.browser, 'test');
    this.replacements = takeOverNode(this.page, this.#time);
  }

  /** A process has one world at a time, so this ends a world that a timed-out test has left. */
  static async open(options: WorldOptions = {}): Promise<World> {
    await openWorld?.[Symbol.asyncDispose]();
    openWorld = new World(options);
    return openWorld;
  }

  /** For helpers that many tests share. */
  static get present(): World {
    if (openWorld === undefined) throw new Error('no world is open: call World.open() first');
    return openWorld;
  }

  /** Milliseconds since the world began. */
  get now(): number {
    return this.scheduler.now;
  }

  openSite(options: SiteOptions = {}): Promise<Site> {
    this.#sites += 1;
    return Site.open(this, `site${this.#sites}`, options);
  }

  /** The only replica of a new site. */
  async openServer(settings: Environment = {}, system: Partial<System> = {}): Promise<WorldServer> {
    const site = await this.openSite({ settings, system });
    return site.at(0);
  }

  openDevice(options: DeviceOptions): Promise<Device> {
    return Device.open(this, options);
  }

  openLine(to: Destination): Line {
    return this.network.openLine('line', to);
  }

  /** A device names the proxy as its `server`. */
  openProxy(servers: readonly Destination[], behaviour: ProxyBehaviour = {}): HttpProxy {
    return new HttpProxy(this.network, this.page.process, servers, behaviour);
  }

  /** Gives an address to a server of the test, such as a webhook's receiver. */
  listen(server: Server): Line {
    const line = this.network.openLine('listener');
    this.network.listen(line.port, server, this.page.process);
    return line;
  }

  pass(milliseconds: number): Promise<void> {
    return this.#time.pass(milliseconds);
  }

  /**
   * Lets time pass until no log has grown, and no line has carried more than pings, for a while. A client may pause
   * for longer than the default before its next attempt.
   * @throws {OverdueError}
   */
  async settled(quietMilliseconds = 3_000): Promise<void> {
    const end = this.now + patienceMilliseconds;
    await this.pass(quietMilliseconds);
    for (;;) {
      const { at, who, what } = this.#lastWork;
      const left = at + quietMilliseconds - this.now;
      if (left <= 0 && !this.network.isCarrying) return;
      if (this.now > end) throw new OverdueError(`the world does not settle: ${who} ${what()}`);
      await this.pass(Math.max(left, 10));
    }
  }

  /** For a state that passes. The condition is checked each millisecond at first. @throws {OverdueError} */
  async until(condition: () => unknown, milliseconds = patienceMilliseconds): Promise<void> {
    const begun = this.now;
    while (!(await condition())) {
      const waited = this.now - begun;
      if (waited >= milliseconds) throw new OverdueError(`not within ${milliseconds} ms: ${condition}`);
      await this.pass(Math.max(1, waited / 10));
    }
  }

  /** @throws {OverdueError} */
  within<Result>(milliseconds: number, promise: Promise<Result>): Promise<Result> {
    const overdue = new OverdueError(`not within ${milliseconds} ms`);
    return Promise.race([promise, this.pass(milliseconds).then(() => Promise.reject(overdue))]);
  }

  /** Stops the time for work that the world cannot see, such as `import()`. The work must not wait for the world. */
  outside<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#time.outside(work);
  }

  randomOf(name: string): Random {
    return new Random(createHash('sha1').update(`${this.#seed} ${name}`).digest().readUIntBE(0, 6));
  }

  report(who: string, error: string): void {
    this.trace.add(who, () => `ERROR: ${error}`);
    this.errors.push(`${who}: ${error}`);
  }

  stir(who: string, what: () => string): void {
    this.trace.add(who, what);
    this.#lastWork = { at: this.now, who, what };
  }

  /** Everything stops where it is, so nothing else needs closing. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (openWorld !== this) return;
    openWorld = undefined;
    // Work that is under way must not find Node's real timers and sockets.
    await this.pass(0);
    this.#time.stop();
    abandonSockets();
    this.replacements[Symbol.dispose]();
  }
}
