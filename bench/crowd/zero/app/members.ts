/** Zero's clients and the writer, in a process whose time is not counted. */
import { deepStrictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineQueriesWithType, defineQuery, type Query, Zero } from '@rocicorp/zero';
import { SignJWT } from 'jose';
import postgres from 'postgres';
import { z } from 'zod';
import { answerQuestions } from '../../../site/child.ts';
import { type Collection, collections, kinds, rowsOf, statuses, userOf, Writes } from '../../teams.ts';
import type { Setting } from '../zero.ts';
import { cardsOf, collectionName, columnName, schema, secret, zql } from './schema.ts';

const { team, workload, databaseUrl, cacheUrl }: Setting = JSON.parse(process.argv[2] ?? '');
const sql = postgres(databaseUrl, { max: 1 });
const writes = new Writes();
const clientsByUser = new Map<string, Zero<typeof schema>>();

// Only the server applies the rules, so a row too many would show in the check.
const all = (collection: Collection): Query<Collection, typeof schema, object> => zql[collection];
const columnOf = (column: z.infer<typeof columnName>) => cardsOf(column).related('assigned');
const queries = defineQueriesWithType<typeof schema>()({
  column: defineQuery(columnName, ({ args }) => columnOf(args)),
  copy: defineQuery(collectionName, ({ args }) => all(args)),
});
const columns = statuses.map((status) => ({ workspace: team.name, status }));

function expectedColumn(status: string) {
  return sql`select *, (select to_json(u) from users u where _id = i.assignee) as assigned,
      (select coalesce(json_agg(c order by _id), '[]') from comments c where issue = i._id) as comments
    from issues i where workspace = ${team.name} and status = ${status} order by rank limit 50`;
}

function expectedCopy(user: string, collection: Collection) {
  const mine = sql`(select workspace from memberships where "user" = ${user})`;
  const rules = {
    users: sql`_id in (select "user" from memberships where workspace in ${mine})`,
    workspaces: sql`_id in ${mine}`,
    memberships: sql`workspace in ${mine}`,
    issues: sql`workspace in ${mine}`,
    comments: sql`issue in (select _id from issues where workspace in ${mine})`,
  };
  return sql`select * from ${sql(collection)} where ${rules[collection]} order by _id`;
}

/** Zero marks its rows with symbols, which JSON drops. */
const check = (rows: unknown, expected: readonly object[]) =>
  deepStrictEqual(JSON.parse(JSON.stringify(rows)), [...expected]);

answerQuestions({
  async load() {
    await sql.file(join(import.meta.dirname, 'tables.sql'));
    for (const [name, rows] of Object.entries(rowsOf([team])))
      await sql`insert into ${sql(name)} select * from jsonb_populate_recordset(null::${sql(name)}, ${sql.json([...rows()])})`;
    await sql`vacuum analyze`;
  },

  async join() {
    const user = userOf(team, clientsByUser.size);
    const auth = await new SignJWT({ sub: user }).setProtectedHeader({ alg: 'HS256' }).sign(secret);
    const client = new Zero({
      ...{ schema, auth, userID: user, cacheURL: cacheUrl, kvStore: 'mem', logLevel: 'error' },
      // All clients share this process. A late pong must not make them connect again.
      pingTimeoutMs: 600_000,
    });
    clientsByUser.set(user, client);
    // For the server a preload is a live query like any other, and it spares this process the views.
    const loads =
      workload === 'boards'
        ? columns.map((column) => client.preload(queries.column(column)))
        : collections.map((collection) => client.preload(queries.copy(collection)));
    await Promise.all(loads.map(({ complete }) => complete));
  },

  /** Answers once all members have the write, so that Zero cannot merge it with the next. */
  async write(kind) {
    const { collection, document } = writes.next(z.enum(kinds).parse(kind), team);
    const { _id, ...fields } = document;
    if (kind === 'title') await sql`update issues set ${sql(fields)} where _id = ${_id}`;
    else await sql`insert into ${sql(collection)} ${sql({ ...document })}`;
    if (kind === 'membership' && workload === 'boards') return;
    const hasIt = (row: object) => Object.entries(fields).every(([name, value]) => Reflect.get(row, name) === value);
    for (const client of clientsByUser.values())
      while (!(await client.run(all(collection).where('_id', _id))).some(hasIt)) await sleep(10);
  },

  async check() {
    for (const [user, client] of clientsByUser)
      if (workload === 'boards')
        for (const column of columns) check(await client.run(columnOf(column)), await expectedColumn(column.status));
      else for (const name of collections) check(await client.run(all(name)), await expectedCopy(user, name));
  },
});
