/** What an operator finds after merges, and how each kind is settled. Writes that were made earlier make the merges. */
import { beforeEach, describe, expect, it } from 'vitest';
import { telemetryLimits } from '../../common/limits/telemetry.ts';
import { openWorld } from '../world/present.ts';
import { edit, openApp, remove, upsert } from './earlier/site.ts';

beforeEach(openWorld);

type App = Awaited<ReturnType<typeof openApp>>;

const update = (collection: string, id: string, operations: string): string =>
  `update(collection: "${collection}", id: "${id}", operations: [${operations}]) { __typename }`;

const ask = async ({ admin }: App, query: string) => (await admin.post('graphql', { query })).data;

/** What the filter, the count and the metric say of a collection. */
async function found(app: App, collection: string) {
  const { replica } = await ask(app, '{ replica { collections { name conflictCount } } }');
  const metrics = await (await fetch(`${app.url}/metrics`, { headers: app.admin.headers })).text();
  return {
    ids: await app.admin.unsettled(collection),
    count: replica.collections.find(({ name }: { name: string }) => name === collection).conflictCount,
    metric: Number(new RegExp(`^tideline_conflicts{collection="${collection}"} (\\d+)`, 'm').exec(metrics)?.[1] ?? 0),
  };
}

const none = { ids: [], count: 0, metric: 0 };

/** The field `x` of a document without a definition gets a counter, a map with a counter in it, and a text at once. */
async function withThreeTypes(): Promise<App> {
  const app = await openApp();
  const basedOn = await app.admin.write(upsert('things', '_id: "a"'));
  const writes = [
    'increment: { path: "x", by: 5 }',
    'increment: { path: "x.n", by: 2 }',
    'set: { path: "x", value: "text" }',
  ];
  for (const [index, write] of writes.entries())
    await app.admin.write(update('things', 'a', `{ ${write} }`), { basedOn, client: `client ${index}` });
  return app;
}

