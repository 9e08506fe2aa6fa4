/** Linked sites for tests, in this process: a hub and its spokes, with real WebSockets through proxies that can fail. */
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type { ValueObject } from '../../replica/values/value.ts';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import type { System } from '../../server/system.ts';
import { spokeSecret } from '../server/identity/tokens.ts';
import { type Proxy as FailingProxy, startProxy } from './proxy.ts';
import { type EmbeddedServer, type Environment, listenServer } from './tideline.ts';

export interface SiteOptions {
  /** Of each replica. */
  readonly environment?: Environment;
  readonly system?: Partial<System>;
  /** With it, the site lives in a namespace of its own in this Redis. Otherwise it is embedded. */
  readonly redisUrl?: string | undefined;
  /** One by default; more need a Redis. */
  readonly replicas?: number;
}

export interface SpokeOptions extends SiteOptions {
  /** `shop` by default. */
  readonly kind?: string;
  /** By default `{ store: '7' }` for the name `store-7`. */
  readonly claims?: ValueObject;
  /** The replica of the hub to which it links; the first by default. */
  readonly at?: number;
  /** False: returns once the spoke listens. */
  readonly isReady?: boolean;
}

/** A site acts as its first replica. Disposing it closes all replicas. */
export interface Site extends EmbeddedServer {
  readonly replicas: readonly EmbeddedServer[];
  /** What each replica was started with, except REPLICA_ID. */
  readonly environment: Environment;
}

export interface SpokeSite extends Site {
  /** Between the spoke and its hub: `cut`, `freeze`, `delay`, `heal`. */
  readonly link: FailingProxy;
}

export interface HubSite extends Site {
  tokenOf(name: string, options?: Pick<SpokeOptions, 'kind' | 'claims'>): Promise<string>;
  /** The spoke has the definitions and the users of the hub, unless its options say otherwise. */
  openSpoke(name: string, options?: SpokeOptions): Promise<SpokeSite>;
}

/** A menu that all shops read, orders of each store, and notes that no site shares. */
export const shopDefinitions = fileURLToPath(new URL('./shop-collections.ts', import.meta.url));

export const claimsOf = (spoke: string): ValueObject => ({ store: spoke.replace(/^.*-/, '') });

/** Its definitions are `shopDefinitions`, unless COLLECTIONS names others. */
export async function openHub(options: SiteOptions = {}): Promise<HubSite> {
  const secret = options.environment?.JWT_SECRET && { SPOKE_SECRET: spokeSecret };
  const environment: Environment = { COLLECTIONS: shopDefinitions, ...secret, ...options.environment };
  const hub = await openSite({ ...options, environment }, true);
  const inherited = Object.entries(environment).filter(([name]) => /^(?:COLLECTIONS|JWT_.*|ADMIN_SECRET)$/.test(name));
  const tokenOf: HubSite['tokenOf'] = (name, { kind = 'shop', claims = claimsOf(name) } = {}) =>
    signSpokeToken({ name, kind, claims }, environment.SPOKE_SECRET || environment.JWT_SECRET);
  const openSpoke: HubSite['openSpoke'] = async (name, given = {}) => {
    const link = await startProxy({ port: Number(new URL((hub.replicas[given.at ?? 0] ?? hub).url).port) });
    const linking = { HUB_URL: `http://127.0.0.1:${link.port}`, HUB_TOKEN: await tokenOf(name, given) };
    const own = { ...Object.fromEntries(inherited), ...linking, ...given.environment };
    const spoke = await openSite({ ...given, environment: own }, given.isReady ?? true).catch(async (error) => {
      await link[Symbol.asyncDispose]();
      throw error;
    });
    return { ...spoke, link, [Symbol.asyncDispose]: () => disposeAll([spoke, link]) };
  };
  return { ...hub, tokenOf, openSpoke };
}

async function openSite({ redisUrl, replicas: count = 1, ...options }: SiteOptions, isReady: boolean): Promise<Site> {
  const place: Environment = redisUrl === undefined ? {} : { REDIS_URL: redisUrl, NAMESPACE: randomUUID() };
  const environment = { ...place, ...options.environment };
  const replicas: EmbeddedServer[] = [];
  try {
    const open = (index: number) => listenServer({ REPLICA_ID: `r${index}`, ...environment }, options.system);
    const first = await open(0);
    replicas.push(first);
    while (replicas.length < count) replicas.push(await open(replicas.length));
    if (isReady) await Promise.all(replicas.map(({ tideline }) => tideline.ready));
    return { ...first, replicas, environment, [Symbol.asyncDispose]: () => disposeAll(replicas) };
  } catch (error) {
    await disposeAll(replicas);
    throw error;
  }
}

/** Resolves once all replicas of a site have what its first one shows. */
export async function caughtUp({ tideline, replicas }: Pick<Site, 'tideline' | 'replicas'>): Promise<void> {
  const { token } = tideline.replica;
  for (const other of replicas) await other.tideline.replica.waitFor(token, 20_000);
}

async function disposeAll(parts: readonly AsyncDisposable[]): Promise<void> {
  for (const part of parts) await part[Symbol.asyncDispose]();
}
