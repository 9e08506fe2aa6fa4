/** A forum whose resolvers are written the obvious way, and Ann's device with `autoSync`. */
import { GraphQLError } from 'graphql';
import { expect } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import * as language from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { ClientBundle } from '../../../world/device.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { lineOf } from '../server-values/chat.ts';

function modelIn(t: typeof language) {
  const member = t.signedIn({ memberships: { some: { user: { eq: t.claim('sub') } } } });
  const ofMyBoard = t.signedIn({ board: { is: { memberships: { some: { user: { eq: t.claim('sub') } } } } } });
  const open = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn };
  return {
    boards: t.collection('Board', { name: t.string() }, { access: { read: member } }),
    memberships: t.collection('Membership', {
      board: t.reference('boards', { reverse: 'memberships' }),
      user: t.string({ index: true }),
    }),
    topics: t.collection(
      'Topic',
      {
        board: t.reference('boards'),
        title: t.string(),
        rank: t.int({ index: true }),
        slug: t.string({ unique: true }),
        number: t.sequence(),
        score: t.counter(),
        isOpen: t.boolean(),
      },
      { search: ['title'], access: { read: ofMyBoard, create: ofMyBoard, update: ofMyBoard, remove: ofMyBoard } },
    ),
    replies: t.collection('Reply', { topic: t.reference('topics'), text: t.string() }, { access: open }),
  };
}

const orderBy = [{ rank: 'ASC' }] as const;
const byNumber = (n: number) => ({ where: { number: { eq: n } } });
const repliesTo = (id: string) => ({ where: { topicId: { eq: id } } });

export const resolvers = {
  Query: {
    feed: (_, __, { find, count }) => ({ rows: find('topics', { orderBy, first: 3 }), total: count('topics') }),
    countFirst(_, __, { find, count }) {
      const total = count('topics');
      const open = count('topics', { where: { isOpen: { eq: true } } });
      return { total, open, hasMore: total > 3, rows: find('topics', { orderBy, first: 3 }) };
    },
    lastPage(_, __, { find, count }) {
      const total = count('topics');
      return { total, rows: total > 10 ? find('topics', { orderBy: [{ rank: 'DESC' }], first: 3 }) : [] };
    },
    annotated(_, __, { find, count }) {
      const rows = find('topics', { orderBy, first: 3 });
      return { rows, total: rows.reduce((sum, { _id }) => sum + count('replies', repliesTo(_id)), 0) };
    },
    before: (_, { n }: { n: number }, { find, count }) => ({
      rows: find('topics', { where: { rank: { lt: n } }, orderBy, first: 3 }),
      total: count('topics'),
    }),
    found: (_, __, { find }) => ({ rows: find('topics', { search: 't1' }) }),
    topicAt: (_, { n }: { n: number }, { find }) => find('topics', byNumber(n))[0],
    idAt(_, { n }: { n: number }, { find }) {
      const [topic] = find('topics', byNumber(n));
      if (topic === undefined) throw new TypeError('no topic');
      return topic._id;
    },
    isTaken: (_, { slug }: { slug: string }, { count }) => count('topics', { where: { slug: { eq: slug } } }) > 0,
  },
  Topic: {
    replyCount: ({ _id }, _, { count }) => count('replies', repliesTo(_id)),
    thread: ({ _id }, _, { find, count }) => ({
      replies: find('replies', { ...repliesTo(_id), first: 1, orderBy: [{ text: 'ASC' }] }),
      total: count('replies', repliesTo(_id)),
    }),
  },
  Mutation: {
    upvote(_, { n }: { n: number }, { find, update }) {
      const [topic] = find('topics', byNumber(n));
      return topic && update('topics', topic._id, { increment: { score: 1 } });
    },
    drop(_, { n }: { n: number }, { find, remove }) {
      const [topic] = find('topics', byNumber(n));
      return topic !== undefined && remove('topics', topic._id);
    },
  },
} satisfies language.Resolvers<ReturnType<typeof modelIn>>;

interface Page {
  readonly rows: ReturnType<typeof resolvers.Query.found>['rows'];
  readonly total?: number;
  readonly open?: number;
  readonly hasMore?: boolean;
}

interface Thread {
  readonly replies: ReturnType<typeof resolvers.Topic.thread>['replies'];
  readonly total: number;
}

