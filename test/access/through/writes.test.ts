/** A rule with `through` holds for the named mutations, and for no other way of writing. */
import { createContextCache } from '@pothos/core';
import { describe, expect, it } from 'vitest';
import {
  anyone,
  claim,
  collection,
  defineCollections,
  role,
  signedIn,
  string,
  through,
} from '../../../definitions/language.ts';
import { admin, openSite, user } from '../../server/sinks/site.ts';
import { send } from '../trials.ts';
import { forum } from './forum.ts';

async function openForum(pause?: () => Promise<void>) {
  const site = await openSite(forum(pause));
  const ann = await user('ann');
  await site.run('mutation { upsertTopic(topic: { _id: "t", title: "Tides" }) { __typename } }', ann);
  return {
    ...site,
    ann,
    asAnn: (query: string, extensions?: object) => send(site, ann, query, extensions),
    state: () => site.run('{ topic(id: "t") { score } votes { nodes { _id } } }'),
  };
}

const stateWith = (score: number, ...ids: readonly string[]) => ({
  topic: { score },
  votes: { nodes: ids.map((_id) => ({ _id })) },
});
const vote = 'mutation { vote(id: "t") { score } }';
const raise = 'updateTopic(id: "t", increment: { score: 1000 }) { __typename }';
const refusal = (mutations: string) => [
  {
    message: expect.stringContaining(`holds only through the mutation ${mutations}`),
    extensions: { code: 'FORBIDDEN' },
  },
];

describe('a named mutation', () => {
  it('creates, updates and removes, also once its operation has a plan', async () => {
    const site = await openForum();
    for (let round = 0; round < 4; round += 1) {
      expect(await site.asAnn(vote)).toMatchObject({ data: { vote: { score: 1 } } });
      expect(await site.state()).toEqual(stateWith(1, 't-ann'));
      await site.run('mutation { unvote(id: "t", voter: "ann") { score } }', site.ann);
      expect(await site.state()).toEqual(stateWith(0));
    }
  });

  it('still needs the enclosed rule', async () => {
    const site = await openForum();
    await site.run(vote, await user('bob'));
    const ofOther = await site.asAnn('mutation { unvote(id: "t", voter: "bob") { score } }');
    expect(ofOther.errors).toMatchObject([{ message: expect.stringContaining('access.remove fails on voter') }]);
    const ofVisitor = await send(site, {}, 'mutation { slowVote(id: "t") { score } }');
    expect(ofVisitor.errors).toMatchObject([{ message: expect.stringContaining('needs a signed-in user') }]);
    expect(await site.state()).toEqual(stateWith(1, 't-bob'));
  });

  it('keeps its name under an alias, after a pause, and in the second run at the commit', async () => {
    const site = await openForum();
    const waiting = [await user('bob')];
    const slow = await openForum(async () => {
      const voter = waiting.pop();
      if (voter) await slow.run(vote, voter);
    });
    expect(await site.asAnn('mutation { boost: vote(id: "t") { score } }')).toMatchObject({
      data: { boost: { score: 1 } },
    });
    // Bob's vote commits while Ann's operation is open, so all her requests run again, after `slowVote`.
    const both = await slow.asAnn('mutation { vote(id: "t") { score } slowVote(id: "t") { score } }');
    expect(both.errors).toBeUndefined();
    expect(await slow.state()).toEqual(stateWith(3, 't-ann', 't-bob'));
  });

  it('counts once if its request is repeated', async () => {
    const site = await openForum();
    for (let round = 0; round < 2; round += 1)
      expect(await site.asAnn(vote, { idempotencyKey: 'k' })).toMatchObject({ data: { vote: { score: 1 } } });
    expect(await site.state()).toEqual(stateWith(1, 't-ann'));
  });
});

