/** Search, offsets and the limit of index entries, for clients without GraphQL and for imports. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { command as importing } from '../../cli/commands/import.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { runCommand } from '../cli/start-script.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';

const definitions = `
  import { collection, defineCollections, list, string } from 'tideline';
  export default defineCollections({
    notes: collection('Note', { title: string(), text: string() }, { search: ['title', 'text'] }),
    posts: collection('Post', { title: string(), tags: list(string()) }, { indexes: [['title', 'tags']] }),
  });`;

let folder: string;
let server: TestServer;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-rest-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  server = await openServer({ COLLECTIONS });
  await server.run(`mutation { upsertNotes(documents: [
    { _id: "a", title: "Harbour", text: "A red boat" }
    { _id: "b", title: "Red boats" }
    { _id: "c", title: "Red car" }
    { _id: "d", title: "Red boat" }
  ]) { __typename } }`);
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

async function post(path: string, body: object) {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${server.url}/api/v1/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return { status: response.status, ...JSON.parse(await response.text()) };
}

async function find(collection: string, request: object = {}) {
  const { documents, next } = await post('store/find', { collection, ...request });
  return { ids: documents.map(({ _id }: { _id: string }) => _id).join(''), next };
}

const refusal = (argument: unknown, message = '') => ({
  status: 400,
  errors: [{ message: expect.stringContaining(message), extensions: { code: 'BAD_USER_INPUT', argument } }],
});

describe('store/find', () => {
  const search = 'red boa';

  it.each([
    [{ search: 'red boat' }, 'dba'],
    [{ search: 'red boat', offset: 1 }, 'ba'],
    [{ search, orderBy: [{ path: '_id' }], offset: 1, first: 1 }, 'b'],
    [{ search, where: { path: 'text', exists: true } }, 'a'],
    [{ offset: 3 }, 'd'],
    [{ offset: 4 }, ''],
  ])('finds for %j the documents "%s"', async (request, ids) => {
    expect(await find('notes', request)).toMatchObject({ ids });
  });

  it('continues a search after a page with an offset', async () => {
    const page = await find('notes', { search: 'red boat', offset: 1, first: 1 });

    expect(page.ids).toBe('b');
    expect(await find('notes', { search: 'red boat', after: page.next })).toEqual({ ids: 'a', next: null });
  });

  it.each([
    [{ collection: 'notes', offset: -1 }, 'offset'],
    [{ collection: 'notes', offset: 1.5 }, 'offset'],
    [{ collection: 'posts', search }, 'search'],
  ])('refuses %j, and names what is wrong', async (request, argument) => {
    expect(await post('store/find', request)).toMatchObject(refusal(argument));
  });
});

describe('a list with more members than its index takes', () => {
  const tags = (length: number) => Array.from({ length }, (_, at) => `t${at}`);
  const [most, tooMany] = [tags(queryLimits.indexEntries), tags(queryLimits.indexEntries + 1)];
  const problem = `tags would have more than ${most.length} members, and its index takes at most ${most.length}`;
  const titled = (title: string) => find('posts', { where: { path: 'title', eq: title } });

  it('refuses all commands of a write, and all rows of a push', async () => {
    const documents = [
      { _id: 'a', title: 'sent', tags: most },
      { _id: 'b', title: 'sent', tags: tooMany },
    ];
    const commands = documents.map((value) => ({ method: 'upsert', collection: 'posts', value }));
    const rows = documents.map((newDocumentState) => ({ newDocumentState }));

    expect(await post('store/write', { commands })).toMatchObject(
      refusal(expect.stringMatching(/^commands\.1/), problem),
    );
    expect(await post('replication/posts/push', { rows })).toMatchObject(
      refusal(expect.stringMatching(/^rows\.1/), problem),
    );
    expect(await titled('sent')).toMatchObject({ ids: '' });
  });

  it('is rejected by an import with its line, and the other lines are written', async () => {
    const path = join(folder, 'posts.ndjson');
    const lines = [most, tooMany, []].map((tags, at) => JSON.stringify({ _id: `${at}`, title: 'imported', tags }));
    await writeFile(path, lines.join('\n'));

    const { code, stderr } = await runCommand(importing, 'posts', path, '--url', server.url);

    expect(code).toBe(1);
    expect(stderr).toMatch(new RegExp(`rejected: line 2, _id 1: BAD_USER_INPUT.*${problem}`));
    expect(await titled('imported')).toMatchObject({ ids: '02' });
  });
});
