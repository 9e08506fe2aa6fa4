/** A forum whose API shows the number of a topic as its integer id. */
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import {
  anyone,
  collection,
  counter,
  defineCollections,
  type Resolvers,
  role,
  sequence,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { TestServer } from '../../../servers/tideline.ts';
import type { Destination } from '../../../world/network/line.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';

function topicsWith(reserve: number | undefined) {
  return collection(
    'Topic',
    { title: string({ maxLength: 30 }), number: sequence({ reserve }), score: counter() },
    {
      access: { read: anyone, create: role('member'), update: signedIn, remove: signedIn },
      beforeCommit: ({ after }) => (after?.title === 'spam' ? { code: 'SPAM', message: 'no spam' } : undefined),
    },
  );
}

export type Collections = { readonly topics: ReturnType<typeof topicsWith> };

export interface Topic {
  readonly title: string | null;
  readonly number: number | null;
}

/** An app that relies on each topic's number. The cast is what such an app does. */
const numberOf = (topic: Topic) => topic.number as number;

export const resolvers = {
  Topic: {
    num: numberOf,
    code: (topic) => `T-${numberOf(topic).toFixed()}`,
    broken: () => numberOf({ title: '', number: null }),
  },
  Query: {
    headlines: (_, __, { find }) => find('topics').map((topic) => ({ id: numberOf(topic), title: topic.title ?? '' })),
  },
  Mutation: {
    post: (_, { title }: { title: string }, { upsert }) => upsert('topics', { title }),
    vote(_, { number }: { number: number }, { find, update }) {
      const [topic] = find('topics', { where: { number: { eq: number } } });
      return topic ? update('topics', topic._id, { increment: { score: 1 } }) : null;
    },
  },
} satisfies Resolvers<Collections>;

export function forum(reserve: number | undefined) {
  return defineCollections(
    { topics: topicsWith(reserve) },
    {
      api: { generic: false },
      spokes: { branch: { topics: { write: true } } },
      extend(builder, { shared, transaction }) {
        const headline = builder.objectRef<{ id: number; title: string }>('Headline').implement({
          fields: (t) => ({ id: t.exposeInt('id'), title: t.exposeString('title') }),
        });
        builder.objectFields('Topic', (t) => ({
          num: t.int({ resolve: shared(resolvers.Topic.num) }),
          code: t.string({ resolve: shared(resolvers.Topic.code) }),
          broken: t.int({ resolve: shared(resolvers.Topic.broken) }),
        }));
        builder.queryField('headlines', (t) =>
          t.field({ type: [headline], resolve: shared(resolvers.Query.headlines) }),
        );
        builder.mutationFields((t) => ({
          post: t.field({
            type: 'Topic',
            args: { title: t.arg.string({ required: true }) },
            resolve: shared(resolvers.Mutation.post),
          }),
          vote: t.field({
            type: 'Topic',
            nullable: true,
            args: { number: t.arg.int({ required: true }) },
            resolve: shared(resolvers.Mutation.vote),
          }),
          draft: t.field({
            type: 'Topic',
            args: { title: t.arg.string({ required: true }) },
            resolve: (_, { title }, context) =>
              transaction(context, ({ upsert }) => upsert('topics', { _id: `draft ${title}`, title })),
          }),
        }));
      },
    },
  );
}

export const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

export const appOptions: Partial<ClientOptions> = {
  // The tests check the numbers that the device gives.
  waitFor: 'device',
  resolvers,
  // The server's resolver of this mutation chooses another id.
  optimistic: { draft: ({ title }: { title: string }, { upsert }) => upsert('topics', { title }) },
};

export const list = '{ topics { nodes { title number } } }';

export const memberToken = (name: string) => tokenOf({ sub: name, roles: ['member'] });

/** A device that has shown the list, and holds its numbers. */
export async function openMember(world: World, server: Destination, name: string, user = name) {
  const device = await world.openDevice({ name, server, token: await memberToken(user) });
  const tab = device.openTab(appOptions);
  await tab.client.preload(list);
  await tab.client.synced();
  return { device, tab, client: tab.client };
}

type Listed = { readonly topics: { readonly nodes: readonly Topic[] } };

const byTitle = (data: unknown): Readonly<Record<string, number | null>> =>
  Object.fromEntries((data as Listed).topics.nodes.map(({ title, number }) => [title, number]));

export const numbersOn = async (client: Client) => byTitle((await client.execute(list)).data);

const listAt = (server: TestServer) => asAdmin(server, '{ topics(first: 1000) { nodes { title number } } }');

export const topicsAt = async (server: TestServer) => ((await listAt(server)) as Listed).topics.nodes;

export const numbersAt = async (server: TestServer) => byTitle(await listAt(server));

/** @returns the number that the user is shown */
export async function create(client: Client, title: string): Promise<number | null | undefined> {
  const mutation = 'mutation ($title: String) { createTopic(topic: { title: $title }) { topic { number } } }';
  const { data } = await client.execute<{ createTopic: { topic: Topic } } | null>(mutation, { title });
  return data?.createTopic?.topic.number;
}

export const refusalsOn = (client: Client) => client.status.get().refused.map(({ error }) => error.code);

/** The request of a client that claims a number for a new topic, whose title is its id. */
export const numberedBody = (holder: string, id: string, number: number): string =>
  JSON.stringify({
    query:
      'mutation ($id: ID, $title: String) { upsertTopic(topic: { _id: $id, title: $title }) { topic { number } } }',
    variables: { id, title: id },
    extensions: { device: { seed: id, numbers: { holder, rows: [{ sequence: 'topics number', id, number }] } } },
  });
