/** A global id in the place of an `_id` names the same document, at the server and on a device. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Variables } from '../../clients/device/engine-types.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { claim, collection, defineCollections, id, reference, signedIn, string } from '../../definitions/language.ts';
import { encodeGlobalId } from '../../resolvers/global-ids.ts';
import { operator } from '../access/rights.ts';
import { ann, asJson, Device, openSite, operation, resultOf, type Site } from './device.ts';

const member = signedIn({ team: { is: { seats: { some: { user: { eq: claim('sub') } } } } } });
const definitions = checkDefinitions(
  defineCollections(
    {
      teams: collection('Team', { name: string() }, { access: { read: signedIn } }),
      seats: collection('Seat', { user: string(), team: reference('teams', { reverse: 'seats' }) }),
      chats: collection(
        'Chat',
        { title: string(), team: reference('teams'), forkOf: id() },
        {
          access: { read: member, create: member, update: member, remove: member },
          beforeCommit: ({ after, get }) =>
            after?.forkOf && !get('chats', after.forkOf) ? { code: 'NO_CHAT', message: 'no such chat' } : undefined,
        },
      ),
    },
    {
      extend(builder, { transaction }) {
        builder.mutationField('rename', (t) =>
          t.field({
            type: ['Chat'],
            args: { id: t.arg.id({ required: true }) },
            resolve: (_, args, context) =>
              transaction(context, ({ upsert, find }) => {
                upsert('chats', { _id: args.id, title: 'new', team: 'red' });
                return find('chats', { where: { _id: { eq: args.id } } });
              }),
          }),
        );
      },
    },
  ),
);

const globalId = (id: string, collection = 'chats') => encodeGlobalId({ view: 'typed', collection, id });
const longest = 'x'.repeat(documentLimits.idBytes);
/** The `_id`s that earlier programs may have stored. */
const twin = globalId('b');
const ofTeam = globalId('red', 'teams');
const titlesById = { a: 'a', b: 'b', [longest]: 'long', [twin]: 'twin', [ofTeam]: 'team' };

let site: Site;
let device: Device;
beforeEach(async () => {
  site = await openSite(definitions);
  await site.store('teams', [{ _id: 'red' }]);
  await site.store('seats', [{ user: 'ann', team: 'red' }]);
  const chats = Object.entries(titlesById).map(([_id, title]) => ({ _id, title, team: 'red' }));
  await site.store('chats', [...chats, { _id: 'hidden', title: 'hidden', team: 'blue' }]);
  device = new Device(site, [{ collection: 'chats' }, { collection: 'teams' }]);
  await device.sync();
});
afterEach(() => site[Symbol.asyncDispose]());

const list = 'query ($where: ChatFilter) { chats(where: $where, orderBy: { title: ASC }) { nodes { title } } }';
const listing = (...titles: readonly string[]) => ({ data: { chats: { nodes: titles.map((title) => ({ title })) } } });
const upsert = 'mutation ($id: ID) { upsertChat(chat: { _id: $id, title: "new", team: "red" }) { chat { _id } } }';

describe.each(['the server', 'a device'])('%s', (place) => {
  async function ask(text: string, variables?: Variables) {
    const asked = operation(text, variables);
    if (place === 'the server') return site.send(asked);
    return asJson(resultOf(text.startsWith('mutation') ? device.mutate(asked) : device.engine.query(asked)));
  }

  it('filters _id by global ids', async () => {
    const several = { _id: { in: [globalId('a'), globalId(longest), globalId('hidden'), 'b'] } };

    expect(await ask(list, { where: { _id: { eq: globalId('a') } } })).toEqual(listing('a'));
    expect(await ask(list, { where: several })).toEqual(listing('a', 'b', 'long'));
    expect(await ask(list, { where: { not: several } })).toEqual(listing('team', 'twin'));
    expect(await ask(list, { where: { team: { is: { _id: { eq: ofTeam } } } } })).toEqual(await ask(list));
    expect(await ask(list, { where: { _id: { eq: globalId('a', 'teams') } } })).toEqual(listing());
  });

  it('upserts the document of a global id, also one that it lacks', async () => {
    for (const _id of ['a', longest, 'absent'])
      expect(await ask(upsert, { id: globalId(_id) })).toEqual({ data: { upsertChat: { chat: { _id } } } });
  });

  it('refuses to create a document again by its global id', async () => {
    const { errors } = await ask(upsert.replace('upsert', 'create'), { id: globalId('a') });

    expect(errors?.[0]?.extensions?.code).toBe('NOT_UNIQUE');
  });

  it('writes many by global ids', async () => {
    const text = `mutation ($a: ID, $long: ID, $twin: ID) {
      upsertChats(documents: [{ _id: $a, title: "upserted", team: "red" }]) { __typename }
      updateChats(where: { _id: { eq: $long } }, set: { title: "updated" }) { __typename }
      removeChats(where: { _id: { eq: $twin } }) { __typename }
    }`;

    const { errors } = await ask(text, { a: globalId('a'), long: globalId(longest), twin });

    expect(errors).toBeUndefined();
    expect(await ask(list)).toEqual(listing('b', 'team', 'updated', 'upserted'));
  });

  it('reaches a document whose _id looks like a global id', async () => {
    expect(await ask(list, { where: { _id: { in: [twin, ofTeam] } } })).toEqual(listing('team', 'twin'));
    for (const _id of [twin, ofTeam, globalId('green', 'teams')])
      expect(await ask(upsert, { id: _id })).toEqual({ data: { upsertChat: { chat: { _id } } } });
  });
});

it('A scope by a global id covers the reads by either id', async () => {
  device.scopes = [{ collection: 'chats', where: { _id: { eq: globalId('a') } } }];
  await device.sync();

  for (const eq of ['a', globalId('a')])
    expect(resultOf(device.engine.query(operation(list, { where: { _id: { eq } } })))).toEqual(listing('a'));
  expect(device.engine.query(operation(list, { where: { _id: { eq: globalId(longest) } } })).kind).toBe('uncovered');
});

it('A live query by a global id follows its document', async () => {
  const text = `subscription { chats(where: { _id: { eq: "${globalId('a')}" } }) { nodes { title } } }`;
  const live = await site.api.as(ann).subscribe(text);
  expect(await live.next()).toEqual(listing('a').data);

  await site.send(operation(upsert, { id: 'a' }));

  expect(await live.next()).toEqual(listing('new').data);
});

it('The rules judge an upsert by the global id of a hidden document', async () => {
  const { errors } = await site.send(operation(upsert, { id: globalId('hidden') }));

  expect(errors?.[0]?.extensions?.code).toBe('FORBIDDEN');
});

it('Custom resolvers and beforeCommit take global ids', async () => {
  const text = `mutation ($id: ID!) {
    updateChat(id: "b", set: { forkOf: $id }) { __typename }
    rename(id: $id) { _id title }
  }`;

  const { data } = await site.send(operation(text, { id: globalId('a') }));

  expect(data?.rename).toEqual([{ _id: 'a', title: 'new' }]);
});

it('The generic API stores any _id as it is, so that an import restores each exported document', async () => {
  const text = 'mutation ($document: JSON!) { upsert(collection: "chats", document: $document) { document { _id } } }';
  const document = { _id: globalId('a') };

  expect(await site.api.as(operator).run(text, { document })).toEqual({ upsert: { document } });
});
