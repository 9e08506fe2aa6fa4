/** The servers that share one Redis, and what an operator does with them. */
import type { ValueObject } from '../../replica/values/value.ts';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { emptyRedis } from '../simulation/redis.ts';
import { type Backup, backUp, erasuresOf, restoreTo } from './backup.ts';
import type { Destination, Line } from './network/line.ts';
import { SiteRedis } from './redis.ts';
import { changed, type Deployment, WorldServer, withSpokeSecret } from './server.ts';
import type { Surroundings } from './surroundings.ts';

export interface SiteOptions extends Deployment {
  /** One by default. */
  readonly replicas?: number;
  /** False: opens once the servers listen. */
  readonly isReady?: boolean;
}

export interface SpokeOptions extends SiteOptions {
  readonly kind: string;
  readonly claims?: ValueObject;
  /** Where its line leads; to all replicas of the hub by default. */
  readonly to?: readonly Destination[];
}

export interface Spoke extends Site {
  /** Leads to the replicas of the hub. */
  readonly line: Line;
}

export class Site implements AsyncDisposable {
  readonly name: string;
  readonly redis: SiteRedis;
  readonly replicas: WorldServer[] = [];
  readonly #world: Surroundings;
  readonly #spokesByName = new Map<string, number>();
  #deployment: Deployment;

  private constructor(world: Surroundings, name: string, deployment: Deployment) {
    this.#world = world;
    this.#deployment = deployment;
    this.name = name;
    this.redis = new SiteRedis(world, name);
  }

  static async open(world: Surroundings, name: string, options: SiteOptions): Promise<Site> {
    const { replicas = 1, isReady = true, ...deployment } = options;
    const site = new Site(world, name, deployment);
    while (site.replicas.length < replicas) await site.addHost().listen();
    if (isReady) await Promise.all(site.replicas.map(({ tideline }) => tideline.ready));
    return site;
  }

  at(index: number): WorldServer {
    const server = this.replicas[index];
    if (server === undefined) throw new RangeError(`${this.name} has no replica ${index}`);
    return server;
  }

  /** A further replica, which has not started. */
  addHost(): WorldServer {
    const id = `r${this.replicas.length}`;
    const deployment = changed({ settings: { REPLICA_ID: id } }, this.#deployment);
    const server = new WorldServer(this.#world, `${this.name}.${id}`, this.redis, deployment);
    this.replicas.push(server);
    return server;
  }

  /** Restarts one replica after the other. */
  async deploy(change: Deployment): Promise<void> {
    this.#deployment = changed(this.#deployment, change);
    for (const server of this.replicas) await server.restart(change);
  }

  /** The spoke has the definitions and the users of this site, unless its options say otherwise. */
  async openSpoke(name: string, { kind, claims = {}, to = this.replicas, ...options }: SpokeOptions): Promise<Spoke> {
    const { collections, settings = {} } = this.#deployment;
    const inherited = Object.entries(settings).filter(([key]) => /^(?:COLLECTIONS|JWT_.*|ADMIN_SECRET)$/.test(key));
    const token = await signSpokeToken({ name, kind, claims }, withSpokeSecret(settings).SPOKE_SECRET);
    const line = this.#world.network.openLine(`${name}.link`);
    line.leadTo(...to);
    const linked = { collections, settings: { ...Object.fromEntries(inherited), HUB_TOKEN: token }, lineToHub: line };
    // A host's name seeds its random ids, and a wiped spoke must not draw those of its predecessor.
    const count = (this.#spokesByName.get(name) ?? 0) + 1;
    this.#spokesByName.set(name, count);
    const siteName = count === 1 ? name : `${name}-${count}`;
    const spoke = await Site.open(this.#world, siteName, { ...options, ...changed(linked, options) });
    return Object.assign(spoke, { line });
  }

  backup(from = this.at(0)): Promise<Backup> {
    return backUp(from, this.replicas);
  }

  /** All disks and Redis are lost. The former log still tells what was erased, as with `--erasures-from`. */
  async restore(backup: Backup, { skipsErasures = false } = {}): Promise<void> {
    const first = this.at(0);
    for (const server of this.replicas) {
      server.wipe();
      server.healRedis();
    }
    const erasures = skipsErasures ? [] : await erasuresOf(first);
    first.wipe();
    this.redis.redis.setBack(emptyRedis);
    await restoreTo(first, backup, erasures);
    for (const server of this.replicas) await server.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.replicas) await server.stop();
  }
}
