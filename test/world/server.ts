/** A real server on a simulated host. Its address stays across restarts. */
import { createServer } from 'node:http';
import { awaitExpectation } from '../../common/http/expectation.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import type { Authenticate } from '../../server/identity/settings.ts';
import type { System } from '../../server/system.ts';
import { HeapWatch } from '../../server/telemetry/heap-watch.ts';
import type { Tideline } from '../../server/tideline.ts';
import { spokeSecret } from '../server/identity/tokens.ts';
import { clientOf, type EmbeddedServer, type Environment } from '../servers/tideline.ts';
import type { Sizes } from '../simulation/sizes.ts';
import { root } from '../tidy/source-files.ts';
import { Host, type HostProcess } from './host.ts';
import type { Line } from './network/line.ts';
import { type Program, presentProgram } from './program.ts';
import type { SiteRedis } from './redis.ts';
import type { Surroundings } from './surroundings.ts';

/** What a server starts with. */
export interface Deployment {
  /** The default export of a definitions file. Without it, the setting COLLECTIONS names the file. */
  readonly collections?: unknown;
  /** Environment variables. The world sets DATA_DIR and REDIS_URL. A HUB_URL replaces `lineToHub`. */
  readonly settings?: Environment;
  /** A real folder for the files that a server keeps beside its store, such as its copy of a JWKS. */
  readonly dataFolder?: string;
  readonly authenticate?: Authenticate | undefined;
  readonly system?: Partial<System>;
  /** Small caches and turns, with which a few documents take the ways of millions. */
  readonly sizes?: Sizes;
  /** Another version of the server. */
  readonly program?: Program;
  /** Makes the server part of a spoke. */
  readonly lineToHub?: Line;
}

/** Settings and overrides add to the former ones. */
export const changed = (former: Deployment, change: Deployment): Deployment => ({
  ...former,
  ...change,
  settings: { ...former.settings, ...change.settings },
  system: { ...former.system, ...change.system },
});

/** Any site may become a hub, and its spokes inherit its JWT_SECRET, which therefore must not sign their tokens. */
export const withSpokeSecret = (settings: Environment = {}): Environment =>
  settings.JWT_SECRET && !settings.HUB_TOKEN ? { SPOKE_SECRET: spokeSecret, ...settings } : settings;

export interface LogLine {
  readonly level: keyof Logger;
  readonly message: string;
  readonly fields: object;
}

/** The heap of the test's process says nothing about a simulated server. */
const unwatchedHeap = new HeapWatch();
unwatchedHeap[Symbol.dispose]();

/** To compile a definitions file takes longer than most tests take to run. */
const definitionsByFile = new Map<string | undefined, Definitions>();

export class WorldServer extends Host implements EmbeddedServer {
  readonly url: string;
  readonly socketUrl: string;
  readonly ask: EmbeddedServer['ask'];
  readonly run: EmbeddedServer['run'];
  /** The data is in `disk` and `blobs`. */
  readonly dataFolder = '';
  readonly log: LogLine[] = [];
  readonly #world: Surroundings;
  readonly #port: number;
  #deployment: Deployment;
  #tideline: (Tideline & { readonly url: string }) | undefined;
  #listening: Disposable | undefined;

  constructor(world: Surroundings, name: string, redis: SiteRedis, deployment: Deployment) {
    super(world, name, redis);
    const { url, port } = world.network.openLine(name);
    const { socketUrl, ask, run } = clientOf(url);
    this.#world = world;
    this.#deployment = deployment;
    this.#port = port;
    this.url = url;
    this.socketUrl = socketUrl;
    this.ask = ask;
    this.run = run;
  }

