/** A hub with two spokes of the store `east` and one of `west`, and users whose `url` is a function. */
import { expect } from 'vitest';
import {
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  int,
  now,
  type Resolvers,
  setOf,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { conflictsOf } from '../../../../replica/crdt/document.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin } from '../queued/world.ts';

export type Place = 'hub' | 'shop' | 'depot';

export const day = 24 * 60 * 60 * 1_000;

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
const fields = {
  store: string(),
  note: string(),
  price: int(),
  count: counter(),
  labels: setOf(string()),
  changedAt: dateTime({ onWrite: now }),
};
const model = { items: collection('Item', fields, { access }) };

const resolvers = {
  Mutation: {
    sell(_, __, { update, upsert }) {
      update('items', 'tea', { increment: { count: -1 } });
      return upsert('items', { store: 'east', note: 'sale' });
    },
  },
} satisfies Resolvers<typeof model>;

const collections = defineCollections(model, {
  spokes: { shop: { items: { where: { store: { eq: claim('store') } }, write: true } } },
  extend(builder, { shared }) {
    builder.mutationField('sell', (t) => t.field({ type: 'Item', resolve: shared(resolvers.Mutation.sell) }));
  },
});

export const change = (id: string, changes: string) => `updateItem(id: "${id}", ${changes})`;
export const creation = (id: string) => `createItem(item: { _id: "${id}", store: "east", note: "new" })`;
export const removal = (id: string) => `removeItem(id: "${id}")`;
export const mutation = (field: string) => `mutation { ${field} { __typename } }`;

const query = '{ items(orderBy: { _id: ASC }) { nodes { _id note price count labels } } }';

export interface Item {
  readonly _id: string;
  readonly note: string | null;
  readonly price: number | null;
  readonly count: number | null;
  readonly labels: readonly string[] | null;
}

interface Items {
  readonly items: { readonly nodes: readonly Item[] };
}

export const tea = { _id: 'tea', note: 'green', price: 1, count: 10, labels: ['old'] };

/** All sites of `east` have `tea`. */
export async function openTills(world: World) {
  const hub = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const first = 'createItem(item: { _id: "tea", store: "east", note: "green", price: 1, labels: ["old"] })';
  await asAdmin(hub.at(0), mutation(first));
  await asAdmin(hub.at(0), mutation(change('tea', 'increment: { count: 10 }')));
  const openSpoke = (name: string, store: string) => hub.openSpoke(name, { kind: 'shop', claims: { store } });
  const shop = await openSpoke('shop', 'east');
  const depot = await openSpoke('depot', 'east');
  await world.settled();
  const sites = { hub, shop, depot };

  /** The items of a site. Fails if one has a conflict. */
  async function itemsAt(place: Place): Promise<readonly Item[]> {
    const server = sites[place].at(0);
    const { items }: Items = JSON.parse(JSON.stringify(await asAdmin(server, query)));
    using view = server.tideline.replica.read();
    const conflicts = [...view.all('items')].flatMap(({ state }) => conflictsOf(state));
    expect(conflicts, `conflicts at the ${place}`).toEqual([]);
    return items.nodes;
  }

  /** Sends a mutation without a device, with an idempotency key if one is given. */
  const send = (place: Place, field: string, headers: Record<string, string> = {}) =>
    sites[place].at(0).ask(mutation(field), {}, { ...bearer(adminSecret), ...headers });

  async function openUser(name: string, firstPlace: Place) {
    const device = await world.openDevice({ name, server: hub.at(0), token: await tokenOf({ sub: name }) });
    const lineTo = (place: Place) => world.network.openLine(`${name}.${place}`, sites[place].at(0));
    const lines = { hub: lineTo('hub'), shop: lineTo('shop'), depot: lineTo('depot') };
    let place = firstPlace;
    const { client } = device.openTab({ url: () => `${lines[place].url}/graphql`, resolvers });
    const screens: (readonly Item[])[] = [];
    client.watch<Items>(query, {}, ({ data }) => void (data && screens.push(data.items.nodes)));
    await world.settled();

    async function save(field: string): Promise<void> {
      expect((await client.execute(mutation(field))).errors).toBeUndefined();
      await world.settled();
    }

    function moveTo(next: Place): void {
      const former = lines[place];
      place = next;
      former.reset();
      former.heal();
    }

    /** The site commits the mutation, but its answer is lost, and the device sends it again to the next site. */
    async function saveTwice(field: string, next: Place, between = async () => {}): Promise<void> {
      const before = await itemsAt(place);
      const { token } = sites[place].at(0).tideline.replica;
      void client.execute(mutation(field));
      lines[place].delay(20);
      await world.until(async () => JSON.stringify(await itemsAt(place)) !== JSON.stringify(before));
      lines[place].freeze();
      expect(sites[place].at(0).tideline.replica.token).not.toBe(token);
      expect(client.status.get().waiting).toBe(1);
      await between();
      moveTo(next);
      await world.pass(10_000);
    }

    return { client, screens, save, saveTwice, moveTo };
  }

  function cut(): void {
    for (const { line } of [shop, depot]) line.cut();
  }

  /** @param order the spokes, in the order in which they reach the hub */
  async function heal(order = [shop, depot]): Promise<void> {
    for (const { line } of order) {
      line.heal();
      await world.pass(15_000);
    }
    await world.settled();
  }

  async function expectEverywhere(items: readonly object[]): Promise<void> {
    for (const place of ['hub', 'shop', 'depot'] as const) expect(await itemsAt(place), place).toEqual(items);
  }

  return { ...sites, openSpoke, itemsAt, send, openUser, cut, heal, expectEverywhere };
}
