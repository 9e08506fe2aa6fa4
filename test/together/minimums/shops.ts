/** A chain of shops in the present world. Each shop holds the stock that is not archived, and decides its minimums. */
import { z } from 'zod';
import {
  anyone,
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  int,
  map,
  mapOf,
  string,
} from '../../../definitions/language.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { type Hub, openHub } from '../../world/hub.ts';
import type { SiteOptions } from '../../world/site.ts';

const access = { read: anyone, create: anyone, update: anyone, remove: anyone };

const ofStore = { store: { eq: claim('store') } };

const spokes = {
  shop: {
    items: { where: { ...ofStore, archived: { ne: true } }, write: true },
    sales: { where: ofStore, write: true },
    bookings: { write: true },
  },
  office: { items: { write: true }, sales: { write: true }, bookings: { write: true } },
} as const;

export const collectionsWith = (min: number | undefined, { isLinked = true } = {}) =>
  defineCollections(
    {
      items: collection(
        'Item',
        {
          store: string(),
          region: string(),
          archived: boolean({ default: false }),
          note: string(),
          left: counter({ min }),
          sizes: mapOf(counter({ min })),
          shelf: map({ boxes: counter({ min }), label: string() }),
        },
        { access },
      ),
      bookings: collection('Booking', { item: string(), amount: int() }, { access }),
      crews: collection('Crew', { pilots: counter({ min: min === undefined ? undefined : 2 }) }, { access }),
      sales: collection('Sale', { store: string(), item: string(), buyers: string() }, { access }),
    },
    {
      api: { generic: true },
      history: { days: 1 },
      ...(isLinked && { spokes }),
      typeDefs: 'extend type Mutation { buy(id: ID!, name: String!, amount: Float!): Boolean }',
      resolvers: {
        Mutation: {
          // The note lists the buyers, and each sale has a copy of that list.
          buy: (_, { id, name, amount }: { id: string; name: string; amount: number }, { get, update, upsert }) => {
            const item = get('items', id);
            const buyers = `${item?.note ?? ''}${name}`;
            update('items', id, { set: { note: buyers }, increment: { left: -amount } });
            upsert('sales', { store: item?.store ?? '', item: id, buyers });
            return true;
          },
        },
      },
    },
  );

export const asAdmin = { authorization: `Bearer ${adminSecret}` };

export const openChain = (options: SiteOptions = {}): Promise<Hub> =>
  openHub({
    collections: collectionsWith(0),
    ...options,
    settings: { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret },
  });

type Server = Pick<EmbeddedServer, 'ask'>;

/** @returns `ok`, or the code of the error */
export async function write(server: Server, fields: string, headers: Record<string, string> = {}): Promise<unknown> {
  const { errors } = await server.ask(`mutation { ${fields} }`, {}, { ...asAdmin, ...headers });
  return errors[0]?.extensions?.code ?? 'ok';
}

export const create = (id: string, fields: string): string =>
  `upsert(collection: "items", document: { _id: "${id}", ${fields} }) { __typename }`;

export const edit = (id: string, change: string): string => `updateItem(id: "${id}", ${change}) { __typename }`;

export const add = (id: string, amount: number): string => edit(id, `increment: { left: ${amount} }`);

export const generic = (id: string, operation: string): string =>
  `update(collection: "items", id: "${id}", operations: [{ ${operation} }]) { __typename }`;

/** @returns the data of an operation of the admin @throws {Error} it has errors */
export async function run(server: Server, operation: string): Promise<unknown> {
  const { data, errors } = await server.ask(operation, {}, asAdmin);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  return data;
}

const withItem = z.object({ item: z.object({ left: z.number() }).nullable() });

export const leftOf = async (server: Server, id: string): Promise<number | undefined> =>
  withItem.parse(await run(server, `{ item(id: "${id}") { left } }`)).item?.left;

/** The nodes of a connection, which the query calls `it`. */
export async function nodesOf<Node>(server: Server, connection: string, node: z.ZodType<Node>): Promise<Node[]> {
  const data = await run(server, `{ it: ${connection} }`);
  return z.object({ it: z.object({ nodes: z.array(node) }) }).parse(data).it.nodes;
}

/** By outcome, how often it came. */
export function tally(outcomes: readonly unknown[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const outcome of outcomes.map(String)) counts[outcome] = (counts[outcome] ?? 0) + 1;
  return counts;
}

/** All servers sell at once, each so many times. */
export async function rush(servers: readonly Server[], id: string, times: number): Promise<Record<string, number>> {
  const sales = servers.flatMap((server) => Array.from({ length: times }, () => write(server, add(id, -1))));
  return tally(await Promise.all(sales));
}
