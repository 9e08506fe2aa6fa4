/** A hotel whose mutations check what they read, in the present world. */
import { GraphQLError } from 'graphql';
import {
  anyone,
  boolean,
  collection,
  counter,
  defineCollections,
  int,
  reference,
  string,
} from '../../../definitions/language.ts';
import type { Resolvers } from '../../../definitions/shared-resolvers.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { SiteOptions } from '../../world/site.ts';
import { World } from '../../world/world.ts';

export const access = { read: anyone, create: anyone, update: anyone, remove: anyone };

export const refusal = (code: string) => new GraphQLError(code, { extensions: { code } });

export const collections = {
  rooms: collection(
    'Room',
    { name: string(), holder: string(), isLocked: boolean(), likes: counter(), beds: counter() },
    { access },
  ),
  stays: collection('Stay', { room: reference('rooms'), from: int(), to: int(), guest: string() }, { access }),
  coupons: collection('Coupon', { isUsed: boolean(), note: string() }, { access }),
  wallets: collection('Wallet', { euros: counter() }, { access }),
};

type Stay = { room: string; from: number; to: number };
type Named = { id: string };

const overlapping = ({ room, from, to }: Stay) => ({ roomId: { eq: room }, from: { lt: to }, to: { gt: from } });

const book: NonNullable<Resolvers<typeof collections>['Mutation']>[string] = (_, stay: Stay, { count, upsert }) => {
  if (count('stays', { where: overlapping(stay) }) > 0) throw refusal('TAKEN');
  return upsert('stays', stay);
};

export const resolvers = {
  Mutation: {
    book,
    bookAnyway: book,
    bookByFind(_, stay: Stay, { find, upsert }) {
      if (find('stays', { where: { roomId: { eq: stay.room } } }).some(({ to }) => (to ?? 0) > stay.from))
        throw refusal('TAKEN');
      return upsert('stays', stay);
    },
    bookBySum(_, stay: Stay, { aggregate, upsert }) {
      const [all] = aggregate('stays', { where: { roomId: { eq: stay.room } } }).groups;
      if ((all?.to.sum ?? 0) + stay.to > 3) throw refusal('TAKEN');
      return upsert('stays', stay);
    },
    bookAsGuest(_, stay: Stay & { guest: string }, { count, upsert }) {
      if (count('stays', { where: { guest: { eq: stay.guest, mode: 'INSENSITIVE' } } }) > 0) throw refusal('TAKEN');
      return upsert('stays', stay);
    },
    bookWithGuest(_, { room, guest }: { room: string; guest: string }, { count, upsert }) {
      if (count('stays', { where: { guest: { eq: guest, mode: 'INSENSITIVE' } } }) === 0) throw refusal('UNKNOWN');
      return upsert('stays', { room });
    },
    renameGuest(_, { id, guest }: Named & { guest: string }, { get, update }) {
      return get('stays', id) && update('stays', id, { set: { guest } }).guest;
    },
    bookByName(_, stay: Stay, { count, upsert }) {
      if (count('stays', { where: { room: { is: { name: { eq: stay.room } } } } }) > 0) throw refusal('TAKEN');
      return upsert('stays', stay);
    },
    append(_, { room }: { room: string }, { find, upsert }) {
      const [last] = find('stays', { where: { roomId: { eq: room } }, orderBy: [{ to: 'DESC' }], first: 1 });
      return upsert('stays', { room, from: last?.to ?? 0, to: (last?.to ?? 0) + 1 });
    },
    hold(_, { id, name }: Named & { name: string }, { get, update }) {
      if (get('rooms', id)?.holder) throw refusal('TAKEN');
      return update('rooms', id, { set: { holder: name } });
    },
    takeBed(_, { id }: Named, { update }) {
      const room = update('rooms', id, { increment: { beds: -1 } });
      if (room.beds < 0) throw refusal('TAKEN');
      return room;
    },
    enter(_, { id }: Named, { get, upsert }) {
      if (get('rooms', id)?.isLocked) throw refusal('LOCKED');
      return upsert('stays', { room: id });
    },
    rename(_, { id, name }: Named & { name: string }, { update }) {
      return update('rooms', id, { set: { name }, increment: { likes: 1 } }).name;
    },
    redeem(_, { id }: Named, { get, update }) {
      if (get('coupons', id)?.isUsed !== false) throw refusal('USED');
      update('coupons', id, { set: { isUsed: true } });
      return update('wallets', 'ann', { increment: { euros: 10 } });
    },
    tearOff(_, { id }: Named, { get, update }) {
      if (get('coupons', id)?.note == null) throw refusal('USED');
      update('coupons', id, { remove: ['note'] });
      return update('wallets', 'ann', { increment: { euros: 10 } });
    },
    spend(_, { id }: Named, { get, update, remove }) {
      if (!get('coupons', id)) throw refusal('USED');
      remove('coupons', id);
      return update('wallets', 'ann', { increment: { euros: 10 } });
    },
  },
} satisfies Resolvers<typeof collections>;

