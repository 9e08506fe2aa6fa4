/** The table and the sink of docs/guide/postgresql.md, as they stand there, on a real PostgreSQL. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { type Postgres, startPostgres } from '../servers/postgres.ts';
import { openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf } from './pages.ts';

const page = 'docs/guide/postgresql.md';
const definitions = blockOf(page, 'typescript').text;
const admin = bearer(adminSecret);
let postgres: Postgres;
/** Beside the package `pg`. */
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(root, 'test/clients/postgresql/.guide-'));
  postgres = await startPostgres();
  await postgres.sql(blockOf(page, 'sql').text);
}, 60_000);
beforeEach(async () => {
  vi.stubEnv('POSTGRES_URL', postgres.url);
  await postgres.sql('delete from issues');
});
afterAll(async () => {
  await rm(folder, { recursive: true });
  await postgres[Symbol.asyncDispose]();
});

async function openSite(name = 'collections', text = definitions) {
  const COLLECTIONS = join(folder, `${name}.ts`);
  await writeFile(COLLECTIONS, text);
  const server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
  const request = async (method: string, path: string) => {
    const response = await fetch(`${server.url}${path}`, { method, headers: admin });
    const answer = await response.text();
    expect(response.ok, answer).toBe(true);
    return answer;
  };
  async function write(query: string, variables = {}): Promise<void> {
    expect((await server.ask(query, variables, admin)).errors).toEqual([]);
  }
  return {
    ...server,
    write,
    upsert: (...issues: readonly object[]) =>
      write('mutation ($issues: [IssueInput!]!) { upsertIssues(documents: $issues) { __typename } }', { issues }),
    remove: (id: string) => write('mutation ($id: ID!) { removeIssue(id: $id) { __typename } }', { id }),
    post: (path: string) => request('POST', path),
    says: (text: string) => eventually(text, async () => (await request('GET', '/sinks')).includes(text)),
  };
}

const shows = (rows: string, query = 'select _id, title from issues order by _id') =>
  expect.poll(() => postgres.sql(query), { timeout: 20_000 }).toBe(rows);

it('The definitions pass the type checker', { timeout: 120_000 }, async () => {
  await writeFile(join(folder, 'checked.ts'), definitions);
  const configuration = { extends: join(root, 'tsconfig.json'), include: ['checked.ts'], exclude: [] };
  await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(configuration));
  expect(await compilerErrors(folder)).toBe('');
});

it('The table follows creations, updates, removals and erasures', async () => {
  await using site = await openSite();
  await site.upsert({ _id: 'a', title: "Ada's", points: 3, dueAt: '2026-03-01T10:00:00Z' }, { _id: 'b' }, { _id: 'c' });
  await shows("a|Ada's|3|2026-03-01 10:00:00+00\nb|||\nc|||", 'select * from issues order by _id');

  await site.upsert({ _id: 'a', title: 'Roof' });
  await site.remove('b');
  await site.write('mutation { erase(collection: "issues", id: "c") { state } }');
  await shows('a|Roof');
});

it('An int64 arrives with all its digits', async () => {
  await postgres.sql('alter table issues add column bytes bigint');
  const withBytes = definitions.replace(' int,', ' int, int64,').replace('points: int()', 'bytes: int64()');
  await using site = await openSite('int64', withBytes);

  await site.upsert({ _id: 'a', bytes: '9007199254740993' });

  await shows('a|9007199254740993', 'select _id, bytes from issues');
  await postgres.sql('alter table issues drop column bytes');
});

it('Repeated events bring back neither an old value nor a removed row', async () => {
  await using site = await openSite();
  await site.upsert({ _id: 'a', title: 'old' }, { _id: 'b', title: 'removed' });
  await site.upsert({ _id: 'a', title: 'new' });
  await site.remove('b');
  await shows('a|new');
  await site.says('"waiting":0');

  // Only a repetition mends this row, and no repetition may write other values on its way.
  await postgres.sql(
    `update issues set title = 'lost'; alter table issues add constraint stale check (title not in ('old', 'removed'))`,
  );
  await site.post('/sinks/postgres/replay');
  await shows('a|new');
  await postgres.sql('alter table issues drop constraint stale');
});

it('Writes go on while PostgreSQL is down, and the sink catches up', async () => {
  await using site = await openSite();
  await site.upsert({ _id: 'a', title: 'Roof' });
  await shows('a|Roof');

  await postgres.stop();
  await site.upsert({ _id: 'b', title: 'Door' });
  await site.remove('a');
  await site.says('ECONNREFUSED').finally(postgres.start);
  await shows('b|Door');
});

it('An attempt that has waited for the lock writes the newest values', async () => {
  await using site = await openSite();
  const locks = (isGranted: boolean) =>
    shows(
      '1',
      `select count(*) from pg_locks where mode = 'ExclusiveLock' and locktype = 'relation' and granted = ${isGranted}`,
    );
  await postgres.sql(`alter table issues add constraint stale check (title <> 'old')`);
  const holder = postgres.sql('begin; lock table issues in exclusive mode; select pg_sleep(60)').catch(() => {});
  await locks(true);
  await site.upsert({ _id: 'a', title: 'old' });
  await locks(false);
  await site.upsert({ _id: 'a', title: 'new' });

  await postgres.sql(`select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'`);
  await holder;
  await shows('a|new');
  // A stale attempt would have failed, and its successor would have succeeded.
  expect(postgres.log).not.toContain('violates');
  await postgres.sql('alter table issues drop constraint stale');
});

it('The character NUL does not block the sink', async () => {
  await using site = await openSite();
  await site.upsert({ _id: 'a', title: 'Ro\0of' }, { _id: 'a\0', title: 'Door' });
  await shows('a|Roof');
  await postgres.sql('delete from issues');
  await site.post('/schedules/refill/run');
  await shows('a|Roof');
}, 60_000);

it('The schedule copies all pages of the collection, and drops other rows', async () => {
  await using site = await openSite();
  await site.upsert(...Array.from({ length: 6_000 }, (_, points) => ({ _id: `i${points}`, points })));
  await shows('6000', 'select count(*) from issues');
  await postgres.sql(`delete from issues where points > 10; insert into issues values ('stray')`);

  await site.post('/schedules/refill/run');
  await shows('6000|6000', 'select count(*), count(points) from issues');
}, 60_000);

it('After a gap, the sink copies what the dropped events had', async () => {
  allowLoggedError('a sink was too far behind');
  await using site = await openSite('forgetful', definitions.replace('timeoutSeconds:', 'keepMebibytes: 0.002, $&'));
  await site.upsert({ _id: 'removed' });
  await shows('removed|');
  await site.post('/sinks/postgres/pause');
  await site.says('paused');
  await site.remove('removed');
  for (let points = 0; points < 50; points++) await site.upsert({ _id: `i${points}`, points });

  await site.post('/sinks/postgres/resume');
  await shows('50|50', 'select count(*), count(points) from issues');
  // The rows are in PostgreSQL before the handler has returned, and so before the server counts the gap.
  const metrics = async () => (await fetch(`${site.url}/metrics`, { headers: admin })).text();
  await expect.poll(metrics).toMatch(/sink_missed_total\S+ [1-9]/);
});
