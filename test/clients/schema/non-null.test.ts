/** With `api: { nonNull: true }`, a document that lacks a required value fails no read. */
import * as fc from 'fast-check';
import { assertObjectType } from 'graphql';
import { describe, expect, it, vi } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { operator } from '../../access/rights.ts';
import { ann, openSite } from '../../device/device.ts';
import { idsAt } from '../../schema/api.ts';
import collections, { api, collectionsWith, extend } from '../../schema/app/crew.ts';
import { TestReader } from '../../server/subscriptions/test-reader.ts';

it('D12: required fields are non-null, unless a rule, a missing target or a device can leave them empty', () => {
  const schema = buildSchema(checkDefinitions(collections));
  const nonNull = (type: string) =>
    Object.values(assertObjectType(schema.getType(type)).getFields())
      .filter(({ name, type }) => String(type).endsWith('!') && !['id', '_id', 'conflicts', 'document'].includes(name))
      .map(({ name }) => name);

  expect(['Job', 'JobPlace', 'Bill'].map(nonNull)).toEqual([
    ['crewId', 'title', 'state', 'author', '_pending'],
    ['street'],
    ['_pending'],
  ]);
});

it('D12: a list has exactly the documents whose required fields would show a value', async () => {
  const required = { required: true } as const;
  const fields = {
    n: t.int({ ...required, index: true }),
    day: t.date({ ...required, was: 'date' }),
    tags: t.list(t.enumeration('Tag', ['A', 'B']), required),
    size: t.map({ width: t.float(required) }),
    text: t.string(),
  };
  const things = t.collection('Thing', fields, { search: ['text'] });
  await using plain = await openSite(checkDefinitions(t.defineCollections({ things }, { api: { nonNull: false } })));
  await using strict = await openSite(checkDefinitions({ things }));
  const mostly = (fitting: unknown) =>
    fc.oneof(
      { weight: 4, arbitrary: fc.constant(fitting) },
      fc.constantFrom(undefined, null, 1.5, 2 ** 40, 'text', '2026-02-28T00:00:00Z', ['C'], {}, { width: 'wide' }),
    );
  const [day, size] = [mostly('2026-02-28'), mostly({ width: 1 })];
  const stored = await fc.sample(fc.record({ n: mostly(1), date: day, day, tags: mostly(['A']), size }), {
    numRuns: 300,
  });
  const documents = JSON.parse(
    JSON.stringify(stored.map((one, index) => ({ _id: `${index} `, text: 'pump', ...one }))),
  );
  for (const site of [plain, strict]) await site.store('things', documents);

  for (const args of ['first: 300', 'where: { n: { eq: 1 } }', 'orderBy: [{ n: DESC }]', 'search: "pump"']) {
    const query = `{ things(${args}) { totalCount nodes { _id n day tags size { width } } } }`;
    const { nodes } = Object(await plain.api.as(operator).run(query)).things;
    const whole = nodes.filter((one: Readonly<Record<string, unknown>>) =>
      [one.n, one.day, one.tags, Object(one.size).width].every((value) => value !== null),
    );
    expect(whole.length).toBeGreaterThan(50);
    expect(whole.length).toBeLessThan(nodes.length);
    expect(await strict.api.as(operator).run(query)).toEqual({ things: { totalCount: whole.length, nodes: whole } });
  }
});

// The start would refuse these deploys. A replica with the older definitions can leave the same documents behind.
vi.mock(import('../../../server/upgrades/losses/losses.ts'), async (original) => ({
  ...(await original()),
  narrowedCollections: () => [],
}));

