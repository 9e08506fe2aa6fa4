/** `npm run bench -- cookies` compares a request with Better Auth's cookie and one with a token. Option: `--rounds N`. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { rowOf, Side, timesOf, type Work } from '../pairs.ts';
import { publish } from '../publish.ts';
import { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';

const { values: options } = parseArgs({ options: { rounds: { type: 'string', default: '20' } } });
const common = { user: 'ann', events: 0, requests: 200, variablesOf: (index: number) => ({ id: `t${index % 20}` }) };
const works: readonly Work[] = [
  {
    ...common,
    name: 'a mutation',
    query: 'mutation ($id: ID!) { upsertTask(task: { _id: $id, title: "Plan" }) { task { title } } }',
  },
  { ...common, name: 'one task', query: 'query ($id: ID!) { task(id: $id) { title } }' },
  { ...common, name: 'a page of 20', query: '{ tasks(first: 20) { nodes { id title } } }' },
];

const ofBrowser = [
  'Origin: http://127.0.0.1',
  'Referer: http://127.0.0.1/',
  'User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36',
  'Accept-Language: en-US,en;q=0.9',
  'Sec-Fetch-Site: same-origin',
  'Sec-Fetch-Mode: cors',
  'Sec-Fetch-Dest: empty',
];

async function measure(folder: string): Promise<readonly (readonly string[])[]> {
  using compiled = new Compiled();
  for (const importer of ['server/better-auth', 'bench/cookies']) compiled.linkLibraries(importer);
  const server = new Child(compiled.start('bench/cookies/server', [folder], { BETTER_AUTH_TELEMETRY: '0' }));
  const cookie = await server.ask('cookie');
  await using withCookie = new Side(compiled, server, () => [...ofBrowser, `Cookie: ${cookie}`]);
  await using withToken = new Side(compiled, server, (token) => [...ofBrowser, `Authorization: Bearer ${token}`]);
  const rows: (readonly string[])[] = [];
  for (const work of works) rows.push(rowOf(work, await timesOf(work, withCookie, withToken, Number(options.rounds))));
  return rows;
}

const folder = await mkdtemp(join(tmpdir(), 'tideline-bench-'));
const rows = await measure(folder).finally(() => rm(folder, { recursive: true, force: true }));

publish('What a cookie costs', [
  "One user sends requests with a browser's headers, and with either the cookie of [Better Auth](../../docs/guide/better-auth.md) or a token.",
  `The table has the server's processor time for a request in microseconds, as the median of ${options.rounds} alternating rounds.`,
  '',
  markdownTable([['', 'cookie', 'token', 'ratio'], ...rows]),
]);