const definitionsIn = (t: typeof language) =>
  t.defineCollections(modelIn(t), {
    extend(builder, { shared }) {
      const { Query, Topic, Mutation } = resolvers;
      const page = builder.objectRef<Page>('Page');
      page.implement({
        fields: (f) => ({
          rows: f.expose('rows', { type: ['Topic'] }),
          total: f.exposeInt('total', { nullable: true }),
          open: f.exposeInt('open', { nullable: true }),
          hasMore: f.exposeBoolean('hasMore', { nullable: true }),
        }),
      });
      const thread = builder.objectRef<Thread>('Thread');
      thread.implement({
        fields: (f) => ({ replies: f.expose('replies', { type: ['Reply'] }), total: f.exposeInt('total') }),
      });
      builder.queryFields((f) => ({
        feed: f.field({ type: page, resolve: shared(Query.feed) }),
        countFirst: f.field({ type: page, resolve: shared(Query.countFirst) }),
        lastPage: f.field({ type: page, resolve: shared(Query.lastPage) }),
        annotated: f.field({ type: page, resolve: shared(Query.annotated) }),
        found: f.field({ type: page, resolve: shared(Query.found) }),
        before: f.field({ type: page, args: { n: f.arg.int({ required: true }) }, resolve: shared(Query.before) }),
        topicAt: f.field({
          type: 'Topic',
          nullable: true,
          args: { n: f.arg.int({ required: true }) },
          resolve: shared(Query.topicAt),
        }),
        idAt: f.id({ args: { n: f.arg.int({ required: true }) }, resolve: shared(Query.idAt) }),
        isTaken: f.boolean({ args: { slug: f.arg.string({ required: true }) }, resolve: shared(Query.isTaken) }),
        motto: f.string({ resolve: () => 'Be kind' }),
        secret: f.string({
          resolve() {
            throw new GraphQLError('Sign in', { extensions: { code: 'UNAUTHENTICATED' } });
          },
        }),
      }));
      builder.objectField('Topic', 'replyCount', (f) => f.int({ resolve: shared(Topic.replyCount) }));
      builder.objectField('Topic', 'thread', (f) => f.field({ type: thread, resolve: shared(Topic.thread) }));
      builder.mutationFields((f) => ({
        upvote: f.field({
          type: 'Topic',
          nullable: true,
          args: { n: f.arg.int({ required: true }) },
          resolve: shared(Mutation.upvote),
        }),
        drop: f.boolean({ args: { n: f.arg.int({ required: true }) }, resolve: shared(Mutation.drop) }),
        ping: f.boolean({ resolve: () => true }),
      }));
    },
  });

export const feed = '{ feed { rows { title } total } }';
export const addFirst = `mutation {
  createTopic(topic: { board: "ours", title: "new", slug: "new", rank: 0 }) { __typename }
}`;

export const shown = async (client: Client, text: string) => lineOf(await client.execute(text));

/** Ann reads 20 topics of her board, which are `t1` to `t20` by rank and number. The first has three replies. */
export async function openForum() {
  const world = World.present;
  const site = await world.openSite({
    collections: definitionsIn(language),
    settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret },
  });
  const put = (collection: string, document: object) => upsert(site.at(0), collection, document);
  await put('boards', { _id: 'ours' });
  await put('boards', { _id: 'theirs' });
  await put('memberships', { _id: 'ann', board: 'ours', user: 'ann' });
  for (let n = 1; n <= 20; n += 1)
    await put('topics', { _id: `t${n}`, board: 'ours', title: `t${n}`, slug: `s${n}`, rank: n, isOpen: n % 4 === 0 });
  await put('topics', { _id: 'hidden', board: 'theirs', title: 'hidden', slug: 'hidden', rank: 99 });
  for (const text of ['b', 'c', 'd']) await put('replies', { topic: 't1', text });
  const token = await tokenOf({ sub: 'ann' });
  const device = await world.openDevice({ name: 'ann', token, server: site.at(0) });
  const openTab = (more: Partial<ClientOptions> = {}, load?: ClientBundle) =>
    device.openTab({ autoSync: true, resolvers, ...more }, load);
  return {
    world,
    device,
    put,
    openTab,
    admin: (mutation: string) => asAdmin(site.at(0), mutation),
    ask: (query: string) => site.at(0).ask(query, {}, bearer(token)),
    restartOffline(tab: { kill(): void }) {
      tab.kill();
      device.goOffline();
      return openTab().client;
    },
    async visit(client: Client, text: string) {
      const errors: unknown[] = [];
      const stop = client.watch(text, {}, (result) => errors.push(...(result.errors ?? [])));
      await world.settled(4_000);
      stop();
      expect(errors).toEqual([]);
    },
  };
}
