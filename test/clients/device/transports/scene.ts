/** A member's device behind a proxy that takes turns between two replicas. */
import type { Client, Result } from '../../../../clients/client/api/types.ts';
import type { ProxyBehaviour } from '../../../world/network/proxy.ts';
import type { Deployment } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import { addBoard, boardsSite, newMember } from '../site.ts';

/** The options of a tab whose watches the server answers. */
export const withoutRows = { autoSync: false };

export async function openScene(behaviour: ProxyBehaviour, settings: Deployment['settings'] = {}) {
  const world = await World.open();
  const site = await world.openSite({ settings: { ...boardsSite, ...settings }, replicas: 2 });
  const ann = await newMember('ann');
  const { board, card } = await addBoard(site.at(0), ann);
  const proxy = world.openProxy(site.replicas, behaviour);
  const device = await world.openDevice({ name: 'phone', token: ann.token, server: proxy });
  const retitle = (title: string, server = site.at(0)) => upsert(server, 'cards', { _id: card, title });
  await retitle('first');
  await world.settled();
  return {
    world,
    site,
    ann,
    board,
    card,
    proxy,
    device,
    retitle,
    /** @returns the titles so far. The server answers, unless the tab syncs the cards. */
    watchTitle(client: Client, name = 'Title'): readonly (string | undefined)[] {
      const titles: (string | undefined)[] = [];
      const take = ({ data }: Result<{ card: { title: string } | null }>) => data && titles.push(data.card?.title);
      client.watch(`query ${name}($card: ID!) { card(id: $card) { title } }`, { card }, take);
      return titles;
    },
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

/** The values that `isConnected` takes from now on. */
export function connectedness({ status }: Client): ReadonlySet<boolean> {
  const values = new Set([status.get().isConnected]);
  status.subscribe(() => values.add(status.get().isConnected));
  return values;
}
