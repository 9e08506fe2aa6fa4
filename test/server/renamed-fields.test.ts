/** A renamed field outside of the typed API, for signed-in users, over documents from before the definition. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { startCommand } from '../cli/start-script.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

const source = `import * as t from 'tideline';
export default t.defineCollections({
  jobs: t.collection('Job', {
    owner: t.id(),
    comment: t.string({ was: ['notes', 'remarks'], maxLength: 9, read: t.signedIn({ owner: { eq: t.claim('sub') } }) }),
    minutes: t.counter({ was: 'time' }),
    labels: t.setOf(t.string(), { was: 'tags' }),
    site: t.map({ city: t.string({ was: 'town' }), code: t.int({ was: 'pin', read: t.role('boss') }) }, { was: 'place' }),
    approved: t.boolean({ was: 'ok', write: t.role('boss') }),
  }, {
    strict: true,
    access: {
      read: t.signedIn,
      create: t.signedIn,
      update: t.signedIn(true, { only: { set: ['comment', 'labels', 'site', 'approved'], increment: ['minutes'] } }),
    },
  }),
}, { api: { generic: true } });`;

const stray = { owner: 'ann', remarks: 'secret', minutes: 5, labels: ['a'], site: { city: 'Bern', code: 7 } };
const [ann, bob] = [await tokenOf({ sub: 'ann' }), await tokenOf({ sub: 'bob' })];

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let server: TestServer;
beforeAll(async () => {
  folder = await temporaryFolder();
  const [DATA_DIR, COLLECTIONS] = [join(folder.path, 'data'), join(folder.path, 'collections.ts')];
  {
    await using former = await openServer({ DATA_DIR });
    const d = [
      { _id: 'stray', ...stray, approved: true },
      { _id: 'moved', ...stray },
      { _id: 'both', owner: 'ann', notes: 'first', remarks: 'second' },
      { _id: 'tidied', notes: 'first', remarks: 'second' },
      { _id: 'plain', time: 4 },
    ];
    await former.run('mutation ($d: [JSON!]!) { upsertMany(collection: "jobs", documents: $d) { __typename } }', { d });
  }
  await writeFile(COLLECTIONS, source);
  server = await openServer({ DATA_DIR, COLLECTIONS, ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret });
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await folder[Symbol.asyncDispose]();
});
afterEach(() => vi.unstubAllEnvs());

async function post(path: string, body: object, token = ann) {
  const headers = { 'content-type': 'application/json', ...bearer(token) };
  const answer = await fetch(`${server.url}/api/v1/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return Object(await answer.json());
}

/** These return the refusal, if there is one. */
const refusalOf = (answer: object) => ('ids' in answer || 'conflicts' in answer ? undefined : JSON.stringify(answer));
const write = async (method: string, id: string, value: object, token?: string) =>
  refusalOf(await post('store/write', { commands: [{ method, collection: 'jobs', id, value }] }, token));
const push = async (_id: string, before: object, after: object) => {
  const rows = [{ assumedMasterState: { _id, ...before }, newDocumentState: { _id, ...after } }];
  return refusalOf(await post('replication/jobs/push', { rows }));
};

async function stored(id: string, token = adminSecret): Promise<object> {
  const { documents } = await post('store/find', { collection: 'jobs', where: { path: '_id', eq: id } }, token);
  const [{ _id, ...fields }] = documents;
  return fields;
}

async function run(query: string, token = ann): Promise<unknown> {
  const { data, errors } = await server.ask(query, {}, bearer(token));
  expect(errors).toEqual([]);
  return data;
}

describe.each(['notes', 'remarks', 'comment'])('a field that is written as %s', (name) => {
  it('has one value, one rule and one check', async () => {
    expect(await write('upsert', name, { owner: 'ann', [name]: name })).toBeUndefined();

    expect(await stored(name)).toEqual({ owner: 'ann', notes: name });
    expect(await stored(name, bob)).toEqual({ owner: 'ann' });
    expect(await run(`{ job(id: "${name}") { notes remarks comment document { at(path: "${name}") } } }`)).toEqual({
      job: { notes: name, remarks: name, comment: name, document: { at: name } },
    });
    expect(await write('update', name, [{ method: 'set', path: name, value: 'x' }], bob)).toContain('FORBIDDEN');
    expect(await write('upsert', name, { [name]: 'far too long' })).toContain('at most 9 characters');
  });

  it('is found by that name, by those who may read it', async () => {
    const query = { collection: 'jobs', where: { path: name, eq: name }, orderBy: [{ path: name }] };

    expect(await post('store/find', query)).toMatchObject({ documents: [{ _id: name }] });
    expect(await post('store/find', query, bob)).toMatchObject({ documents: [] });
  });
});

