/** `api.nonNull` is on by default, and must not hide a stored document from a check in the app's own code unasked. */
import { writeFile } from 'node:fs/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { command as check } from '../../../cli/commands/check.ts';
import { runCommand } from '../../cli/start-script.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { type Environment, listenServer, openServer } from '../../servers/tideline.ts';
import { asAdmin, type Client, newPath, newSite } from '../../together/upgrades/posts.ts';
import { adminSecret, jwtSecret } from '../identity/tokens.ts';

allowLoggedError('This start could widen access');
allowLoggedError('would hide stored');
afterEach(() => vi.unstubAllEnvs());

const banCheck = `extend(builder, { reader }) {
  const resolve = (_, __, context) => !reader(context).get('bans', 'eve');
  builder.queryField('mayEvePost', (field) => field.boolean({ resolve }));
}`;
const required = 'reason: t.string({ required: true })';
const withDefault = "reason: t.string({ required: true, default: 'expired' })";

async function settingsOf(site: Environment, { field = required, judge = '', api = '', options = banCheck } = {}) {
  const COLLECTIONS = `${newPath()}.ts`;
  const source = `import * as t from 'tideline';
    const bans = t.collection('Ban', { ${field} }, { access: { read: t.anyone } });
    const posts = t.collection('Post', { author: t.string() }, { ${judge} });
    export default t.defineCollections({ bans, posts }, { api: { ${api} }, ${options} });`;
  await writeFile(COLLECTIONS, source);
  return { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret, COLLECTIONS, ...site };
}

type App = Parameters<typeof settingsOf>[1];

/** Bans Eve before a ban has a reason. */
async function siteWithBan(api = 'nonNull: false') {
  const site = newSite();
  await using server = await openServer(await settingsOf(site, { field: 'by: t.string()', api }));
  await asAdmin(
    server,
    'mutation { upsertMany(collection: "bans", documents: [{ _id: "eve", by: "ada" }]) { __typename } }',
  );
  return site;
}

async function mayEvePost(site: Environment, app?: App) {
  await using server = await openServer(await settingsOf(site, app));
  const { data, errors } = await server.ask('{ mayEvePost }');
  expect(errors).toEqual([]);
  return data;
}

async function refusalAt(site: Environment, app?: App): Promise<string> {
  await using server = await listenServer(await settingsOf(site, app));
  const error = await server.tideline.ready.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'CONFIGURATION' });
  expect((await server.ask('{ bans { totalCount } }')).errors).toMatchObject([
    { extensions: { code: 'STORE_UNAVAILABLE' } },
  ]);
  return String(error);
}

const oneBan = /bans has 1 such document\n[\s\S]*api: \{ nonNull: false \}[\s\S]*api: \{ nonNull: true \}/;
const hiddenBan = /bans.reason is required, but has no value in 1 document/;

describe('a site without nonNull, whose app has code of its own, and a ban without a required field', () => {
  it('stops each start that would miss the ban', async () => {
    const site = await siteWithBan();

    expect(await refusalAt(site)).toMatch(oneBan);
    expect(await refusalAt(site, { api: 'readDefaults: true' })).toMatch(oneBan);
    expect(await mayEvePost(site, { api: 'nonNull: false' })).toEqual({ mayEvePost: false });
    expect(await refusalAt(site, { api: 'nonNull: true' })).toMatch(hiddenBan);
  });

  it('stops if the field has a default, unless the app lets defaults count', async () => {
    const site = await siteWithBan();

    expect(await refusalAt(site, { field: withDefault })).toMatch(oneBan);
    expect(await refusalAt(site, { field: withDefault, api: 'readDefaults: false' })).toMatch(oneBan);
    expect(await refusalAt(site, { field: withDefault, judge: 'beforeCommit() {}', options: '' })).toMatch(oneBan);
    expect(await mayEvePost(site, { field: withDefault, api: 'readDefaults: true' })).toEqual({ mayEvePost: false });
  });

  it.for([
    "typeDefs: 'extend type Query { one: Int }', resolvers: { Query: { one: () => 1 } }",
    "sinks: { mail: t.sink({ collections: ['posts'], handle() {} }) }",
    "schedules: { nightly: t.schedule('0 3 * * *', () => {}) }",
  ])('stops for %s', async (options) => {
    expect(await refusalAt(await siteWithBan(), { options })).toMatch(oneBan);
  });

  it('is foreseen by tideline check', async () => {
    await using server = await openServer(await settingsOf(await siteWithBan(), { api: 'nonNull: false' }));

    for (const field of [required, withDefault])
      expect(await checked(server, { field })).toMatchObject({ code: 1, stdout: expect.stringMatching(oneBan) });
    expect((await checked(server, { field: withDefault, api: 'nonNull: true' })).stdout).not.toContain(
      'would not start',
    );
  });
});

describe('a start without a question', () => {
  it('follows if the app has no code of its own', async () => {
    await using server = await openServer(await settingsOf(await siteWithBan(), { field: withDefault, options: '' }));

    expect(await asAdmin(server, '{ bans { totalCount } }')).toEqual({ bans: { totalCount: 1 } });
  });

  it('follows if all documents are complete', async () => {
    const field = 'by: t.string({ required: true })';

    expect(await mayEvePost(await siteWithBan(), { field })).toEqual({ mayEvePost: false });
  });

  it.for(['', 'readDefaults: false'])('follows a new required field at a site that began with { %s }', async (api) => {
    const app = { field: withDefault, api };
    await using server = await openServer(await settingsOf(await siteWithBan(api), app));

    expect((await checked(server, app)).stdout).not.toContain('would not start');
  });
});

async function checked(server: Client, app: App) {
  for (const [name, value] of Object.entries(await settingsOf({}, app))) vi.stubEnv(name, value);
  return await runCommand(check, '--url', server.url);
}
