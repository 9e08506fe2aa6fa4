/** The users, jobs, clock and life of a test site. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'graphql';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  claim,
  collection,
  dateTime,
  defineCollections,
  int,
  now,
  role,
  schedule,
  signedIn,
  sink,
  string,
  webhook,
} from '../../../../definitions/language.ts';
import { createTestSite, type TestSite } from '../../../../testing/testing.ts';
import { allowLoggedError } from '../../../servers/failure-guard.ts';

const notes = collection(
  'Note',
  { text: string(), team: string(), at: dateTime({ onCreate: now }), until: dateTime({ expires: true }) },
  { access: { read: signedIn({ team: { eq: claim('team') } }), create: role('editor') } },
);
const copies = collection('Copy', { count: int() });
const collections = defineCollections({ notes, copies });
const start = '2040-01-01T09:00:00.000Z';

const add = (site: TestSite<unknown>, fields = '') =>
  site.admin.execute(`mutation { upsertNote(note: { _id: "n" ${fields} }) { note { at } } }`);
async function idsIn(site: TestSite<unknown>, name: string) {
  type Data = Record<string, { nodes: { _id: string }[] }>;
  return (await site.admin.execute<Data>(`{ ${name} { nodes { _id } } }`)).data?.[name]?.nodes.map(({ _id }) => _id);
}

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe('Users', () => {
  it('have their roles and claims, under the settings of the site', async () => {
    const settings = { jwtRolesClaim: 'realm.roles', jwtIssuer: 'us' };
    await using site = await createTestSite({ collections, settings });
    const ann = site.user('ann', { roles: ['editor'], claims: { team: 'a' } });
    const create = parse('mutation ($id: ID) { upsertNote(note: { _id: $id, team: "a" }) { __typename } }');
    const count = '{ notes { totalCount } }';

    expect((await ann.execute(create, { id: 'n' })).errors).toBeUndefined();

    expect((await site.user('bob').execute(create)).errors?.[0]?.extensions?.code).toBe('FORBIDDEN');
    expect((await site.anonymous.execute(create)).errors?.[0]?.extensions?.code).toBe('FORBIDDEN');
    expect((await ann.execute(count)).data).toEqual({ notes: { totalCount: 1 } });
    expect((await site.user('eve', { claims: { team: 'b' } }).execute(count)).data).toEqual({
      notes: { totalCount: 0 },
    });
    expect((await ann.execute('{')).errors?.[0]?.extensions?.code).toBe('GRAPHQL_PARSE_FAILED');
  });

  it('stay signed in when the clock jumps, unless own code has issued their token', async () => {
    const signIn = defineCollections(
      { notes },
      {
        extend: (builder, { issueToken }) =>
          void builder.mutationField('signIn', (t) => t.string({ resolve: () => issueToken({ sub: 'bob' }) })),
      },
    );
    await using site = await createTestSite({ collections: signIn });
    const { data } = await site.anonymous.execute<{ signIn: string }>('mutation { signIn }');
    const [ann, bob, viewer] = [site.user('ann'), site.withToken(data?.signIn ?? ''), '{ viewer { subject } }'];
    expect((await bob.execute(viewer)).data).toEqual({ viewer: { subject: 'bob' } });

    await site.clock.advance({ days: 10_000 });

    expect((await ann.execute(viewer)).data).toEqual({ viewer: { subject: 'ann' } });
    expect((await bob.execute(viewer)).errors?.[0]?.message).toMatch(/expired/);
  });
});

describe('The clock', () => {
  it('gives the times that the server sets, and expires documents', async () => {
    await using site = await createTestSite({ collections, now: start });

    expect((await add(site, 'until: "2040-01-02T00:00:00Z"')).data).toEqual({ upsertNote: { note: { at: start } } });
    await site.clock.set('2040-01-02T00:00:09Z');
    expect(await idsIn(site, 'notes')).toEqual(['n']);
    await site.clock.advance({ seconds: 1 });

    expect(await idsIn(site, 'notes')).toEqual([]);
    expect(site.clock.now()).toEqual(new Date('2040-01-02T00:00:10Z'));
  });

  it('runs a schedule once for each jump over its due times, and again after a failure', async () => {
    const run = vi.fn<(dueAt: string) => void>();
    const schedules = { nightly: schedule<{ notes: typeof notes }>('0 3 * * *', ({ dueAt }) => run(dueAt)) };
    await using site = await createTestSite({ collections: defineCollections({ notes }, { schedules }), now: start });

    await site.clock.advance({ hours: 17 });
    await site.clock.advance({ days: 2 });
    expect(run.mock.calls).toEqual([['2040-01-03T03:00:00.000Z']]);

    run.mockRejectedValueOnce(new Error('no paper'));
    await expect(site.clock.advance({ hours: 1 })).rejects.toThrow('the schedule nightly has failed: no paper');
    expect(run).toHaveBeenCalledTimes(2);
    await site.clock.advance({ minutes: 1 });
    expect(run).toHaveBeenCalledTimes(3);
  });

  it('refuses what is no time, and the past', async () => {
    await using site = await createTestSite({ collections, now: start });

    await expect(site.clock.set('2039-01-01')).rejects.toThrow(/^time: is before .* pass `now`/);
    await expect(site.clock.set('soon')).rejects.toThrow(/^time: must be a time/);
    for (const duration of [5, { hour: 1 }, { days: -1 }, undefined])
      await expect(site.clock.advance(duration as object)).rejects.toThrow(/^duration: must be like/);
    expect(site.clock.now()).toEqual(new Date(start));
  });
});

describe('settled', () => {
  it('waits for a sink, and for the sink that gets its writes', async () => {
    const seen: string[] = [];
    const sinks = {
      last: sink({ collections: ['copies'], handle: ({ changes }) => void seen.push(...changes.map(({ id }) => id)) }),
      first: sink({
        collections: ['notes'],
        async handle(_, { transaction }) {
          await new Promise(setImmediate);
          await transaction(({ upsert }) => upsert('copies', { _id: 'c' }));
        },
      }),
    };
    await using site = await createTestSite({ collections: defineCollections({ notes, copies }, { sinks }) });

    await add(site);
    await site.settled();

    expect(seen).toEqual(['c']);
  });

  it('rejects while a sink is stuck, which tries again when the clock moves', async () => {
    const cause = new Error('no mail');
    const handle = vi.fn().mockRejectedValueOnce(cause);
    const sinks = { mail: sink({ collections: ['notes'], handle }) };
    await using site = await createTestSite({ collections: defineCollections({ notes }, { sinks }) });
    await add(site);

    await expect(site.settled()).rejects.toMatchObject({ cause });
    await expect(site.settled()).rejects.toThrow('the sink mail has failed: no mail');
    expect(handle).toHaveBeenCalledTimes(1);

    await site.clock.advance({ minutes: 1 });
    expect(handle).toHaveBeenCalledTimes(2);
  });

  it('tells once of a dead letter', async () => {
    allowLoggedError('an event has become a dead letter');
    const sinks = { mail: sink({ collections: ['notes'], deadLetterAfter: 1, handle: () => Promise.reject('no') }) };
    await using site = await createTestSite({ collections: defineCollections({ notes }, { sinks }) });
    await add(site);

    await expect(site.settled()).rejects.toThrow('the sink mail has failed: no');
    await site.settled();
  });

  it('waits for a webhook, which goes only where the test says', async () => {
    const paths: unknown[] = [];
    const receiver = createServer((request, response) => void response.end(String(paths.push(request.url))));
    await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void receiver.close().closeAllConnections());
    const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
    const secret = 'A'.repeat(44);
    vi.stubEnv('OTHER_URL', `${url}/other`).stubEnv('SECRET', secret);
    const to = (urlFrom: string) => webhook({ collections: ['notes'], urlFrom, secretFrom: 'SECRET' });
    const hooked = defineCollections({ notes }, { sinks: { crm: to('CRM_URL'), other: to('OTHER_URL') } });
    await using site = await createTestSite({
      collections: hooked,
      environment: { CRM_URL: `${url}/crm`, SECRET: secret },
    });

    await add(site);
    await site.settled();

    expect(paths).toEqual(['/crm']);
  });
});

describe('A site', () => {
  function ownTemporaryFolder(): string {
    const folder = mkdtempSync(join(tmpdir(), 'tideline-sites-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, folder);
    return folder;
  }

  it('shares nothing with another, ignores the environment, and leaves no file', async () => {
    const folder = ownTemporaryFolder();
    vi.stubEnv('REDIS_URL', 'no URL').stubEnv('DATA_DIR', join(folder, 'data')).stubEnv('AWS_REGION', ' ');
    const [one, other] = await Promise.all([createTestSite({ collections }), createTestSite({ collections })]);

    await add(one);
    expect([await idsIn(one, 'notes'), await idsIn(other, 'notes')]).toEqual([['n'], []]);
    expect(existsSync(join(folder, 'data'))).toBe(false);
    await Promise.all([one.close(), one.close(), other.close()]);

    expect(readdirSync(folder)).toEqual([]);
    await expect(add(one)).rejects.toThrow('the test site is not running');
  });

  it('names what is wrong with its options, and leaves no file', async () => {
    const folder = ownTemporaryFolder();
    const failure = (options: object) => expect(createTestSite({ collections, ...options })).rejects;

    await failure({ collections: undefined }).toThrow(/^collections: is missing/);
    await failure({ collections: { notes: 5 } }).toThrow(/notes/);
    await failure({ now: 0 }).toThrow(/^now: must be a time/);
    await failure({ settings: { redisUrl: 'no URL' } }).toThrow(/^settings.redisUrl: is not for a test site/);
    await failure({ settings: { maxUploadBytes: -1 } }).toThrow(/^maxUploadBytes: /);

    expect(readdirSync(folder)).toEqual([]);
  });

  it('logs only a resolver that fails unexpectedly', async () => {
    allowLoggedError('oops');
    const logged = vi.spyOn(console, 'error').mockImplementation(() => {});
    const fault = new Error('oops');
    const failing = defineCollections(
      { notes },
      {
        extend: (builder) => void builder.queryField('oops', (t) => t.int({ resolve: () => Promise.reject(fault) })),
      },
    );
    await using site = await createTestSite({ collections: failing });

    await site.anonymous.execute('{ notes { totalCount } }');
    await site.admin.execute('{ oops }');

    expect(logged.mock.calls).toEqual([['Tideline: a resolver failed unexpectedly', fault]]);
  });

  it('keeps its data and users over a deploy, and goes on after definitions that are wrong', async () => {
    await using site = await createTestSite({ collections });
    const ann = site.user('ann');
    await add(site, 'text: "2000-01-01T00:00:00.000Z"');

    await expect(site.deploy(Object({ notes: 5 }))).rejects.toThrow(/notes/);
    expect(await idsIn(site, 'notes')).toEqual(['n']);
    await site.deploy({ notes: collection('Note', { text: string() }, { access: { read: signedIn } }) });

    expect((await ann.execute('{ notes { totalCount } }')).data).toEqual({ notes: { totalCount: 1 } });
  });
});