it('a push merges counters, sets and maps by their new names, beside the old names that the row has', async () => {
  const row = { owner: 'ann', notes: 'old', time: 1, tags: { ':a': true }, place: { town: 'Bern' } };
  await write('upsert', 'pushed', row);
  await write('update', 'pushed', [
    { method: 'increment', path: 'minutes', value: 10 },
    { method: 'add', path: 'labels', value: ['b'] },
  ]);

  const edited = { ...row, comment: 'new', minutes: 3, labels: ['a', 'c'], site: { city: 'Chur' } };
  expect(await push('pushed', row, edited)).toBeUndefined();

  const tags = { ':a': true, ':b': true, ':c': true };
  expect(await stored('pushed')).toEqual({ owner: 'ann', notes: 'new', time: 13, tags, place: { town: 'Chur' } });
});

it('a write that gives two names different new values is refused', async () => {
  const both = { notes: 'a', comment: 'b' };

  expect(await write('upsert', 'new', both)).toContain('comment is the same field as notes');
  expect(await push('both', {}, both)).toContain('"argument":"rows.0"');
});

it('a user who may only increment converts a stored number', async () => {
  expect(await push('plain', { time: 4 }, { minutes: 9 })).toBeUndefined();
  expect(await stored('plain')).toEqual({ time: 9 });
});

it('the commands take any name', async () => {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  const file = join(folder.path, 'jobs.csv');
  await writeFile(file, '_id,Remarks,site.city\nimported,filed,Bern\n');
  const change = ['--where', '{"path":"comment","eq":"filed"}', '--set', '{"remarks":"done","site.code":1}'];

  expect(await startCommand('import', 'jobs', file, '--url', server.url).ended).toMatchObject({ code: 0 });
  expect(await startCommand('update', 'jobs', ...change, '--url', server.url).ended).toMatchObject({ code: 0 });

  expect(await stored('imported')).toEqual({ notes: 'done', place: { town: 'Bern', pin: 1 } });
});

describe('a value that is stored under a later name', () => {
  const read = '{ job(id: "stray") { comment minutes labels site { city code } approved } }';
  const job = { comment: 'secret', minutes: 5, labels: ['a'], site: { city: 'Bern', code: 7 }, approved: null };

  it('is the value of the field, unless the field has a rule for writing', async () => {
    expect(await run(read, adminSecret)).toEqual({ job });
  });

  it('is hidden by the rule of the field', async () => {
    expect(await stored('stray', bob)).toEqual({
      ...stray,
      remarks: undefined,
      site: { city: 'Bern' },
      approved: true,
    });
    expect(await run(read, bob)).toEqual({ job: { ...job, comment: null, site: { city: 'Bern', code: null } } });
  });

  it('is counted by tideline check', async () => {
    vi.stubEnv('ADMIN_SECRET', adminSecret);
    vi.stubEnv('COLLECTIONS', join(folder.path, 'collections.ts'));

    const { stdout } = await startCommand('check', '--url', server.url).ended;

    expect(stdout).toMatch(/jobs\.remarks: documents that store a value under this name .*: 4\./);
  });

  it('moves with the next change of the field, which keeps the parts that it does not write', async () => {
    const refusal = await write('update', 'moved', [
      { method: 'set', path: 'notes', value: 'new' },
      { method: 'increment', path: 'minutes', value: 1 },
      { method: 'add', path: 'labels', value: ['b'] },
      { method: 'set', path: 'site.city', value: 'Chur' },
    ]);

    expect(refusal).toBeUndefined();
    const [tags, place] = [
      { ':a': true, ':b': true },
      { town: 'Chur', pin: 7 },
    ];
    expect(await stored('moved')).toEqual({ owner: 'ann', notes: 'new', time: 6, tags, place });
  });

  it('goes alone if a removal names it', async () => {
    await write('update', 'tidied', [{ method: 'remove', path: 'remarks' }], adminSecret);
    expect(await stored('tidied')).toEqual({ notes: 'first' });
  });

  it('stays beside another value until the field is changed or removed', async () => {
    expect(await write('upsert', 'both', await stored('both'))).toBeUndefined();
    expect(await stored('both')).toEqual({ owner: 'ann', notes: 'first', remarks: 'second' });

    await write('update', 'both', [{ method: 'remove', path: 'comment' }], adminSecret);
    expect(await stored('both')).toEqual({ owner: 'ann' });
  });
});
