/** Servers with sinks, and receivers of webhooks, in the present world. */
import type { System } from '../../../server/system.ts';
import type { Environment } from '../../servers/tideline.ts';
import type { Deployment, WorldServer } from '../../world/server.ts';
import type { Site as WorldSite } from '../../world/site.ts';
import { World } from '../../world/world.ts';
import { type Answerer, identity, openReceiver as openAnyReceiver, operatorAt } from './site.ts';

const operated = (site: WorldSite, server: WorldServer) => ({
  ...operatorAt(server.url),
  site,
  server,
  get replica() {
    return server.tideline.replica;
  },
});

export type Site = ReturnType<typeof operated>;

export async function openSite(
  collections: object,
  variables: Environment = {},
  system: Partial<System> = {},
): Promise<Site> {
  const site = await World.present.openSite({ collections, settings: { ...identity, ...variables }, system });
  return operated(site, site.at(0));
}

/** A further replica of a site. */
export async function openPeer({ site }: Pick<Site, 'site'>, change?: Deployment): Promise<Site> {
  const server = site.addHost();
  await server.start(change);
  return operated(site, server);
}

export const openReceiver = (answer?: Answerer) =>
  openAnyReceiver(answer, async (server) => World.present.listen(server).url);