describe('the documents with conflicts', () => {
  it('do not include one whose only concurrent values are of onWrite fields', async () => {
    const app = await openApp();
    await app.bob.write(edit('set: { text: "newer" }'));
    await app.ann.write(edit('set: { title: "old" }'), app.offline);

    expect((await app.admin.read()).conflicts).toEqual({});
    expect(await found(app, 'tasks')).toEqual(none);
    expect(await app.bob.unsettled('tasks')).toEqual([]);
  });

  it('are found and counted by an index until they are settled', async () => {
    const app = await openApp();
    await app.bob.write(`${edit('set: { title: "newer" }')} ${upsert('tasks', 'team: "red", title: "other"')}`);
    await app.ann.write(edit('set: { title: "old" }'), app.offline);
    const query = '{ documents(collection: "tasks", where: { hasConflicts: true }) { totalCount nodes { _id } } }';

    const { extensions } = await app.admin.post('graphql', { query, extensions: { explain: true } });

    expect(extensions.explain).toMatchObject([{ index: "['conflicts']", documentsRead: 1, suggestedIndex: null }]);
    expect(await found(app, 'tasks')).toEqual({ ids: ['t'], count: 1, metric: 1 });
    expect([await app.bob.unsettled('tasks'), await app.eve.unsettled('tasks')]).toEqual([['t'], []]);
    await app.bob.write(edit('set: { title: "old" }'));
    expect(await found(app, 'tasks')).toEqual(none);
  });

  it('have an index in a collection without a definition, which leaves out the others', async () => {
    const app = await withThreeTypes();
    await app.admin.write(upsert('things', '_id: "b"'));
    const ids = (where: string) => `documents(collection: "things", where: { ${where} }) { nodes { _id } }`;

    expect(await found(app, 'things')).toEqual({ ids: ['a'], count: 1, metric: 1 });
    expect(await ask(app, `{ no: ${ids('hasConflicts: false')} yes: ${ids('not: { hasConflicts: false }')} }`)).toEqual(
      {
        no: { nodes: [{ _id: 'b' }] },
        yes: { nodes: [{ _id: 'a' }] },
      },
    );
    await app.admin.write(remove('things', 'a'));
    expect(await found(app, 'things')).toEqual(none);
  });

  it('have a time series only in the collections that have most', async () => {
    const { admin, url } = await openApp();
    const names = Array.from({ length: telemetryLimits.conflictSeries + 1 }, (_, index) => `c${index}`);
    const places = [...names.map((name) => [name, 'a']), [names.at(-1), 'b']];
    const writeAll = (x: number) =>
      places.map(([name = '', id]) => `${name}${id}: ${upsert(name, `_id: "${id}", x: ${x}`)}`).join(' ');
    const basedOn = await admin.write(writeAll(0));
    for (const x of [1, 2]) await admin.write(writeAll(x), { basedOn, client: `client ${x}` });

    const metrics = await (await fetch(`${url}/metrics`, { headers: admin.headers })).text();

    expect(metrics.match(/^tideline_conflicts{/gm)).toHaveLength(telemetryLimits.conflictSeries);
    expect(metrics).toContain(`tideline_conflicts{collection="${names.at(-1)}"} 2`);
  });

  it('include a remnant, which says so until the admin accepts it', async () => {
    const app = await openApp();
    await app.bob.write(edit('set: { text: "newer" }'));
    await app.ann.write(remove('tasks', 't'), app.offline);
    const kind = '{ document(collection: "tasks", id: "t") { isRemnant creators { replica } } }';

    expect(await ask(app, kind)).toEqual({ document: { isRemnant: true, creators: [] } });
    expect(await found(app, 'tasks')).toEqual({ ids: ['t'], count: 1, metric: 1 });
    await app.admin.write(upsert('tasks', '_id: "t"'));
    expect(await ask(app, kind)).toEqual({ document: { isRemnant: false, creators: [] } });
    expect(await found(app, 'tasks')).toEqual(none);
  });

  it('do not include, for a member, one whose conflict is in a field that is hidden from them', async () => {
    const { admin, ann, bob, offline } = await openApp();
    await bob.write(edit('set: { secret: "newer" }'));
    await admin.write(edit('set: { secret: "old" }'), offline);

    expect([await bob.unsettled('tasks'), await ann.unsettled('tasks')]).toEqual([['t'], []]);
  });

  it("leave a client's keypath below that of their index without a match", async () => {
    const where = '{ path: "\\u0000conflicts.x", eq: true }';

    const data = await ask(await openApp(), `{ documents(collection: "tasks", where: ${where}) { totalCount } }`);

    expect(data).toEqual({ documents: { totalCount: 0 } });
  });

  it.each([
    '{ collections { conflictCount } }',
    '{ document(collection: "tasks", id: "t") { isRemnant } }',
    '{ document(collection: "tasks", id: "t") { creators { value } } }',
  ])('tell a member nothing by %s', async (query) => {
    expect((await (await openApp()).bob.post('graphql', { query })).outcome).toBe('FORBIDDEN');
  });
});

describe('keep', () => {
  it.each([
    ['MAP', 'x.n', { n: 3 }],
    ['COUNTER', 'x', 6],
  ])('settles a conflict for the %s, which goes on counting', async (type, counter, x) => {
    const { admin } = await withThreeTypes();
    expect((await admin.read('things', 'a')).conflicts).toEqual({ x: [{ n: 2 }, 5, 'text'] });

    await admin.write(update('things', 'a', `{ keep: { path: "x", type: ${type} } }`));
    await admin.write(update('things', 'a', `{ increment: { path: "${counter}" } }`));

    expect(await admin.read('things', 'a')).toEqual({ _id: 'a', x, conflicts: {} });
  });

  it('lets a member keep a set against a concurrent null', async () => {
    const { ann, bob, offline } = await openApp();
    await bob.write(edit('add: { labels: ["c"] }'));
    await ann.write(update('tasks', 't', '{ set: { path: "labels", value: null } }'), offline);
    const before = await bob.read();

    await bob.write(update('tasks', 't', '{ keep: { path: "labels", type: MAP } }'));

    expect(Object.keys(before.conflicts)).toEqual(['labels']);
    expect(await bob.read()).toMatchObject({ labels: before.labels });
    expect((await bob.read()).conflicts).toEqual({});
  });

  it.each([
    ['path: "title", type: MAP', 'BAD_USER_INPUT'],
    ['path: "labels", type: COUNTER', 'BAD_USER_INPUT'],
    ['path: "title", type: REGISTER', 'BAD_USER_INPUT'],
    ['path: "votes", type: COUNTER', 'TYPE_MISMATCH'],
  ])('refuses %s', async (keep, code) => {
    const { bob } = await openApp();

    expect((await bob.send(update('tasks', 't', `{ keep: { ${keep} } }`))).outcome).toBe(code);
  });

  it('is a `set` for a rule', async () => {
    const { admin, bob } = await openApp();
    await admin.write(upsert('polls', '_id: "p", options: { a: 1 }'));

    expect((await bob.send(update('polls', 'p', '{ keep: { path: "options", type: MAP } }'))).outcome).toBe(
      'FORBIDDEN',
    );
  });
});
