/** Fields whose stored keys are no GraphQL names, for a member under a rule, at two replicas and on a device. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { command as check } from '../../cli/commands/check.ts';
import { command as exportCommand } from '../../cli/commands/export.ts';
import { command as importCommand } from '../../cli/commands/import.ts';
import { renamedKeypath, renamedRow } from '../../clients/connection/renamed.ts';
import { runCommand } from '../cli/start-script.ts';
import { asAdmin, closedSite, type Member, upsert } from '../clients/adapters/members.ts';
import { openSite, type Site } from '../clients/device/real-site.ts';
import { Device, newMember, replicated } from '../clients/device/site.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer } from '../server/identity/tokens.ts';

const keys = [
  'Flight Date',
  'a.b',
  'Größe',
  '日付',
  'say "hi" \\ [0]',
  '$',
  '$int64',
  '1st',
  '',
  'id',
  'and',
  'constructor',
];

const sourceWith = (was: readonly unknown[]) => `import * as t from 'tideline';
const isMember = t.signedIn({ team: { is: { members: { contains: t.claim('sub') } } } });
export default t.defineCollections({
  teams: t.collection('Team', { members: t.setOf(t.id(), { was: 'Who is in' }) }, { access: { read: t.signedIn } }),
  ${was
    .map(
      (key, at) => `rows${at}: t.collection('Row${at}', {
    text: t.string({ was: ${JSON.stringify(key)}, unique: true, required: true, maxLength: 30 }),
    team: t.reference('teams', { was: 'Team no.' }),
    size: t.map({ width: t.counter({ was: 'W (cm)' }) }, { was: 'Size.in' }),
    secret: t.string({ was: 'Top secret!', read: t.role('boss') }),
  }, { search: ['text'], indexes: [['team', 'text']], access: { read: isMember, create: isMember, update: isMember } }),`,
    )
    .join('\n')}
});`;

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let site: Site;
let ann: Member;
beforeAll(async () => {
  folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, sourceWith(keys));
  [site, ann] = [await openSite({ ...closedSite, COLLECTIONS }), await newMember('ann')];
  await upsert(site.replicas[0], 'teams', { _id: 'ours', members: [ann.name] });
  for (const [at, key] of keys.entries()) {
    const row = { [key]: 'pear', 'Team no.': 'ours', 'Top secret!': 'hidden' };
    await upsert(site.replicas[0], `rows${at}`, { ...row, _id: 'a' });
    await upsert(site.replicas[0], `rows${at}`, { ...row, _id: 'foreign', [key]: 'plum', 'Team no.': 'theirs' });
  }
  await replicated(site);
});
afterAll(async () => {
  await site[Symbol.asyncDispose]();
  await folder[Symbol.asyncDispose]();
});
afterEach(() => vi.unstubAllEnvs());

const asAnn = (query: string, variables = {}) => site.replicas[1].ask(query, variables, bearer(ann.token));

describe.each(keys.map((key, at) => [key, at] as const))('a field that is stored as %j', (key, at) => {
  it('is written, read, filtered, ordered, searched, grouped and kept unique under its name', async () => {
    const upsertRow = `mutation ($row: Row${at}Input!) { upsertRow${at}(row${at}: $row) { __typename } }`;
    const add = (_id: string) => asAnn(upsertRow, { row: { _id, text: 'fig', team: 'ours' } });
    expect((await add('b')).errors).toEqual([]);
    expect((await add('c')).errors).toMatchObject([{ message: expect.stringContaining('text') }]);
    const update = `updateRow${at}(id: "b", set: { text: "apple" }, increment: { size: { width: 2 } }) { __typename }`;
    expect((await asAnn(`mutation { ${update} }`)).errors).toEqual([]);

    const { data, errors } = await asAnn(`{
      all: rows${at}(orderBy: { text: ASC }) { nodes { text secret size { width } } }
      equal: rows${at}(where: { teamId: { eq: "ours" }, text: { eq: "pear" } }) { nodes { _id } }
      found: rows${at}(search: "apple") { nodes { _id } }
      grouped: rows${at}Aggregate(groupBy: [text]) { groups { key { text } count } }
    }`);

    expect(errors).toEqual([]);
    expect(data).toEqual({
      all: {
        nodes: [
          { text: 'apple', secret: null, size: { width: 2 } },
          { text: 'pear', secret: null, size: null },
        ],
      },
      equal: { nodes: [{ _id: 'a' }] },
      found: { nodes: [{ _id: 'b' }] },
      grouped: {
        groups: [
          { key: { text: 'apple' }, count: 1 },
          { key: { text: 'pear' }, count: 1 },
        ],
      },
    });
    expect(await asAdmin(site.replicas[1], `{ document(collection: "rows${at}", id: "b") { value } }`)).toEqual({
      document: { value: { _id: 'b', [key]: 'apple', 'Team no.': 'ours', 'Size.in': { 'W (cm)': 2 } } },
    });
  });
});

it.each([
  ['upsertRow1(row1: { team: "ours" })', 'row1.text: text is required'],
  ['updateRow1(id: "a", set: { text: null })', 'set.text: text is required'],
  [`updateRow1(id: "a", set: { text: "${'x'.repeat(31)}" })`, 'set.text: '],
])('names the field, and not its key, when it refuses %s', async (mutation, start) => {
  const { errors } = await asAnn(`mutation { ${mutation} { __typename } }`);
  expect(errors[0]?.message.slice(0, start.length)).toBe(start);
});

it('writes and finds by names and by keypaths without GraphQL', async () => {
  const post = async (path: string, body: object) => {
    const init = { method: 'POST', headers: { 'content-type': 'application/json', ...bearer(ann.token) } };
    return (
      await fetch(`${site.replicas[0].url}/api/v1/store/${path}`, { ...init, body: JSON.stringify(body) })
    ).json();
  };
  await post('write', {
    commands: [{ method: 'upsert', collection: 'rows1', id: 'r', value: { text: 'lime', team: 'ours' } }],
  });
  for (const path of ['text', '["a.b"]'])
    expect(await post('find', { collection: 'rows1', where: { path, eq: 'lime' } })).toMatchObject({
      documents: [{ _id: 'r', 'a.b': 'lime' }],
    });
});

it('reads and writes such fields on a device that is offline', async () => {
  await using device = await Device.open(ann, site.replicas[1]);
  const client = await device.syncedTab({ optimistic: {}, sync: keys.map((_, at) => ({ collection: `rows${at}` })) });
  device.http.cut();
  device.webSocket.cut();
  for (const at of keys.keys()) {
    const written = await client.execute(`mutation { updateRow${at}(id: "a", set: { text: "kiwi" }) { __typename } }`);
    const read = await client.execute(`{ rows: rows${at}(where: { text: { eq: "kiwi" } }) { nodes { id _id text } } }`);
    expect([written.errors, read.errors]).toEqual([undefined, undefined]);
    expect(read.data).toEqual({
      rows: { nodes: [{ id: expect.not.stringMatching(/^kiwi$/), _id: 'a', text: 'kiwi' }] },
    });
  }
  device.http.leadTo(0);
  device.webSocket.leadTo(0);
  await client.synced();
  const all = keys.map((_, at) => `row${at}(id: "a") { text }`).join(' ');
  expect(Object.values(Object((await asAnn(`{ ${all} }`)).data))).toEqual(keys.map(() => ({ text: 'kiwi' })));
});

it.each(['csv', 'ndjson'])('imports its own export as %s into the same keys', async (format) => {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  const [{ url }] = site.replicas;
  const row = { _id: 'one', ...Object.fromEntries(keys.map((key) => [key, `of ${key}`])) };
  const [file, collection] = [join(folder.path, `rows1.${format}`), 'rows1'];
  await upsert(site.replicas[0], collection, row);
  expect(
    await runCommand(exportCommand, collection, '--output', folder.path, '--format', format, '--url', url),
  ).toMatchObject({ code: 0 });
  await asAdmin(site.replicas[0], `mutation { remove(collection: "${collection}", id: "one") { ids } }`);

  expect(await runCommand(importCommand, collection, file, '--url', url)).toMatchObject({ code: 0 });

  const read = await asAdmin(site.replicas[0], `{ document(collection: "${collection}", id: "one") { value } }`);
  expect(read).toEqual({ document: { value: row } });
});

it('lets `tideline check` tell a field that would be read from another key', async () => {
  const COLLECTIONS = join(folder.path, 'changed.ts');
  await writeFile(COLLECTIONS, sourceWith([undefined, 'a,b', ...keys.slice(2)]));
  vi.stubEnv('COLLECTIONS', COLLECTIONS);
  vi.stubEnv('ADMIN_SECRET', adminSecret);

  const { code, stdout } = await runCommand(check, '--url', site.replicas[0].url);

  expect(stdout.match(/\S+ is stored as .*? option was/g)).toEqual([
    'rows0.text is stored as "Flight Date", and would be read from "text": put "Flight Date" first in its option was',
    'rows1.text is stored as "a.b", and would be read from "a,b": put "a.b" first in its option was',
  ]);
  expect(code).toBe(1);
});

it('shows such fields under their names in the rows and conflicts of the adapters', () => {
  const renamed = { 'Flight Date': 'day', 'a.b': 'ab', 'place.No. 1': 'first' };
  const row = { 'Flight Date': 1, 'a.b': 2, place: { 'No. 1': 3 } };
  expect(renamedRow(row, renamed)).toEqual({ day: 1, ab: 2, place: { first: 3 } });
  expect(['["a.b"]', 'place["No. 1"]["x.y"]'].map((path) => renamedKeypath(path, renamed))).toEqual([
    'ab',
    'place.first["x.y"]',
  ]);
});
