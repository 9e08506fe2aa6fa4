/** A clinic whose staff have their roles from documents, at two replicas in the world. */
import { GraphQLError } from 'graphql';
import { createClient } from 'graphql-ws';
import { onTestFinished } from 'vitest';
import {
  attachment,
  claim,
  collection,
  defineCollections,
  feed,
  id,
  type Resolvers,
  role,
  type SiteOptions,
  setOf,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { type Answer, answerOf } from '../../servers/tideline.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';

const [owner, desk] = [role('owner'), role('owner', 'desk')];

const collections = {
  staff: collection(
    'Employee',
    { userId: id(), roles: setOf(string()) },
    { access: { read: owner, create: owner, update: owner, remove: owner } },
  ),
  bookings: collection(
    'Booking',
    { patient: id(), note: string(), fee: string({ read: owner }), scan: attachment() },
    {
      access: { read: [desk, signedIn({ patient: { eq: claim('sub') } })], create: desk, update: desk },
      beforeCommit: ({ after, principal }) =>
        after?.note === 'free' && !principal.roles.includes('owner')
          ? { code: 'NOT_OWNER', message: 'Only an owner waives a fee' }
          : undefined,
    },
  ),
};

export const resolvers = {
  Query: { myRoles: (_, __, { principal }) => [...principal.roles] },
} satisfies Resolvers<typeof collections>;

type Options = Pick<SiteOptions<typeof collections>, 'roles' | 'spokes' | 'plugins'>;

export const clinicWith = (options: Options = {}) =>
  defineCollections(collections, {
    roles: { collection: 'staff', subject: 'userId', role: 'roles' },
    api: { generic: true },
    sinks: { changes: feed({ collections: ['bookings'], read: desk }) },
    extend(builder, { shared, asAdmin, transaction }) {
      builder.queryField('myRoles', (t) => t.stringList({ resolve: shared(resolvers.Query.myRoles) }));
      builder.mutationField('noteSlowly', (t) =>
        t.field({
          type: 'Booking',
          async resolve(_, __, context) {
            await new Promise((resolve) => setTimeout(resolve, 10_000));
            return transaction(context, ({ update }) => update('bookings', 'anns', { set: { note: 'late' } }));
          },
        }),
      );
      builder.mutationField('becomeFirstOwner', (t) =>
        t.field({
          type: 'Employee',
          resolve: (_, __, context) =>
            transaction(asAdmin(context), ({ count, upsert }) => {
              if (count('staff') > 0) throw new GraphQLError('The clinic has an owner');
              return upsert('staff', { userId: context.principal.subject, roles: ['owner'] });
            }),
        }),
      );
    },
    ...options,
  });

export const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
export const admin = bearer(adminSecret);
export const user = async (sub: string, ...roles: readonly string[]) => bearer(await tokenOf({ sub, roles }));
export type Who = Readonly<Record<string, string>>;

export const post = (server: WorldServer, who: Who, body: object, path = '/graphql'): Promise<Response> =>
  fetch(server.url + path, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...who },
    body: JSON.stringify(body),
  });

/** @returns the causality token of the write */
export async function write(server: WorldServer, fields: string): Promise<string> {
  const { errors, token } = await server.ask(`mutation { ${fields} }`, {}, admin);
  if (errors.length > 0 || token === undefined) throw new Error(JSON.stringify(errors));
  return token;
}

/** Makes a document of the staff give exactly these roles. */
export const employ = (server: WorldServer, userId: string, roles: readonly string[], _id = `of ${userId}`) =>
  write(
    server,
    `upsertEmployee(employee: { _id: "${_id}", userId: "${userId}" }) { __typename }
     updateEmployee(id: "${_id}", set: { roles: ${JSON.stringify(roles)} }) { __typename }`,
  );

export const book = (server: WorldServer, _id: string, patient = 'nobody') =>
  write(server, `createBooking(booking: { _id: "${_id}", patient: "${patient}", fee: "9" }) { __typename }`);

export async function openClinic(options?: Options, replicas = 2) {
  const world = World.present;
  const site = await world.openSite({ collections: clinicWith(options), settings, replicas });
  const [a, b] = [site.at(0), site.at(replicas - 1)];
  await book(a, 'anns', 'ann');
  await book(a, 'other');
  await world.settled();
  return { world, site, a, b };
}

export const bookingIds = '{ bookings { nodes { _id } } }';

export const idsIn = ({ data }: Partial<Pick<Answer, 'data'>> = {}): unknown =>
  Object(data).bookings?.nodes.map(({ _id }: { _id: string }) => _id);

export const ask = async (server: WorldServer, who: Who, query: string, extensions?: object) =>
  answerOf(await post(server, who, { query, extensions }));

/** A standard client, which connects again at once. */
export function socketOf(server: WorldServer, who: Who) {
  const retries = { retryAttempts: Infinity, retryWait: async () => {} };
  const client = createClient({ url: server.socketUrl, connectionParams: who, lazy: false, ...retries });
  const state = { connections: 0 };
  client.on('connected', () => {
    state.connections += 1;
  });
  onTestFinished(() => client.dispose());
  /** @returns the results so far */
  const subscribe = (query: string, more: { extensions?: Record<string, unknown>; variables?: Who } = {}) => {
    const results: { data?: unknown; errors?: unknown }[] = [];
    const error = (errors: unknown) => void results.push({ errors });
    client.subscribe({ query, ...more }, { next: (result) => void results.push(result), error, complete() {} });
    return results;
  };
  return Object.assign(state, { subscribe });
}

/** Asks a replica that gets the change only while the request waits. */
export async function whileBehind<Value>(
  server: WorldServer,
  change: () => Promise<string>,
  request: (token: string) => Promise<Value>,
): Promise<Value> {
  server.cutFromRedis();
  const answer = request(await change());
  await World.present.pass(200);
  server.healRedis();
  return await answer;
}