  /** The server of the latest start. */
  get tideline(): Tideline & { readonly url: string } {
    if (this.#tideline === undefined) throw new Error(`${this.name} has never started`);
    return this.#tideline;
  }

  /** Resolves once the server is ready, or never if it is killed before. */
  async start(change: Deployment = {}): Promise<void> {
    await this.listen(change);
    await this.tideline.ready;
  }

  /** Like `start`, but resolves once the port is open. */
  async listen(change: Deployment = {}): Promise<void> {
    this.#deployment = changed(this.#deployment, change);
    const booted = this.boot(this.#deployment.sizes, this.#deployment.program);
    this.#listening = undefined;
    this.#world.stir(this.name, () => 'starts');
    const tideline = await this.#open(booted).catch((error: unknown) => {
      this.kill();
      throw error;
    });
    if (!booted.process.isAlive) return;
    const server = createServer((request, response) => {
      // Devices set their clocks by this header, and Node would write the real time.
      response.setHeader('date', new Date(this.clock.now()).toUTCString());
      tideline.handler(request, response);
    });
    server.on('checkContinue', (request, response) => {
      awaitExpectation(request, response);
      server.emit('request', request, response);
    });
    server.on('upgrade', tideline.upgrade);
    this.#tideline = { ...tideline, url: this.url };
    this.#listening = this.#world.network.listen(this.#port, server, booted.process);
  }

  /** As on SIGTERM. */
  async stop(): Promise<void> {
    const { process } = this;
    const listening = this.#listening;
    if (process && listening) {
      const { drain, close } = this.tideline;
      process.resume();
      await drain();
      if (process.isAlive) listening[Symbol.dispose]();
      await close();
    }
    if (process?.isAlive) this.kill();
  }

  async restart(change: Deployment = {}): Promise<void> {
    await this.stop();
    await this.start(change);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #open({ process, openStore }: HostProcess): Promise<Tideline> {
    const { network, scheduler } = this.#world;
    const { collections, settings, system, lineToHub, authenticate, dataFolder = '' } = this.#deployment;
    const { readConfiguration, checkDefinitions, openTideline } = this.#deployment.program ?? presentProgram;
    const environment = {
      REPLICA_ID: this.name,
      ...(lineToHub && { HUB_URL: network.entrance(lineToHub, process) }),
      ...withSpokeSecret(settings),
      DATA_DIR: dataFolder,
      REDIS_URL: 'redis://127.0.0.1',
    };
    const read = readConfiguration(environment, this.name, root);
    const configuration = { ...read, identity: { ...read.identity, authenticate } };
    const definitions = await this.#world.outside(async () => {
      const loaded = collections ? checkDefinitions(collections) : await definitionsIn(configuration.definitionsFile);
      // Time would run on while the server loads this module.
      if (loaded.plugins) await import('../../server/plugins/transports.ts');
      return loaded;
    });
    const logAt = (level: keyof Logger) => (fields: object, message: string) => {
      if (process.isAlive) this.#logged({ level, message, fields });
    };
    return await openTideline(configuration, definitions, {
      timers: process.timers,
      turns: process.turns,
      random: (bytes) => Buffer.from(this.random.bytes(bytes)),
      elapsed: () => scheduler.now,
      processorTime: () => 0,
      heapBytes: 4 * 2 ** 30,
      logger: { info: logAt('info'), warn: logAt('warn'), error: logAt('error') },
      environment,
      openStore,
      blobs: this.blobs,
      heap: unwatchedHeap,
      ...system,
    });
  }

  #logged(line: LogLine): void {
    const { level, message, fields } = line;
    this.log.push(line);
    if (level !== 'error') this.#world.trace.add(this.name, () => message);
    else this.#world.report(this.name, 'err' in fields ? `${message}: ${fields.err}` : message);
  }
}

async function definitionsIn(file: string | undefined): Promise<Definitions> {
  const definitions = definitionsByFile.get(file) ?? (await loadDefinitions(file));
  // Tests rewrite the files of temporary folders, and plugins have state.
  if (file?.startsWith(root) && !definitions.plugins) definitionsByFile.set(file, definitions);
  return definitions;
}
