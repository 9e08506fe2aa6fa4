/** The servers behind the pages, filled with the same rows. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual, promisify } from 'node:util';
import { SignJWT } from 'jose';
import { freePort } from '../../test/servers/free-port.ts';
import type { Row } from '../app/data.ts';
import type { Tideline } from '../app/tideline.ts';
import type { Programs, Servers } from '../crowd/zero/servers.ts';

type Rows = Readonly<Record<string, () => readonly Row[]>>;

export interface Backend {
  readonly port: number;
  tokenOf(user: string): Promise<string>;
  /** As someone else. */
  set(id: string, field: 'title' | 'status', value: string): Promise<unknown>;
  /** Resolves when the database has this title in all these issues. */
  untilTitled(ids: readonly string[], title: string, signal: AbortSignal): Promise<unknown>;
}

export async function tidelineBackend(server: Tideline, rows: Rows): Promise<Backend> {
  const update = (field: string) =>
    `mutation ($id: ID!, $value: String) { updateIssue(id: $id, set: { ${field}: $value }) { __typename } }`;
  const count = `query ($ids: [ID!], $title: String) {
    issues(where: { _id: { in: $ids }, title: { eq: $title } }) { totalCount } }`;
  await server.load(rows);
  return {
    port: Number(new URL(server.url).port),
    tokenOf: (user) => server.tokenOf(user),
    set: (id, field, value) => server.request('admin', update(field), { id, value }),
    async untilTitled(ids, title, signal) {
      const all = { issues: { totalCount: ids.length } };
      while (!isDeepStrictEqual(await server.request('admin', count, { ids, title }), all))
        await sleep(100, undefined, { signal });
    },
  };
}

const listsApp = { server: 'app/device/server.ts', indexes: ['issues (workspace, _id)'] };

/** A database from an earlier run is complete if it has this index. */
const lastIndex = 'one_membership';

async function fill(sql: (text: string) => Promise<unknown>, rows: Rows, indexes: readonly string[]): Promise<void> {
  for (const [name, make] of Object.entries(rows)) {
    const all = make();
    const columns = Object.keys(all[0] ?? {}).map((column) => `"${column}" text not null`);
    const lines = all.map((row) => `${Object.values(row).join('\t')}\n`);
    await sql(`drop table if exists ${name}; create table ${name} (${columns}, primary key (_id));
      copy ${name} from stdin;\n${lines.join('')}`);
  }
  for (const index of indexes) await sql(`create index on ${index}`);
  await sql(`create unique index ${lastIndex} on memberships (workspace, "user"); vacuum analyze`);
}

export async function zeroBackend(
  servers: Servers,
  { node, postgres }: Programs,
  rows: Rows,
  app = listsApp,
): Promise<Backend> {
  const [databasePort, port] = [await freePort(), await freePort()];
  const databaseUrl = `postgres://postgres@127.0.0.1:${databasePort}/postgres`;
  const sql = (text: string, signal?: AbortSignal) => {
    const run = promisify(execFile)(join(postgres, '../psql'), [databaseUrl, '-qX', '-v', 'ON_ERROR_STOP=1'], {
      signal,
    });
    run.child.stdin?.end(text);
    return run;
  };
  await servers.startPostgres(postgres, databasePort);
  const { stdout } = await sql(`select indexname from pg_indexes where indexname = '${lastIndex}'`);
  if (!stdout.includes(lastIndex)) await fill(sql, rows, app.indexes);
  await servers.startZero(node, port, databaseUrl, app.server);
  const secret = Buffer.from('only for measurements, 32 characters');
  return {
    port,
    tokenOf: (sub) => new SignJWT({ sub }).setProtectedHeader({ alg: 'HS256' }).sign(secret),
    set: (id, field, value) => sql(`update issues set ${field} = '${value}' where _id = '${id}'`),
    untilTitled: (ids, title, signal) =>
      sql(
        `set client_connection_check_interval = 1000;
        do $$ begin while exists (select from issues where _id = any('{${ids}}') and title <> '${title}')
          loop perform pg_sleep(0.1); end loop; end $$`,
        signal,
      ),
  };
}
