/** What lies between a device and its servers. A crawl, a proxy and a firewall stay until the schedule has ended. */
import type { Destination, Line } from '../network/line.ts';
import type { Firewall, HttpProxy, ProxyBehaviour } from '../network/proxy.ts';
import type { World } from '../world.ts';
import type { ProxyKind } from './steps.ts';

const buffering = { buffersRequests: true, buffersResponses: true, caches: true };

const behaviours: Readonly<Record<ProxyKind, ProxyBehaviour>> = {
  'passes everything': {},
  'refuses upgrades': { upgrades: 'refuse' },
  'lets upgrades hang': { upgrades: 'hang' },
  'buffers and caches': buffering,
  'strips upgrades, buffers and caches': { ...buffering, upgrades: 'strip' },
};

export class Uplink {
  readonly #world: World;
  readonly #line: Line;
  /** What the requests of the blocked writes contain. */
  readonly #blockedTexts: string[] = [];
  #servers: readonly Destination[];
  #proxy: HttpProxy | undefined;
  #isCrawling = false;

  constructor(world: World, line: Line, server: Destination) {
    this.#world = world;
    this.#line = line;
    this.#servers = [server];
  }

  /** Whether a crawl or a firewall can hold a request back for minutes. */
  get isHampered(): boolean {
    return this.#isCrawling || this.#blockedTexts.length > 0;
  }

  leadTo(servers: readonly Destination[]): void {
    this.#servers = servers;
    (this.#proxy?.upstream ?? this.#line).leadTo(...servers);
  }

  /** 32 kbit/s, with 400 ms of delay and a cut each minute. */
  crawl(): void {
    this.#isCrawling = true;
    this.#line.limit(4_000);
    this.#line.delay(400);
    this.#line.cutEvery(60_000);
  }

  slowDown(): void {
    if (!this.#isCrawling) this.#line.limit(16_000);
  }

  heal(): void {
    this.#line.heal();
    if (this.#isCrawling) this.crawl();
  }

  changeProxy(kind: ProxyKind): void {
    const proxy = this.#openProxy();
    proxy.behaviour = { ...behaviours[kind], timeoutMilliseconds: 60_000, firewall: proxy.behaviour.firewall };
    this.#line.reset();
  }

  block(write: number, answer: Firewall['answer']): void {
    const proxy = this.#openProxy();
    const blocks = (body: Buffer) => this.#blockedTexts.some((text) => body.includes(text));
    this.#blockedTexts.push(`"receipt":{"_id":"${write}"`, `"number":${write}}`);
    proxy.behaviour = { ...proxy.behaviour, firewall: { blocks, answer } };
  }

  #openProxy(): HttpProxy {
    this.#proxy ??= this.#world.openProxy(this.#servers);
    this.#line.leadTo(this.#proxy);
    return this.#proxy;
  }
}
