/** Unique keys that ignore case, at two replicas, for members under a membership rule. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { admin, type ClosedSite, openClosedSite, user } from '../../access/closed-site.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { remove, set, upsert } from './site.ts';

const definitions = `
  import { claim, collection, defineCollections, email, reference, signedIn, string } from 'tideline';
  const all = (rule) => ({ read: rule, create: rule, update: rule, remove: rule });
  const access = all(signedIn({ team: { is: { members: { some: { user: { eq: claim('sub') } } } } } }));
  export default defineCollections({
    teams: collection('Team', { name: string() }),
    members: collection('Member', { team: reference('teams', { reverse: 'members' }), user: string() }),
    contacts: collection('Contact', { team: reference('teams'), email: email({ unique: { ignoreCase: true } }) }, { access }),
    labels: collection('Label', { team: reference('teams'), name: string({ collation: 'und' }) },
      { unique: [{ fields: ['team', 'name'], ignoreCase: true }], access }),
  }, { api: { generic: true } });`;

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
let ann: Readonly<Record<string, string>>;
beforeAll(async () => {
  site = await openClosedSite();
  [a, b, ann] = [await site.open('a', definitions), await site.open('b', definitions), await user('ann')];
  for (const team of ['t', 'T'])
    await write(
      a,
      `a: ${upsert('teams', `_id: "${team}"`)} b: ${upsert('members', `team: "${team}", user: "ann"`)}`,
      admin,
    );
  await b.tideline.replica.waitFor(a.tideline.replica.token, 10_000);
});
afterAll(() => site[Symbol.asyncDispose]());

const write = async (server: EmbeddedServer, fields: string, who = ann) =>
  (await server.ask(`mutation { ${fields} }`, {}, who)).errors[0]?.extensions.code ?? 'ok';

const contact = (id: string, email: string) => upsert('contacts', `_id: "${id}", team: "t", email: "${email}"`);
const label = (name: string, team = 't') => upsert('labels', `team: "${team}", name: "${name}"`);

it.each([
  ['José', 'JOSE\u0301', 'NOT_UNIQUE'],
  ['Straße', 'STRASSE', 'NOT_UNIQUE'],
  ['ΟΔΟΣ', 'οδοσ', 'NOT_UNIQUE'],
  ['\u212b', 'å', 'NOT_UNIQUE'],
  ['한', '\u1112\u1161\u11ab', 'NOT_UNIQUE'],
  ['q\u0307\u0323', 'Q\u0323\u0307', 'NOT_UNIQUE'],
  ['resume', 'résumé', 'ok'],
])('after %s, %s is %s', async (one, other, expected) => {
  expect([await write(a, label(one)), await write(b, label(other))]).toEqual(['ok', expected]);
});

it('heeds the case of the other fields of a combination', async () => {
  expect([await write(a, label('bug', 't')), await write(a, label('Bug', 'T'))]).toEqual(['ok', 'ok']);
});

it('gives an address to exactly one of the writers who spell it differently at both replicas', async () => {
  const spellings = ['bo@example.com', 'Bo@example.com', 'bo@EXAMPLE.com', 'BO@Example.COM'];

  const outcomes = await Promise.all(spellings.map((email, at) => write(at % 2 ? a : b, contact(`bo${at}`, email))));

  expect(outcomes.sort()).toEqual(['NOT_UNIQUE', 'NOT_UNIQUE', 'NOT_UNIQUE', 'ok']);
});

it('keeps the spelling, lets its holder change that, and frees the value with its holder', async () => {
  await write(a, contact('cy', 'cy@example.com'));

  expect(await write(a, set('contacts', 'cy', 'email', 'Cy@example.com'))).toBe('ok');
  expect((await a.ask('{ contact(id: "cy") { email } }', {}, ann)).data).toEqual({
    contact: { email: 'Cy@example.com' },
  });
  expect(await write(b, contact('other', 'cy@example.com'))).toBe('NOT_UNIQUE');
  await write(b, remove('contacts', 'cy'));
  expect(await write(b, contact('other', 'cy@example.com'))).toBe('ok');
});

it('finds a value by an index, with its case and without', async () => {
  for (let place = 0; place < 20; place += 1) await write(a, contact(`d${place}`, `Di${place}@example.com`));
  const query = `{
    exact: contacts(where: { email: { eq: "Di7@example.com" } }) { nodes { _id } }
    any: contacts(where: { email: { eq: "dI7@EXAMPLE.com", mode: INSENSITIVE } }) { nodes { _id } } }`;

  const response = await fetch(`${a.url}/graphql`, {
    method: 'POST',
    headers: { ...admin, 'content-type': 'application/json' },
    body: JSON.stringify({ query, extensions: { explain: true } }),
  });

  expect(await response.json()).toMatchObject({
    data: { exact: { nodes: [{ _id: 'd7' }] }, any: { nodes: [{ _id: 'd7' }] } },
    extensions: { explain: Array(2).fill({ index: "['email']", documentsRead: 1 }) },
  });
});

it('meets values from before the option, lists their duplicates, and refuses what a device wrote offline', async () => {
  const access = { read: t.signedIn, create: t.signedIn };
  const tags = (ignoreCase: boolean) => ({
    tags: t.collection('Tag', { name: t.string({ unique: { ignoreCase } }) }, { access }),
  });
  const add = (name: string) => `mutation { upsertTag(tag: { _id: "${name}", name: "${name}" }) { __typename } }`;
  await using own = await createTestSite({ collections: tags(false) });
  for (const name of ['red', 'Red', 'Blue']) await own.admin.execute(add(name));
  await own.deploy(tags(true));
  const device = await own.user('ann').device({ sync: [{ collection: 'tags' }] });

  await device.goOffline();
  await device.execute(add('BLUE'));
  await device.goOnline();

  expect(device.client.status.get().refused).toMatchObject([{ error: { code: 'NOT_UNIQUE' } }]);
  await expect
    .poll(async () => (await own.admin.execute('{ replica { duplicates { ids } } }')).data)
    .toEqual({ replica: { duplicates: [{ ids: ['Red', 'red'] }] } });
});

const name = t.string({ unique: true });

it.each<[string, object, unknown]>([
  ['its unique must be true, false or { ignoreCase: true }', { ...name, unique: { ignorecase: true } }, undefined],
  ['only a string has a case', { ...t.int(), unique: { ignoreCase: true } }, undefined],
  ['it has no string', t.int(), [{ fields: ['a'], ignoreCase: true }]],
  ['unique already', name, [{ fields: ['a'], ignoreCase: true }]],
  ['its unique must be a list', t.string(), [{ fields: ['a'], ignorecase: true }]],
])('refuses a definition: %s', (message, a, unique) => {
  expect(() => checkDefinitions({ notes: { type: 'Note', fields: { a }, unique } })).toThrow(message);
});
