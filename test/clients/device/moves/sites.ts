/** A hub and two spokes that share seats, and users whose `url` is a function. */
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import {
  collection,
  counter,
  defineCollections,
  int,
  type MutationTools,
  signedIn,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';

export type Place = 'hub' | 'shop' | 'depot';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
const stored = { seats: collection('Seat', { guest: int(), sold: counter() }, { access }) };

type Tools = MutationTools<typeof stored>;

export const resolvers = {
  Mutation: {
    book(_: unknown, { id }: { id: string }, { update }: Tools) {
      update('seats', id, { increment: { sold: 1 } });
      return true;
    },
  },
};

const collections = defineCollections(stored, {
  spokes: { shop: { seats: { write: true } } },
  extend(builder, { shared }) {
    const args = builder.args((arg) => ({ id: arg.id({ required: true }) }));
    builder.mutationField('book', (t) => t.boolean({ args, resolve: shared(resolvers.Mutation.book) }));
  },
});

const seatsQuery = '{ seats(orderBy: { _id: ASC }) { nodes { _id guest sold } } }';

interface Seats {
  readonly seats: { readonly nodes: readonly { _id: string; guest: number | null; sold: number | null }[] };
}

/** For example `a:1+2 b:2+0`: each seat with its guest and its counter. */
const textOf = (data: Seats | null | undefined) =>
  data?.seats.nodes.map(({ _id, guest, sold }) => `${_id}:${guest}+${sold ?? 0}`).join(' ');

export const seatOf = (id: string, guest: number) =>
  `mutation { updateSeat(id: "${id}", set: { guest: ${guest} }) { __typename } }`;
export const sale = (id: string) => `mutation { updateSeat(id: "${id}", increment: { sold: 1 }) { __typename } }`;
export const creation = (id: string) => `mutation { createSeat(seat: { _id: "${id}", guest: 0 }) { __typename } }`;
export const removal = (id: string) => `mutation { removeSeat(id: "${id}") { __typename } }`;

/** All sites have the seats `a:1+0 b:2+0`. */
export async function openSites(world: World) {
  const hub = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  await upsert(hub.at(0), 'seats', { _id: 'a', guest: 1 });
  await upsert(hub.at(0), 'seats', { _id: 'b', guest: 2 });
  const shop = await hub.openSpoke('shop', { kind: 'shop' });
  const depot = await hub.openSpoke('depot', { kind: 'shop' });
  await world.settled();
  const sites = { hub, shop, depot };
  const storedAt = async (place: Place) => textOf((await asAdmin(sites[place].at(0), seatsQuery)) as Seats);
  const heal = async () => {
    shop.line.heal();
    await world.pass(90_000);
  };

  async function openUser(
    name: string,
    first: Place,
    options: Partial<ClientOptions> = { sync: [{ collection: 'seats' }] },
  ) {
    const device = await world.openDevice({ name, server: hub.at(0), token: await tokenOf({ sub: name }) });
    const lineTo = (place: Place) => world.network.openLine(`${name}.${place}`, sites[place].at(0));
    const lines = { hub: lineTo('hub'), shop: lineTo('shop'), depot: lineTo('depot') };
    let place = first;
    const openTab = (more: Partial<ClientOptions> = {}) => {
      // The tests move a device while its mutations are under way.
      const tab = device.openTab({ url: () => `${lines[place].url}/graphql`, waitFor: 'device', ...options, ...more });
      const { client } = tab;
      /** Each different result of the watch. */
      const screens: (string | undefined)[] = [];
      const codes = new Set<string>();
      client.watch<Seats>(seatsQuery, {}, ({ data }) => {
        if (textOf(data) !== screens.at(-1)) screens.push(textOf(data));
      });
      client.status.subscribe(() => {
        const { error, lost, refused } = client.status.get();
        if (error) codes.add(error.code);
        if (lost.length > 0) codes.add('lost');
        if (refused.length > 0) codes.add('refused');
      });
      const shows = (text: string) =>
        world.within(
          5_000,
          world.until(() => screens.at(-1) === text),
        );
      const save = async (mutation: string) => {
        await client.execute(mutation);
        await world.within(5_000, client.synced());
      };
      return { ...tab, screens, codes, shows, save };
    };
    const moveTo = (next: Place) => {
      const former = lines[place];
      place = next;
      former.reset();
    };
    const storedKeys = async (part: string) =>
      [...(await device.storage.read('')).keys()].filter((key) => key.includes(part));
    const tab = openTab();
    await world.until(() => tab.screens.length > 0);
    await tab.client.synced();
    return { ...tab, device, lines, openTab, moveTo, storedKeys };
  }

  return { ...sites, storedAt, heal, openUser };
}