const typeDefs = `extend type Mutation {
  book(room: ID!, from: Int!, to: Int!): Stay
  bookAnyway(room: ID!, from: Int!, to: Int!): Stay @merges
  bookByFind(room: ID!, from: Int!, to: Int!): Stay
  bookBySum(room: ID!, from: Int!, to: Int!): Stay
  bookByName(room: ID!, from: Int!, to: Int!): Stay
  bookAsGuest(room: ID!, from: Int!, to: Int!, guest: String = "Ann"): Stay
  bookWithGuest(room: ID!, guest: String!): Stay
  renameGuest(id: ID!, guest: String!): String
  append(room: ID!): Stay
  hold(id: ID!, name: String!): Room
  takeBed(id: ID!): Room
  enter(id: ID!): Stay
  rename(id: ID!, name: String!): String
  redeem(id: ID!): Wallet
  tearOff(id: ID!): Wallet
  spend(id: ID!): Wallet
}`;

export const hotel = defineCollections(collections, { typeDefs, resolvers });

export const openHotel = (options: SiteOptions = {}) =>
  World.present.openSite({
    collections: hotel,
    replicas: 2,
    ...options,
    settings: { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret, ...options.settings },
  });

export const asAdmin = { authorization: `Bearer ${adminSecret}` };

type Server = Pick<EmbeddedServer, 'ask' | 'url'>;

export async function post(server: Server, fields: string, extensions?: object) {
  const body = JSON.stringify({ query: `mutation { ${fields} }`, extensions });
  const headers = { 'content-type': 'application/json', ...asAdmin };
  return (await fetch(`${server.url}/graphql`, { method: 'POST', headers, body })).json();
}

/** @returns `ok`, or the code of the error */
export const write = async (server: Server, fields: string, extensions?: object): Promise<unknown> =>
  (await post(server, fields, extensions)).errors?.[0].extensions.code ?? 'ok';

export async function read(server: Server, fields: string) {
  const { data, errors } = await server.ask(`{ ${fields} }`, {}, asAdmin);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  return JSON.parse(JSON.stringify(data));
}

export const createRoom = (id: string, fields = ''): string =>
  `${id}: upsertRoom(room: { _id: "${id}", name: "${id}", ${fields} }) { __typename }`;

export const stayIn = (room: string, from = 1, to = 2, mutation = 'book'): string =>
  `${mutation}(room: "${room}", from: ${from}, to: ${to}) { __typename }`;

/** All servers get the mutation at once, each so many times. @returns how often each outcome came */
export async function race(servers: readonly Server[], fields: string, times = 1): Promise<Record<string, number>> {
  const sent = servers.flatMap((server) => Array.from({ length: times }, () => write(server, fields)));
  const groups = Object.groupBy(await Promise.all(sent), String);
  return Object.fromEntries(Object.entries(groups).map(([outcome, all]) => [outcome, all?.length ?? 0]));
}