describe('a site with old documents', () => {
  /** The jobs b and d are from before `title` was a required text. */
  async function openCrew() {
    const site = await createTestSite({ collections: t.defineCollections(collectionsWith(t.json())) });
    const ann = site.user('ann');
    await site.admin.execute('mutation { createCrew(crew: { _id: "red", members: ["ann", "bob"] }) { __typename } }');
    for (const job of [
      { _id: 'a', title: 'A', after: 'b' },
      { _id: 'b' },
      { _id: 'c', title: 'C' },
      { _id: 'd', title: 4 },
    ])
      await ann.execute('mutation ($job: JobCreateInput!) { createJob(job: $job) { __typename } }', {
        job: { crew: 'red', ...job },
      });
    const phone = await ann.device({ sync: [{ collection: 'crews' }, { collection: 'jobs' }] });
    await site.deploy(t.defineCollections(collectionsWith(), { api, extend }));
    await site.settled();
    return { site, ann, phone, [Symbol.asyncDispose]: () => site.close() };
  }

  it('D12: leaves them out of every typed read, on the server and on a device alike', async () => {
    await using crew = await openCrew();
    const { site, ann, phone } = crew;
    const query = `{
      jobs { totalCount nodes { title after { title } } }
      page: jobs(offset: 1, first: 1) { nodes { title } pageInfo { hasNextPage } }
      job(id: "b") { _id }
      crew(id: "red") { jobs { totalCount nodes { title } } }
      following: jobs(where: { after: { is: {} } }) { totalCount }
      jobsAggregate { groups { count } }
    }`;
    const data = {
      jobs: { totalCount: 2, nodes: ['A', 'C'].map((title) => ({ title, after: null })) },
      page: { nodes: [{ title: 'C' }], pageInfo: { hasNextPage: false } },
      job: null,
      crew: { jobs: { totalCount: 2, nodes: [{ title: 'A' }, { title: 'C' }] } },
      following: { totalCount: 0 },
      jobsAggregate: { groups: [{ count: 2 }] },
    };
    await phone.goOffline();

    for (const asked of [ann, site.admin, phone]) expect(await asked.execute(query)).toMatchObject({ data });
    expect((await ann.execute('{ jobCount allJobs { title } }')).data).toEqual({
      jobCount: 2,
      allJobs: [{ title: 'A' }, { title: 'C' }],
    });
  });

  it('D12: names them to the admin, and shows them once a write has completed them', async () => {
    await using crew = await openCrew();
    const { site, ann, phone } = crew;
    const findings = async () =>
      JSON.stringify(await site.admin.execute('{ replica { inspection { findings { text } } } }'));
    await expect
      .poll(findings)
      .toContain('2 documents of jobs without a required value: complete or remove \\"b\\", \\"d\\"');
    expect(await findings()).toContain(
      'For title, add a default, or take away required. For title, replace the values of another kind',
    );

    const partial = await ann.execute('mutation { updateJob(id: "b", increment: { hours: 1 }) { job { title } } }');
    const all = await ann.execute(
      'mutation { updateJobs(where: {}, all: true, increment: { hours: 1 }) { jobs { title } } }',
    );
    await ann.execute(`mutation {
      updateJobs(where: { title: { exists: false } }, set: { title: "B" }) { jobs { title } }
      removeJob(id: "d") { ids }
    }`);
    await site.settled();

    expect(partial.errors).toMatchObject([{ extensions: { code: 'TYPE_MISMATCH', path: 'title' } }]);
    expect(all.data).toEqual({ updateJobs: { jobs: [{ title: 'A' }, { title: 'C' }] } });
    expect((await phone.execute('{ jobs { nodes { title hours } } }')).data).toEqual({
      jobs: { nodes: ['A', 'B', 'C'].map((title) => ({ title, hours: 1 })) },
    });
    expect(await findings()).not.toContain('required value');
  });

  it('D12: counts the others without reading them', async () => {
    await using crew = await openCrew();
    const body = JSON.stringify({ query: '{ jobs { totalCount } }', extensions: { explain: true } });
    const sent = { method: 'POST', headers: { 'content-type': 'application/json' }, body };

    await expect
      .poll(async () => (await crew.site.admin.fetch('/graphql', sent)).json())
      .toMatchObject({ data: { jobs: { totalCount: 2 } }, extensions: { explain: [{ documentsRead: 2 }] } });
  });
});

it('D12: a remnant leaves live results, and comes back when it is whole', async () => {
  const titled = t.signedIn({ title: { exists: true } });
  const fields = { title: t.string({ required: true }), note: t.string(), next: t.reference('tasks') };
  const tasks = t.collection('Task', fields, { access: { read: titled, remove: titled } });
  await using site = await openSite(checkDefinitions(t.defineCollections({ tasks }, { api })));
  const admin = site.api.as(operator);
  await admin.run(`mutation {
    upsertTasks(documents: [{ _id: "a", title: "A", next: "b" }, { _id: "b", title: "B" }]) { __typename }
  }`);
  await using list = await admin.subscribe('subscription { tasks { totalCount nodes { _id title next { _id } } } }');
  await using edits = await admin.subscribe('subscription { tasks { inserted { node { title } } removed { _id } } }');
  await using one = await admin.subscribe('subscription { task(id: "b") { task { title } } }');
  await using count = await admin.subscribe('subscription { tasksAggregate { groups { count } } }');
  const watched = new TestReader();
  await admin.open('{ tasks { totalCount } }', undefined, watched);
  expect(await watched.next()).toMatchObject({ data: { tasks: { totalCount: 2 } } });
  const events = () => Promise.all([list, edits, one, count].map((subscription) => subscription.next()));
  await events();

  const { token } = site.api.replica;
  await admin.run('mutation { updateTask(id: "b", set: { note: "unseen" }) { __typename } }');
  await site.api.as(ann, { basedOn: token, client: 'offline' }).run('mutation { removeTask(id: "b") { ids } }');

  expect(idsAt(await admin.run('{ documents(collection: "tasks") { nodes { _id } } }'), 'documents.nodes')).toBe('ab');
  await expect
    .poll(() => list.next())
    .toEqual({ tasks: { totalCount: 1, nodes: [{ _id: 'a', title: 'A', next: null }] } });
  await expect.poll(() => edits.next()).toEqual({ tasks: { inserted: [], removed: [{ _id: 'b' }] } });
  await expect.poll(() => one.next()).toEqual({ task: { task: null } });
  await expect.poll(() => count.next()).toEqual({ tasksAggregate: { groups: [{ count: 1 }] } });
  expect(JSON.stringify(await watched.next())).toContain('"path":"/data/tasks/totalCount","value":1');
  await admin.run('mutation { updateTask(id: "b", set: { title: "Back" }) { __typename } }');
  expect(await events()).toMatchObject([
    { tasks: { totalCount: 2, nodes: [{ next: { _id: 'b' } }, { title: 'Back' }] } },
    { tasks: { inserted: [{ node: { title: 'Back' } }] } },
    { task: { task: { title: 'Back' } } },
    { tasksAggregate: { groups: [{ count: 2 }] } },
  ]);
});
