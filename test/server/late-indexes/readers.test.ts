/** Each kind of reader meets indexes that a burst has deferred. It gets the usual answer, and reads about as little. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Bursts } from '../../../replica/sync/bursts.ts';
import { admin, user, watch } from '../../access/closed-site.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { fill, large, settingsIn, size, watchReads } from './tracker.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let server: EmbeddedServer;
const auditLog = () => join(folder.path, 'audit.log');

beforeAll(async () => {
  // The end of the burst that fills the tracker would end a test's deferral, too.
  vi.spyOn(Bursts.prototype, 'add').mockReturnValue();
  folder = await temporaryFolder();
  server = await openServer({ ...(await settingsIn(folder.path)), AUDIT_LOG: auditLog() });
  await fill(server);
}, 60_000);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await folder[Symbol.asyncDispose]();
});

/** Far fewer than one scan reads. */
const few = size / 3;

/** Nothing but a reader's need ends this deferral. */
async function deferred(collections: readonly string[]) {
  const reads = watchReads();
  await server.ask('{ teams(first: 1) { totalCount } }', {}, admin);
  await reads.finishIndexes();
  for (const collection of collections) reads.indexes.defer(collection);
  reads.reset();
  return reads;
}

async function ask(who: string, query: string, extensions?: object): Promise<unknown> {
  const headers = { ...(who === 'admin' ? admin : await user(who)), 'content-type': 'application/json' };
  const body = JSON.stringify({ query, extensions });
  const { data, errors } = await (await fetch(`${server.url}/graphql`, { method: 'POST', headers, body })).json();
  return errors?.[0].extensions.code ?? data;
}

async function firstEvent(who: string, query: string): Promise<unknown> {
  await using events = watch(server, who === 'admin' ? admin : await user(who), query);
  return await events.next();
}

const ids = 'nodes { _id }';
const ofTeam = 'where: { teamId: { eq: "t1" } }';
const byCode = 'where: { code: { eq: "code7" } }';

describe('a query waits for its index', () => {
  it.each([
    ['a page', 'admin', `issues(${byCode}) { ${ids} }`],
    ['a sorted page', 'admin', `issues(orderBy: { rank: DESC }, first: 3) { ${ids} }`],
    ['a page in another order', 'admin', `issues(${ofTeam}, orderBy: { points: DESC }, first: 3) { ${ids} }`],
    ['a count', 'admin', 'issues(where: { rank: { gt: 5 } }, first: 0) { totalCount }'],
    ['a union', 'admin', `issues(where: { or: [{ rank: { eq: 5 } }, { code: { eq: "code9" } }] }) { ${ids} }`],
    ['an aggregate', 'admin', `issuesAggregate(${ofTeam}) { groups { count } }`],
    ['a search', 'admin', `issues(search: "word77x") { ${ids} }`],
    ['a reverse relation', 'admin', `issue(id: "i3") { comments { ${ids} } }`],
    ['a filter on a relation', 'admin', `comments(where: { issue: { is: { code: { eq: "code7" } } } }) { ${ids} }`],
    ['a custom resolver', 'admin', 'withCode(code: "code7")'],
    ['the rule of one document', 'u1', 'issue(id: "i1") { title }'],
    ['the rule of a named team', 'u1', `issues(${ofTeam}, orderBy: { rank: ASC }) { totalCount ${ids} }`],
    ['the rule of a list', 'u1', `issues { totalCount ${ids} }`],
    ['a rule behind two references', 'u1', `comments { totalCount ${ids} }`],
    ['the changes of a copy', 'u1', 'changes(collection: "issues") { documents { _id } }'],
  ])('%s', async (_, who, field) => {
    using reads = await deferred(large);
    const answer = await ask(who, `{ ${field} }`);
    expect(reads.records).toBeLessThan(few);
    expect(reads.awaited).not.toEqual([]);
    expect(answer).toBeTypeOf('object');
    expect(answer).toEqual(await ask(who, `{ ${field} }`));
  });

  it('but not if it reads little without', async () => {
    using reads = await deferred(large);
    const fields = [
      'issue(id: "i3") { title }',
      `issues(first: 3) { totalCount ${ids} }`,
      `issues(where: { rank: { gte: 0 } }, first: 3) { ${ids} }`,
      `issues(where: { _id: { in: ["i1", "i2"] }, code: { eq: "code1" } }) { ${ids} }`,
    ];
    for (const field of fields) expect(await ask('admin', `{ ${field} }`)).toBeTypeOf('object');
    expect(reads.records).toBeLessThan(few);
    expect(reads.awaited).toEqual([]);
  });

  it('nor if no index would serve it', async () => {
    using reads = await deferred(large);
    const answer = await ask('admin', '{ issues(where: { points: { eq: 4 } }, first: 0) { totalCount } }');
    expect([answer, reads.awaited]).toEqual([{ issues: { totalCount: 1 } }, []]);
    expect(reads.records).toBeGreaterThanOrEqual(size);
  });
});

