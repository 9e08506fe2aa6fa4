/** `npx tideline update` against a real server. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { startCommand } from './start-script.ts';

let server: TestServer;
beforeAll(async () => {
  server = await openServer();
});
afterAll(() => server[Symbol.asyncDispose]());

const start = (...args: readonly string[]) => startCommand('update', ...args, '--url', server.url);

/** Documents `00` to `29`; `done` is true for each third. */
async function fill(collection: string): Promise<void> {
  const documents = Array.from({ length: 30 }, (_, n) => ({ _id: String(n).padStart(2, '0'), done: n % 3 === 0 }));
  await server.run(
    'mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { __typename } }',
    {
      c: collection,
      d: documents,
    },
  );
}

const pageSchema = z.object({ documents: z.object({ nodes: z.array(z.object({ _id: z.string() })) }) });
async function idsIn(collection: string, where: object): Promise<readonly string[]> {
  const query = 'query ($c: String!, $w: Filter) { documents(collection: $c, where: $w) { nodes { _id } } }';
  return pageSchema.parse(await server.run(query, { c: collection, w: where })).documents.nodes.map(({ _id }) => _id);
}

const done = '{"path":"done","eq":true}';

it('sets values by keypath in all matching documents, also if they then match no more', async () => {
  await fill('set');
  const set = '{"done":false,"archive.number":9007199254740993}';
  const { code, stdout } = await start('set', '--where', done, '--set', set, '--batch', '4').ended;
  expect(stdout).toMatch(/^10 documents of set updated \(/);
  expect(code).toBe(0);
  const archived = { path: 'archive.number', eq: { $int64: '9007199254740993' } };
  expect(await idsIn('set', archived)).toEqual(['00', '03', '06', '09', '12', '15', '18', '21', '24', '27']);
  expect(await idsIn('set', { path: 'done', eq: true })).toEqual([]);
});

it('removes the matching documents, or all', async () => {
  await fill('removed');
  expect((await start('removed', '--where', done, '--remove', '--batch', '3').ended).stdout).toMatch(/^10 documents/);
  expect(await idsIn('removed', {})).toHaveLength(20);
  expect((await start('removed', '--all', '--remove').ended).stdout).toMatch(/^20 documents of removed removed/);
  expect(await idsIn('removed', {})).toEqual([]);
});

it('prints the command that continues after a refused batch', async () => {
  await fill('refused');
  const increment = `mutation {
    update(collection: "refused", id: "14", operations: [{ increment: { path: "n" } }]) { __typename }
  }`;
  await server.run(increment);
  const below = ['refused', '--all', '--set', '{"n.a":1}', '--batch', '5'];
  const { code, stdout, stderr } = await start(...below).ended;
  expect(code).toBe(1);
  expect(stdout).toMatch(/^10 documents of refused updated/);
  expect(stderr).toMatch(
    /^TYPE_MISMATCH: .*\nnot finished: continue with\n {2}npx tideline update refused --all --set/,
  );
  const [, cursor = ''] = / --after (\S+)$/m.exec(stderr) ?? [];
  await server.run('mutation { remove(collection: "refused", id: "14") { ids } }');
  expect((await start(...below, '--after', cursor).ended).stdout).toMatch(/^19 documents of refused updated/);
  expect(await idsIn('refused', { path: 'n.a', eq: 1 })).toHaveLength(29);
});

it('needs to be told which documents, and what to do with them', async () => {
  for (const args of [['--set', '{}'], ['--all'], ['--all', '--where', done, '--remove'], ['--all', '--set', '[1]']])
    expect(await start('a', ...args).ended).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(/^error: /),
    });
});

it('writes nothing if a negated keypath is no field and is in no document', async () => {
  const countries = 'mutation ($d: [JSON!]!) { upsertMany(collection: "countries", documents: $d) { __typename } }';
  await server.run(countries, { d: [{ _id: 'a', region: 'Asia', extra: 1 }, { _id: 'b' }] });
  const removeWhere = (where: object) => start('countries', '--where', JSON.stringify(where), '--remove').ended;

  for (const where of [{ not: { path: 'regoin', eq: 'Asia' } }, { or: [{ path: 'regoin', ne: 'Asia' }] }]) {
    const stderr = expect.stringMatching(/^error: "regoin" is no field of countries, .*region/);
    expect(await removeWhere(where)).toEqual({ code: 1, stdout: '', stderr });
  }
  expect(await removeWhere({ not: { path: 'extra', eq: 1 } })).toMatchObject({ code: 0 });
  expect(await idsIn('countries', {})).toEqual(['a']);
});
