/** A booking app whose shared resolvers pass a test's functions the tools, at a server and on Ann's phone. */
import type { ClientOptions } from '../../clients/client/api/types.ts';
import * as t from '../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import type { World } from '../world/world.ts';

const all = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn };

const collections = {
  rooms: t.collection(
    'Room',
    { name: t.string(), isSecret: t.boolean() },
    { access: { ...all, read: t.signedIn({ isSecret: { ne: true } }) } },
  ),
  bookings: t.collection(
    'Booking',
    {
      room: t.reference('rooms'),
      spares: t.setOf(t.reference('rooms')),
      startsAt: t.dateTime(),
      day: t.date(),
      link: t.url(),
      price: t.decimal(),
      guests: t.int(),
      serial: t.int64(),
      margin: t.int({ read: t.role('owner') }),
      fallback: t.map({ room: t.reference('rooms'), until: t.dateTime() }),
      reminders: t.list(t.dateTime()),
      extra: t.json(),
    },
    { access: all },
  ),
};

export type Collections = typeof collections;

const firstRows = `mutation {
  upsertRooms(documents: [{ _id: "red", name: "Red", isSecret: false }, { _id: "blue", name: "Blue", isSecret: false }, { _id: "vault", name: "Vault", isSecret: true }]) { __typename }
  upsertBookings(documents: [
    { _id: "b1", room: "red", spares: ["blue"], startsAt: "2030-01-31T23:30:00Z", price: "0.10", guests: 1, serial: "9007199254740993", margin: 5 }
    { _id: "b2", room: "red", startsAt: "2030-02-02T10:00:00Z", price: "0.20", guests: 4 }
    { _id: "b3", room: "blue", startsAt: "2030-01-05T10:00:00Z", price: "7" }
  ]) { __typename } }`;

export async function openBookings(world: World, options: Partial<ClientOptions> = {}) {
  let read = (_: t.ResolverTools<Collections>): unknown => null;
  let write = (_: t.MutationTools<Collections>): unknown => null;
  const resolvers = {
    Query: { read: (_, __, tools) => JSON.stringify(read(tools)) },
    Mutation: { write: (_, __, tools) => JSON.stringify(write(tools)) },
  } satisfies t.Resolvers<Collections>;
  const app = t.defineCollections(collections, {
    extend(builder, { shared }) {
      builder.queryField('read', (field) =>
        field.string({ args: { run: field.arg.int() }, resolve: shared(resolvers.Query.read) }),
      );
      builder.mutationField('write', (field) => field.string({ resolve: shared(resolvers.Mutation.write) }));
    },
  });
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const server = (await world.openSite({ collections: app, settings })).at(0);
  const token = await tokenOf({ sub: 'ann' });
  const ask = (query: string, variables = {}) => server.ask(query, variables, bearer(token));
  const asAdmin = (query: string, variables = {}) => server.ask(query, variables, bearer(adminSecret));
  await asAdmin(firstRows);
  const phone = await world.openDevice({ name: 'phone', token, server });
  const sync = [{ collection: 'rooms' }, { collection: 'bookings' }];
  const { client } = phone.openTab({ sync, resolvers, waitFor: 'device', ...options });
  await client.synced();

  let runs = 0;
  type Send = (text: string) => Promise<{ data?: unknown; errors?: readonly { message: string }[] | undefined }>;
  /** Each gives what the function has returned, as JSON, or else the message of the error. */
  const placeOf = (send: Send) => {
    const outcome = async (text: string): Promise<unknown> => {
      const { data, errors } = await send(text);
      return errors?.[0]?.message ?? JSON.parse(Object(data).value);
    };
    return {
      send,
      read(work: typeof read) {
        read = work;
        // Each query is another, so the device reuses no result.
        return outcome(`{ value: read(run: ${runs++}) }`);
      },
      write(work: typeof write) {
        write = work;
        return outcome('mutation { value: write }');
      },
    };
  };
  return { client, phone, ask, asAdmin, server: placeOf(ask), device: placeOf((text) => client.execute(text)) };
}

/** The same app at the server, or on a phone that is offline. */
export async function openAt(world: World, place: 'server' | 'device') {
  const app = await openBookings(world);
  if (place === 'device') app.phone.goOffline();
  return app[place];
}
