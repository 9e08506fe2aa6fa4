import type { Device } from '../../../world/device.ts';
import type { Site } from '../../../world/site.ts';
import type { World } from '../../../world/world.ts';

/** Mutations are still answered. */
export function blockSyncAt(proxy: ReturnType<World['openProxy']>, device: Device): void {
  const blocks = (body: Buffer) => /TidelineSync|"tunnel"/.test(String(body));
  proxy.behaviour = { upgrades: 'refuse', firewall: { blocks, answer: 502 } };
  device.line.reset();
}

/** @returns a function that sets Redis and all disks back to now. The site keeps its log, as an embedded site does. */
export function snapshotOf(site: Site): () => Promise<void> {
  const redis = site.redis.redis.contents;
  const disks = new Map(site.replicas.map((server) => [server, server.disk.contents]));
  return async () => {
    for (const server of site.replicas) server.kill();
    site.redis.redis.setBack(redis);
    for (const [server, contents] of disks) server.disk.contents = contents;
    for (const server of site.replicas) await server.start();
  };
}
