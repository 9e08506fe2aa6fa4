/**
 * Finds the nodes of a cluster that own keys.
 *
 * Why not ioredis' cluster client: it resends commands by itself, hides which of its connections is silent, and opens
 * connections that client.ts cannot give a server name or guard.
 */
import { Command } from 'ioredis';
import type { RedisAddress, RedisHost } from './address.ts';
import { hostsIn, Informants, itemsOf, type Locator } from './client.ts';

export interface SlotRange {
  readonly first: number;
  readonly last: number;
  readonly owner: RedisHost;
}

export class ClusterSlots {
  readonly #nodes: Informants;

  constructor(address: RedisAddress) {
    this.#nodes = new Informants(address);
  }

  /** @returns all slots, as a node knows them that knows the owner of this key @throws {Error} */
  read(key: string): Promise<readonly SlotRange[]> {
    return this.#nodes.ask('no node of the cluster says where the keys are', async (redis, asked) => {
      const ranges = rangesIn(await redis.cluster('SLOTS'), asked);
      this.#nodes.learn(ranges.map(({ owner }) => owner));
      ownerOf(key, ranges);
      return ranges;
    });
  }
}

export function clusterLocator(address: RedisAddress, key: string): Locator {
  const slots = new ClusterSlots(address);
  return { find: async () => ownerOf(key, await slots.read(key)), close: () => undefined };
}

/** @throws {Error} */
export function ownerOf(key: string, ranges: readonly SlotRange[]): RedisHost {
  const slot = new Command('get', [key]).getSlot();
  const found = ranges.find(({ first, last }) => slot !== null && first <= slot && slot <= last);
  if (found === undefined) throw new Error('no node owns the slot');
  return found.owner;
}

/** @param reply of CLUSTER SLOTS: [first slot, last slot, [host, port, …] of the master, of its replicas …] */
function rangesIn(reply: unknown, asked: RedisHost): readonly SlotRange[] {
  return itemsOf(reply).flatMap((range) => {
    const [first, last, master] = itemsOf(range);
    const [host, port] = itemsOf(master);
    // A node that does not know its own address omits it: use the one by which it was reached.
    const owners = hostsIn(host === '?' || !host ? asked.host : host, port);
    return owners.map((owner) => ({ first: Number(first), last: Number(last), owner }));
  });
}