describe('another way of writing', () => {
  const toScore = 'vote or unvote or slowVote';
  const increment = 'operations: [{ increment: { path: "score", by: 1000 } }]';
  it.each([
    [`mutation { ${raise} }`, toScore],
    ['mutation { updateTopics(where: {}, all: true, increment: { score: 9 }) { __typename } }', toScore],
    ['mutation { upsert(collection: "topics", document: { score: 1000 }) { __typename } }', toScore],
    [`mutation { update(collection: "topics", id: "t", ${increment}) { __typename } }`, toScore],
    ['mutation { upsertVote(vote: { topic: "t", voter: "ann" }) { __typename } }', 'vote'],
    ['mutation { upsertMany(collection: "votes", documents: [{ voter: "ann" }]) { __typename } }', 'vote'],
    ['mutation { removeVote(id: "t-ann") { __typename } }', 'unvote'],
    ['mutation { removeMany(collection: "votes", where: {}, all: true) { __typename } }', 'unvote'],
    ['mutation { evict(collection: "votes", id: "t-ann") { __typename } }', 'unvote'],
    ['mutation { boost(id: "t") { score } }', toScore],
    [`mutation vote { vote: ${raise} }`, toScore],
    [`mutation { slowVote(id: "t") { score } ${raise} }`, toScore],
    [`mutation { ${raise} slowVote(id: "t") { score } }`, toScore],
    ['mutation { slowVote(id: "t") { boosted { score } } }', toScore],
    ['mutation { boostLater(id: "t") slowVote(id: "t") { score } }', toScore],
  ])('is refused, and learns which mutation to use: %s', async (query, mutations) => {
    const site = await openForum();
    await site.run(vote, site.ann);
    const queued = { device: { seed: 's' }, causality: { writtenAt: Date.now() } };
    for (const extensions of [{}, { mutation: 'vote', through: 'vote' }, {}, queued])
      expect((await site.asAnn(query, extensions)).errors).toMatchObject(refusal(mutations));
    expect(await site.state()).toEqual(stateWith(1, 't-ann'));
  });

  it('is refused in the JSON API and in the push of an adapter', async () => {
    const site = await openForum();
    const post = async (path: string, body: object) => {
      const headers = { ...site.ann, 'content-type': 'application/json' };
      const response = await fetch(`${site.url}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
      return JSON.parse(await response.text()).errors;
    };
    const document = { _id: 'v', voter: 'ann' };
    const commands = [{ method: 'upsert', collection: 'votes', value: document }];
    expect(await post('/api/v1/store/write', { commands })).toMatchObject(refusal('vote'));
    const rows = [{ newDocumentState: { ...document, _deleted: false } }];
    expect(await post('/api/v1/replication/votes/push', { rows })).toMatchObject(refusal('vote'));
    expect(await site.state()).toEqual(stateWith(0));
  });

  it('is refused as an undo, which the admin may still make', async () => {
    const site = await openForum();
    const { transaction } = Object((await site.asAnn(vote)).extensions?.causality);
    const undo = `mutation { undo(transaction: "${transaction}") { __typename } }`;
    expect((await site.asAnn(undo)).errors).toMatchObject([
      { message: expect.stringMatching(/use the mutation .*unvote/), extensions: { code: 'FORBIDDEN' } },
    ]);
    expect(await site.state()).toEqual(stateWith(1, 't-ann'));
    await site.run(undo);
    expect(await site.state()).toEqual(stateWith(0));
  });

  it('stays open for other fields, for the admin, and for what onRemove does', async () => {
    const site = await openForum();
    await site.run(vote, site.ann);
    await site.run('mutation { updateTopic(id: "t", set: { title: "Ebb" }) { __typename } }', site.ann);
    await site.run(`mutation { ${raise} }`);
    expect(await site.state()).toEqual(stateWith(1001, 't-ann'));
    await site.run('mutation { removeTopic(id: "t") { __typename } }', site.ann);
    expect(await site.state()).toEqual({ topic: null, votes: { nodes: [] } });
  });
});

it('through takes a list of rules with their options, and stands beside other rules', async () => {
  const notes = collection(
    'Note',
    { text: string(), owner: string() },
    {
      access: {
        read: anyone,
        update: [
          role('editor'),
          through(
            ['edit'],
            [signedIn({ owner: { eq: claim('sub') } }), role('helper')(true, { only: { set: ['text'] } })],
          ),
        ],
      },
    },
  );
  const definitions = defineCollections(
    { notes },
    {
      extend(builder, { transaction }) {
        builder.mutationField('edit', (t) =>
          t.field({
            type: 'Note',
            resolve: (_, __, context) =>
              transaction(context, ({ update }) => update('notes', 'n', { set: { text: 'b' } })),
          }),
        );
      },
    },
  );
  const site = await openSite(definitions);
  await site.run('mutation { upsertNote(note: { _id: "n", owner: "ann" }) { __typename } }');
  const users = [await user('ann'), await user('hal', 'helper'), await user('eve', 'editor'), await user('bob')];
  const allowed = (query: string) => Promise.all(users.map(async (one) => !(await send(site, one, query)).errors));
  expect(await allowed('mutation { edit { _id } }')).toEqual([true, true, true, false]);
  const direct = 'mutation { updateNote(id: "n", set: { text: "c" }) { __typename } }';
  expect(await allowed(direct)).toEqual([false, false, true, false]);
});

it.each([
  ['a narrowed API', { api: { generic: false } }],
  ['server plugins', { plugins: [{ onExecute: () => {} }] }],
])('through holds with %s, and the caches of Pothos plugins span the operation', async (_, options) => {
  let caches = 0;
  const cacheOf = createContextCache(() => (caches += 1));
  const access = { read: anyone, create: through(['jot'], signedIn) };
  const definitions = defineCollections(
    { notes: collection('Note', { text: string() }, { access }) },
    {
      ...options,
      extend(builder, { transaction }) {
        builder.objectField('Note', 'cache', (t) => t.int({ resolve: (_, __, context) => cacheOf(context) }));
        builder.mutationField('jot', (t) =>
          t.field({
            type: 'Note',
            resolve: (_, __, context) =>
              transaction(context, ({ upsert }) => upsert('notes', { text: `${cacheOf(context)}` })),
          }),
        );
      },
    },
  );
  const site = await openSite(definitions);
  const ann = await user('ann');
  expect(await site.run('mutation { jot { text cache } }', ann)).toEqual({ jot: { text: '1', cache: 1 } });
  const direct = await send(site, ann, 'mutation { upsertNote(note: { text: "a" }) { __typename } }');
  expect(direct.errors).toMatchObject(refusal('jot'));
});

describe('the admin', () => {
  const asBob = { viewAs: { sub: 'bob' }, dryRun: true };

  it('sees in a dry run which rule allows a named mutation, and why it refuses another', async () => {
    const site = await openForum();
    const text = 'signed in; through vote or unvote or slowVote';
    const ofScore = async (query: string) =>
      (await send(site, admin, query, asBob)).extensions?.access?.find(({ field }) => field === 'score');
    expect(await ofScore(vote)).toMatchObject({ allowed: true, rules: [{ rule: 'score.write', text }] });
    expect(await ofScore(`mutation { ${raise} }`)).toMatchObject({
      allowed: false,
      rules: [{ rule: 'score.write', failed: 'through', mutations: ['vote', 'unvote', 'slowVote'], text }],
    });
    expect(await site.state()).toEqual(stateWith(0));
  });

  it('finds the mutations in the listed rules', async () => {
    const site = await openForum();
    const listed = await site.run('{ replica { accessRules { collections { rules { name conditions } } } } }');
    expect(Object(listed).replica.accessRules.collections[1].rules).toContainEqual({
      name: 'access.create',
      conditions: ['through vote', "voter = claim('sub')"],
    });
  });
});

it('through names the mutations of typeDefs, with shared and with server resolvers', async () => {
  const access = { read: anyone, create: through(['jot', 'mail'], signedIn) };
  const definitions = defineCollections(
    { notes: collection('Note', { text: string() }, { access }) },
    {
      typeDefs: 'extend type Mutation { jot: ID, mail: ID, spam: ID }',
      resolvers: { Mutation: { jot: (_, __, { upsert }) => upsert('notes', { _id: 'a' })._id } },
      serverResolvers: {
        Mutation: {
          async mail(_, __, { transaction }) {
            await Promise.resolve();
            return transaction(({ upsert }) => upsert('notes', { _id: 'b' })._id);
          },
          spam: (_, __, { transaction }) => transaction(({ upsert }) => upsert('notes', { _id: 'c' })._id),
        },
      },
    },
  );
  const site = await openSite(definitions);
  const ann = await user('ann');
  expect((await send(site, ann, 'mutation { mail spam }')).errors).toMatchObject(refusal('jot or mail'));
  expect(await site.run('mutation { jot mail }', ann)).toEqual({ jot: 'a', mail: 'b' });
});
