/** A hub and its shops in the present world. test/servers/sites.ts opens them with real disks and sockets. */

import { claimsOf, shopDefinitions } from '../servers/sites.ts';
import type { Line } from './network/line.ts';
import type { WorldServer } from './server.ts';
import type { Site, SiteOptions, SpokeOptions } from './site.ts';
import { World } from './world.ts';

/** The first replica stands for its site. Disposing it stops all replicas. */
export interface FirstReplica extends WorldServer {
  readonly site: Site;
  readonly replicas: readonly WorldServer[];
}

export interface Shop extends FirstReplica {
  /** Leads to the hub. */
  readonly line: Line;
}

export interface ShopOptions extends Partial<SpokeOptions> {
  /** The replica of the hub to which the shop links; the first by default. */
  readonly at?: number;
}

export interface Hub extends FirstReplica {
  /** By default, the kind is `shop`, and the name `store-7` gives the claims `{ store: '7' }`. */
  openSpoke(name: string, options?: ShopOptions): Promise<Shop>;
}

/** Work takes no virtual time, so a test sends more in a minute than a user could. */
const unlimited = { CLIENT_COST_PER_MINUTE: `${1e12}` };

function firstOf(site: Site): FirstReplica {
  const dispose = () => site[Symbol.asyncDispose]();
  return Object.assign(site.at(0), { site, replicas: site.replicas, [Symbol.asyncDispose]: dispose });
}

/** The definitions are `shopDefinitions`, unless the options name others. */
export async function openHub(options: SiteOptions = {}): Promise<Hub> {
  const settings = { COLLECTIONS: shopDefinitions, ...unlimited, ...options.settings };
  const hub = await World.present.openSite({ ...options, settings });
  const openSpoke: Hub['openSpoke'] = async (name, { at = 0, ...given } = {}) => {
    const defaults = { kind: 'shop', claims: claimsOf(name), to: [hub.at(at)] };
    const spoke = await hub.openSpoke(name, { ...defaults, ...given, settings: { ...unlimited, ...given.settings } });
    return Object.assign(firstOf(spoke), { line: spoke.line });
  };
  return Object.assign(firstOf(hub), { openSpoke });
}