describe('a subscription waits for its indexes', () => {
  const scope = (more: string) => `subscription { sync(scopes: [{ key: "a", collection: ${more} }]) { changes } }`;
  it.each([
    ['a live query', 'admin', `subscription { issues(${byCode}) { ${ids} } }`],
    ['a live window', 'admin', `subscription { issues(orderBy: { rank: DESC }, first: 3) { ${ids} } }`],
    ['a live count', 'admin', 'subscription { issues(where: { rank: { gt: 5 } }, first: 0) { totalCount } }'],
    ['a live aggregate', 'admin', `subscription { issuesAggregate(${ofTeam}) { groups { count } } }`],
    ['a board', 'u1', `subscription { issues(${ofTeam}, first: 3) { nodes { comments { totalCount } } } }`],
    ['a live query under a rule', 'u2', `subscription { comments { ${ids} } }`],
    ['a live document', 'u3', 'subscription { issue(id: "i3") { issue { title } } }'],
    ['a watched query', 'u4', '{ issue(id: "i4") { title comments { totalCount } } }'],
    ['a watched document', 'u7', '{ issue(id: "i7") { title } }'],
    ['a sync scope', 'u5', scope('"comments"')],
    ['a sync scope with a filter', 'admin', scope(`"issues", ${byCode}`)],
    ['a sync window', 'u6', scope('"issues", orderBy: { rank: "DESC" }, first: 2')],
  ])('%s', async (_, who, query) => {
    using reads = await deferred(large);
    const event = await firstEvent(who, query);
    expect(reads.records).toBeLessThan(few);
    expect(reads.awaited).not.toEqual([]);
    expect(event).toBeTypeOf('object');
    expect(event).toEqual(await firstEvent(who, query));
  });
});

it('the upkeep of an open subscription cannot wait, but it ends the deferral', async () => {
  await using events = watch(server, admin, `subscription { issues(orderBy: { rank: DESC }, first: 1) { ${ids} } }`);
  await events.next();
  using reads = await deferred(['issues']);
  const highest = Array.from({ length: 100 }, (_, place) => `"i${size - 1 - place}"`);

  await ask(
    'admin',
    `mutation { updateIssues(where: { _id: { in: [${highest}] } }, set: { rank: 0 }) { __typename } }`,
  );

  expect(await events.next()).toEqual({ issues: { nodes: [{ _id: `i${size - 101}` }] } });
  expect(reads.awaited).toEqual(['issues']);
  await eventually('the indexes are whole', () => !reads.indexes.isBuilding());
});

describe('a write waits for the indexes of its checks', () => {
  const create = (id: string, team: string) =>
    `mutation { upsertIssue(issue: { _id: "${id}", team: "${team}" }) { issue { _id } } }`;

  it('a new document, which hidden ones may name: also once its operation has a plan', async () => {
    for (let round = 0; round < 5; round += 1) {
      using reads = await deferred(['comments']);
      expect(await ask('u10', 'mutation { upsertIssue(issue: { team: "t10" }) { issue { _id } } }')).toHaveProperty(
        'upsertIssue.issue._id',
      );
      expect(reads.records).toBeLessThan(few);
      expect(reads.awaited).toEqual(['comments']);
    }
    expect(await ask('u10', '{ issues { totalCount } }')).toEqual({ issues: { totalCount: 10 } });
  });

  it('a refusal by the rules', async () => {
    using reads = await deferred(large);
    expect(await ask('u11', create('foreign', 't12'))).toBe('FORBIDDEN');
    expect(reads.records).toBeLessThan(few);
  });

  it('with an idempotency key', async () => {
    using reads = await deferred(large);
    const answer = await ask('u13', create('once', 't13'), { idempotencyKey: 'a-key-of-sixteen-characters' });
    expect(answer).toEqual({ upsertIssue: { issue: { _id: 'once' } } });
    expect(reads.records).toBeLessThan(few);
  });

  it('a dry run', async () => {
    using reads = await deferred(large);
    const answer = await ask('admin', 'mutation { removeIssue(id: "i16") { __typename } }', { dryRun: true });
    expect(answer).toBeTypeOf('object');
    expect(reads.records).toBeLessThan(few);
    expect(await ask('admin', '{ comment(id: "c16") { _id } }')).toEqual({ comment: { _id: 'c16' } });
  });

  it('a removal with its dependents', async () => {
    using reads = await deferred(large);
    expect(await ask('u14', 'mutation { removeIssue(id: "i14") { __typename } }')).toBeTypeOf('object');
    expect(reads.records).toBeLessThan(few);
    expect(await ask('admin', '{ comment(id: "c14") { _id } }')).toEqual({ comment: null });
  });

  it('a write by a filter', async () => {
    using reads = await deferred(large);
    const update = 'mutation { updateIssues(where: { code: { eq: "code15" } }, set: { title: "new" }) { __typename } }';
    expect(await ask('admin', update)).toBeTypeOf('object');
    expect(reads.records).toBeLessThan(few);
    expect(await ask('admin', '{ issue(id: "i15") { title } }')).toEqual({ issue: { title: 'new' } });
  });

  it('a custom resolver that catches errors commits nothing of its abandoned run', async () => {
    using reads = await deferred(large);
    expect(await ask('admin', 'mutation { noteCount(where: { code: { eq: "code7" } }) { name } }')).toEqual({
      noteCount: { name: '1' },
    });
    expect(reads.records).toBeLessThan(few);
    expect(await ask('admin', '{ team(id: "t0") { name } }')).toEqual({ team: { name: '1' } });
  });
});

it('the audit log names no document that only the abandoned run has created', async () => {
  using reads = await deferred(['issues']);

  const mutation = `mutation { upsertTeam(team: { name: "new" }) { __typename } noteCount(${byCode}) { name } }`;
  expect(await ask('admin', mutation)).toMatchObject({ noteCount: { name: '1' } });

  expect(reads.awaited).toEqual(['issues']);
  const lines = (await readFile(auditLog(), 'utf8')).trim().split('\n');
  const [created, ...others] = JSON.parse(lines.at(-1) ?? '').documents.teams;
  expect(others).toEqual(['t0']);
  expect(await ask('admin', `{ team(id: "${created}") { name } }`)).toEqual({ team: { name: 'new' } });
});
