/** `doctor` warns if a generated mutation can go around a custom one, and only then. */
import { expect, it } from 'vitest';
import {
  collection,
  counter,
  defineCollections,
  role,
  signedIn,
  string,
  through,
} from '../../../definitions/language.ts';
import { openSite, user } from '../../server/sinks/site.ts';

interface App {
  readonly access?: object;
  readonly write?: unknown;
  readonly api?: false;
  readonly site?: object;
}

const increment = { increment: { score: 1 } };
const topicsName = ['topics'] as const;

async function openApp({ access, write, api, site }: App) {
  const fields = { title: string(), score: counter(Object({ write })) };
  const topics = collection('Topic', fields, {
    access: { read: signedIn(true), ...access },
    ...(api === false && { api }),
  });
  const notes = collection('Note', { text: string() }, { access: { read: signedIn(true), create: signedIn } });
  const definitions = defineCollections(
    { topics, notes },
    {
      ...site,
      extend(builder, { shared, transaction, asAdmin }) {
        builder.queryField('ping', (t) => t.boolean({ resolve: () => true }));
        builder.mutationFields((t) => ({
          vote: t.id({ resolve: shared((_, __, { update }) => update('topics', 't', increment)._id) }),
          signIn: t.boolean({ resolve: () => true }),
          reward: t.id({
            resolve: (_, __, context) =>
              transaction(asAdmin(context), ({ update }) => update('topics', 't', increment))._id,
          }),
          // The texts of these two do not show the collection.
          like: t.id({ resolve: shared((_, __, { update }) => update(topicsName[0], 't', increment)._id) }),
          praise: t.id({
            resolve: (_, __, context) =>
              transaction(context, ({ update }) => update(topicsName[0], 't', increment))._id,
          }),
        }));
      },
    },
  );
  const opened = await openSite(definitions);
  return { ...opened, warnings: () => warningsAt(opened) };
}

async function warningsAt({ run }: Awaited<ReturnType<typeof openSite>>): Promise<readonly string[]> {
  const data = await run('{ replica { inspection { findings { text } } } }');
  const findings: readonly { readonly text: string }[] = Object(data).replica.inspection.findings;
  return findings.map(({ text }) => text).filter((text) => text.includes('go around'));
}

const vote = through(['vote'], signedIn);

it.each<[App, string]>([
  [{ access: { update: signedIn } }, 'update'],
  [{ access: { update: role('editor') } }, 'update'],
  [{ access: { update: [vote, signedIn] } }, 'update'],
  [{ access: { update: vote, create: signedIn, remove: signedIn } }, 'create, remove'],
  [{ access: { update: signedIn }, write: [vote, signedIn] }, 'update'],
])('doctor names the mutation, the open actions and the remedy before any request (%#)', async (app, actions) => {
  expect(await (await openApp(app)).warnings()).toEqual([
    `Users can go around the checks of vote, because generated mutations may ${actions} topics: put these rules into through(['vote'], …), or set api: { generated: false }`,
  ]);
});

it.each<App>([
  {},
  { access: { update: vote } },
  { access: { update: [vote, role('editor')], remove: role('editor') } },
  { access: { create: signedIn, update: signedIn, remove: signedIn }, write: vote },
  { access: { update: signedIn }, api: false },
  { access: { update: signedIn }, site: { api: { generated: false } } },
])('doctor says nothing about a way that is closed (%#)', async (app) => {
  expect(await (await openApp(app)).warnings()).toEqual([]);
});

it('doctor reads the resolver maps of typeDefs', async () => {
  const notes = collection('Note', { text: string() }, { access: { read: signedIn, create: signedIn } });
  const definitions = defineCollections(
    { notes },
    {
      typeDefs: 'extend type Mutation { jot: ID, mail: ID }',
      resolvers: { Mutation: { jot: (_, __, { upsert }) => upsert('notes', { text: 'a' })._id } },
      serverResolvers: {
        Mutation: { mail: async (_, __, { transaction }) => transaction(({ upsert }) => upsert('notes', {})._id) },
      },
    },
  );
  expect(await warningsAt(await openSite(definitions))).toEqual([expect.stringContaining('the checks of jot, mail,')]);
});

it('doctor says nothing to an app without custom mutations', async () => {
  const notes = collection('Note', { text: string() }, { access: { read: signedIn, create: signedIn } });
  expect(await warningsAt(await openSite({ notes }))).toEqual([]);
});

it("doctor learns from a mutation's runs what its text does not show, and blames no neighbour", async () => {
  const app = await openApp({ access: { update: signedIn } });
  await app.run('mutation { upsertTopic(topic: { _id: "t" }) { __typename } }');
  const all = 'mutation { vote like upsertNote(note: { text: "a" }) { __typename } praise signIn reward }';
  await app.run(all, await user('ann'));
  expect(await app.warnings()).toEqual([
    expect.stringContaining('the checks of vote, because generated mutations may update topics:'),
    expect.stringContaining('the checks of like, praise, because generated mutations may update topics:'),
  ]);
});
