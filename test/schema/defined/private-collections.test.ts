/** Collections with `api: false`. */
import { printSchema, validateSchema } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  collection,
  defineCollections,
  enumeration,
  map,
  reference,
  setOf,
  string,
} from '../../../definitions/language.ts';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { byMembers, openTeams, teams } from './team.ts';

const collections = {
  ...teams,
  seats: { ...teams.seats, api: false },
  invitations: collection(
    'Invitation',
    {
      team: reference('teams', { reverse: 'invitations' }),
      seat: reference('seats'),
      level: enumeration('Level', ['GUEST']),
      sender: map({ name: string() }),
    },
    { api: false, access: byMembers },
  ),
  notes: collection(
    'Note',
    { team: reference('teams'), source: reference('invitations'), others: setOf(reference('invitations')) },
    { access: byMembers },
  ),
};

const extended = defineCollections(collections, {
  extend(builder, { reader, transaction }) {
    builder.queryField('invitations', (t) =>
      t.field({ type: ['Invitation'], resolve: (_, __, context) => reader(context).find('invitations') }),
    );
    builder.mutationField('upsertInvitation', (t) =>
      t.field({
        type: 'Invitation',
        args: { input: t.arg({ type: 'InvitationInput', required: true }) },
        resolve: (_, { input }, context) => transaction(context, (writer) => writer.upsert('invitations', input)),
      }),
    );
  },
});

let site: Awaited<ReturnType<typeof openTeams>>;
beforeAll(async () => {
  site = await openTeams(extended);
  await site.ann.run('mutation { upsertInvitation(input: { _id: "i", team: "red", seat: "ann" }) { _id } }');
});
afterAll(() => site[Symbol.asyncDispose]());

describe('a collection with api: false', () => {
  it('leaves no type and no field in the schema, and a reference to it shows its id', () => {
    const schema = buildSchema(checkDefinitions(collections));
    const names = printSchema(schema).replace(/"""[\s\S]*?"""/g, '');
    expect(validateSchema(schema)).toEqual([]);
    expect(names.match(/\w*(invitation|seat|level|sender)\w*/gi)).toBeNull();
    expect(new Set(names.match(/source\w*: \w+/g))).toEqual(
      new Set(['source: ID', 'sourceId: ID', 'sourceId: IdFilter']),
    );
  });

  it('is open to custom resolvers under its rules, which pass through another one', async () => {
    const query = '{ invitations { _id seatId team { _id } } }';
    expect(await site.bob.run(query)).toEqual({ invitations: [{ _id: 'i', seatId: 'ann', team: { _id: 'red' } }] });
    expect(await site.eve.run(query)).toEqual({ invitations: [] });
    const foreign = 'mutation { upsertInvitation(input: { team: "red" }) { _id } }';
    expect(await site.eve.refused(foreign)).toMatchObject({ code: 'FORBIDDEN' });
    expect((await site.bob.refused('{ invitations { seat { _id } } }')).message).toContain('Cannot query field "seat"');
  });

  it('is refused to users by each root field that takes a collection', async () => {
    const schema = buildSchema(checkDefinitions(extended));
    const values: Readonly<Record<string, string>> = {
      collection: '"invitations"',
      collections: '["invitations"]',
      id: '"i"',
      ids: '["i"]',
      document: '{ team: "red" }',
      documents: '[]',
      operations: '[]',
      since: '"2026-01-01T00:00:00Z"',
      transaction: `"${'0'.repeat(32)}"`,
      where: '{ path: "_id", eq: "i" }',
    };
    const roots = {
      query: schema.getQueryType(),
      mutation: schema.getMutationType(),
      subscription: schema.getSubscriptionType(),
    };
    const operations = Object.entries(roots).flatMap(([kind, type]) =>
      Object.values(type?.getFields() ?? {}).flatMap(({ name, args }) => {
        const given = args.flatMap((argument) =>
          argument.name in values ? `${argument.name}: ${values[argument.name]}` : [],
        );
        return given.join().includes('invitations') ? `${kind} { ${name}(${given.join()}) { __typename } }` : [];
      }),
    );
    expect(operations.length).toBeGreaterThan(15);
    // `setPresence` needs a WebSocket, so test/server/presence/rooms.test.ts tries it.
    for (const operation of operations.filter((text) => !text.includes('setPresence'))) {
      const { errors } = operation.startsWith('query') ? await site.ann.answer(operation) : {};
      const message = errors?.[0]?.message ?? (await site.ann.refused(operation)).message;
      expect(message, operation).toContain(/\{ (undo|eras)/.test(operation) ? 'for the admin only' : 'has api: false');
    }
    expect(await site.admin.value('invitations', 'i')).toMatchObject({ team: 'red' });
  });

  it('is in no list, feed or node of a user', async () => {
    const ids = (['document', 'typed'] as const).map((view) =>
      encodeGlobalId({ view, collection: 'invitations', id: 'i' }),
    );
    const query = `{ collections { name } replica { documentCount } nodes(ids: ${JSON.stringify(ids)}) { __typename } }`;
    expect(await site.ann.run(query)).toEqual({
      collections: [{ name: 'teams' }, { name: 'users' }],
      replica: { documentCount: 4 },
      nodes: [null, null],
    });
    expect(await site.admin.run(query)).toMatchObject({ nodes: [{ __typename: 'Document' }, null] });

    await using feed = await site.ann.subscribe('subscription { transactions { changes { collection } } }');
    await site.ann.run(
      'mutation { upsertInvitation(input: { team: "red" }) { _id } upsertNote(note: { team: "red" }) { __typename } }',
    );
    expect(await feed.next()).toEqual({ transactions: { changes: [{ collection: 'notes' }] } });
  });
});
