/** How `tideline dev` saves a definition that the console proposes. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withCollection } from '../../cli/infer/insertion.ts';
import type { ProposedFields } from '../../cli/infer/survey.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { isFromOwnMachine } from '../../server/http/proposed-collections.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { clientOf, startServer, urlOf } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
beforeAll(async () => {
  folder = await temporaryFolder();
});
afterAll(() => folder[Symbol.asyncDispose]());

const fields: ProposedFields = [
  ['Flight Date', { kind: 'date' }],
  ['to', { kind: 'string' }],
];
const flights = { collection: 'flights', fields, taken: [] };

const isWithin = (part: string, whole: string): boolean =>
  [...whole].reduce((rest, character) => (rest.startsWith(character) ? rest.slice(character.length) : rest), part) ===
  '';

describe('a collection is added to a file', () => {
  const imports = "import { collection, defineCollections, int } from 'tideline';";
  const notes = "notes: collection('Note', { n: int('😀 } )') })";

  it.each([
    ['on one line', `${imports} export default defineCollections({ ${notes} }, { api: { nonNull: true } });`],
    [
      'with comments',
      `\uFEFF${imports}\r\n// defineCollections({\r\nexport default defineCollections({\r\n\t${notes} // },\r\n});`,
    ],
    [
      'behind constants',
      `${imports}\nconst all = { ${notes}, } as const;\nconst it = defineCollections(all);\nexport default it;`,
    ],
    ['that uses the names of helpers', `${imports}\nconst date = 1, string = 2;\nexport default { ${notes} };`],
    [
      'with a namespace',
      "import * as t from 'tideline';\nexport default t.defineCollections({ notes: t.collection('Note', { n: t.int() }) });",
    ],
    [
      'without imports',
      "import type { RowOf } from 'tideline';\nexport default { notes: { type: 'Note', fields: { n: { kind: 'int' } } } };",
    ],
  ])('%s, of which each character stays', async (_, source) => {
    const { text: after, lines } = withCollection(source, 'collections.ts', flights);
    await writeFile(join(folder.path, 'added.ts'), after);

    const { collections } = await loadDefinitions(join(folder.path, 'added.ts'));

    expect(collections).toMatchObject([
      { name: 'notes' },
      { name: 'flights', fields: { 'Flight Date': { kind: 'date' } } },
    ]);
    expect(isWithin(source, after)).toBe(true);
    const unlisted = after.split(/\r?\n/).filter((_, index) => !lines.some(({ number }) => number === index + 1));
    expect(unlisted.filter((line) => !source.includes(line))).toEqual([]);
  });

  it('in its layout, with a type that is free', () => {
    const file = (helpers: string, more: string) =>
      `import {\n  collection,\n${helpers}} from 'tideline';\n\nexport default defineCollections({\n  ${notes},\n${more}});\n`;
    expect(
      withCollection(file('  defineCollections,\n  int,\n', ''), 'collections.ts', { ...flights, taken: ['Flight'] })
        .text,
    ).toBe(
      file(
        '  date,\n  defineCollections,\n  int,\n  string,\n',
        "\n  flights: collection('FlightRow', {\n    flightDate: date({ was: 'Flight Date' }),\n    to: string(),\n  }),\n",
      ),
    );
  });

  it.each([
    [`export default defineCollections({ 'flights': 1 });`, '"flights" has a definition already'],
    ["export { default } from './other.ts';", 'copy the definition into it'],
    ['export default defineCollections({', 'has an error'],
  ])('unless it is %s', (source, problem) => {
    expect(() => withCollection(source, 'collections.ts', flights)).toThrow(problem);
  });
});

const json = { 'content-type': 'application/json' };

/** Unlike fetch, it sends a Host header as it is given. */
async function post(url: string, body: object, headers: Readonly<Record<string, string>>) {
  const response = await new Promise<IncomingMessage>((answered, failed) => {
    request(`${url}/dev/collections`, { method: 'POST', headers }, answered)
      .on('error', failed)
      .end(JSON.stringify(body));
  });
  return `${response.statusCode} ${await text(response)}`;
}

it('has no route under `npm start`, where the sample definitions keep no history', async () => {
  await using server = await startServer();

  expect(await post(server.url, flights, json)).toMatch(/^404 /);
  expect((await server.ask('{ historyStatus { days } }')).data).toEqual({ historyStatus: null });
});

it('has no route under `tideline dev` in production', async () => {
  await using app = await temporaryFolder();
  const env = { PORT: '0', NODE_ENV: 'production' };
  const dev = startChild(process.execPath, [join(root, 'scripts/cli.js'), 'dev'], { cwd: app.path, env });
  await using _ = { [Symbol.asyncDispose]: () => dev.end('SIGTERM') };

  expect(await post(await urlOf(dev), flights, json)).toMatch(/^404 /);
  expect(await readdir(app.path)).toEqual(['data']);
});

it.each([
  ['127.0.0.1', 'localhost:4000', true],
  ['::1', '[::1]:4000', true],
  ['::ffff:127.0.0.1', '127.0.0.1:4000', true],
  ['192.0.2.1', 'localhost:4000', false],
  ['127.0.0.1', 'localhost.example:4000', false],
  ['127.0.0.1', undefined, false],
])('a request from %s for the host %s may save: %s', (address, host, expected) => {
  expect(isFromOwnMachine(address, { host })).toBe(expected);
});

it('takes only data, from the admin on its own page, and changes the file only if it loads afterwards', async () => {
  const cwd = join(folder.path, 'app');
  await mkdir(cwd);
  const source = `import * as t from 'tideline';
const more = { spread: t.collection('Spread1', { n: t.int() }) };
export default t.defineCollections({ ...more, notes: t.collection('Note', { n: t.int() }) });`;
  await writeFile(join(cwd, 'collections.ts'), source);
  const PORT = String(await freePort());
  const env = { PORT, ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret, CORS_ORIGINS: 'https://app.example' };
  const dev = startChild(process.execPath, [join(root, 'scripts/cli.js'), 'dev'], { cwd, env });
  // It passes this signal on to its server.
  await using _ = { [Symbol.asyncDispose]: () => dev.end('SIGTERM') };
  await dev.said('/graphql');
  const [url, admin] = [`http://127.0.0.1:${PORT}`, { ...json, ...bearer(adminSecret) }];

  for (const [body, headers, answer] of [
    [flights, json, /^401 /],
    [flights, { ...json, ...bearer(await tokenOf({ sub: 'ann' })) }, /^401 /],
    [flights, { ...admin, origin: 'https://app.example' }, /^403 /],
    [flights, { ...admin, origin: 'http://127.0.0.1:1', 'sec-fetch-site': 'same-site' }, /^403 /],
    [flights, { ...admin, host: 'app.example', origin: 'http://app.example' }, /^403 .*own machine/],
    [flights, { ...admin, 'x-forwarded-for': '192.0.2.1' }, /^403 .*own machine/],
    [flights, { ...admin, forwarded: 'for=192.0.2.1' }, /^403 .*own machine/],
    [{ ...flights, isPreview: true }, admin, /^200 .*flights: t.collection/],
    [flights, { ...admin, 'content-type': 'text/plain' }, /^403 /],
    [{ collection: 'a', fields: [['x', { kind: 'process.exit' }]] }, admin, /^400 .*no proposal/],
    [{ fields, collection: 'a: process.exit(), b' }, admin, /^400 .*cannot be defined/],
    [{ fields, collection: 'spread' }, admin, /^400 .*has a definition already/],
    [{ fields, collection: 'note' }, admin, /^400 .*would not load, so it stays as it is/],
  ] as const)
    expect(await post(url, body, headers)).toMatch(answer);
  expect(await readFile(join(cwd, 'collections.ts'), 'utf8')).toBe(source);

  const twice = await Promise.all([1, 2].map(() => post(url, flights, { ...admin, origin: url })));

  expect(twice.sort()).toEqual([expect.stringMatching(/^201 /), expect.stringContaining('has a definition already')]);
  const ask = () =>
    clientOf(url)
      .ask('{ flights { totalCount } notes { totalCount } }', {}, admin)
      .catch(() => undefined);
  await expect.poll(ask, { timeout: 100_000 }).toMatchObject({ data: { flights: { totalCount: 0 } } });
  expect((await readdir(cwd)).sort()).toEqual(['collections.ts', 'data']);
});
