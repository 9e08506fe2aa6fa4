/**
 * The features of a server at linked sites, for members under a rule through references. Two sites have two replicas.
 */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { lowered } from '../../simulation/sites/limits.ts';
import type { Shop } from '../../world/hub.ts';
import { pass, settled, shareWorld } from '../../world/present.ts';
import { remove } from '../earlier/site.ts';
import { edit, openHeadOffice, task, team, withPeople } from './shops.ts';

let hub: Awaited<ReturnType<typeof openHeadOffice>>;
let east: Awaited<ReturnType<typeof withPeople<Shop>>>;
let west: typeof east;

shareWorld();
beforeAll(async () => {
  const twice = { replicas: 2 };
  hub = await openHeadOffice(twice);
  await hub.admin.write(team('red', 'east'));
  east = await withPeople(await hub.openSpoke('east', twice));
  west = await withPeople(await hub.openSpoke('west', { at: 1 }));
});
afterEach(() => east.line.heal());

/** Resolves once every replica of the hub and of the east has all writes. */
async function reconnect(): Promise<void> {
  east.line.heal();
  await settled();
}

const idsIn = (nodes: readonly { _id: string }[]) => nodes.map(({ _id }) => _id);

describe('reading', () => {
  it('S19: a member reads their writes at each other site, by filter, index and search', async () => {
    const query = `{ byIndex: tasks(where: { title: { eq: "grind beans" } }) { nodes { _id } }
      bySearch: tasks(search: "bean") { nodes { _id } } notes(where: { store: { eq: "roam" } }) { totalCount } }`;
    const found = { nodes: [{ _id: 'beans' }] };

    const ofEast = await east.bob.write(task('beans', 'title: "grind beans"'));
    expect(await hub.ann.query(query, ofEast)).toMatchObject({ byIndex: found, bySearch: found });
    const ofHub = await hub.bob.write(task('roast', 'title: "roast beans"'));
    expect((await east.ann.query(query, ofHub)).bySearch.nodes).toHaveLength(2);
    const ofWest = await west.bob.write('upsertNote(note: { store: "roam" }) { __typename }');

    expect(await east.ann.query(query, ofWest)).toMatchObject({ byIndex: found, notes: { totalCount: 1 } });
    for (const outsider of [east.eve, west.ann])
      expect((await outsider.query(query, ofHub)).bySearch.nodes).toEqual([]);
  });

  it('documents enter and leave a live query, which resumes at its site and begins anew at another', async () => {
    const live = (after?: string) =>
      `tasks(where: { title: { eq: "live" } }, after: ${JSON.stringify(after ?? null)}) { token initial nodes { _id } removed { _id reason } }`;
    const next = await east.ann.subscribe(live());
    await next();

    await hub.bob.write(`${task('moves', 'title: "live"')} ${task('goes', 'title: "live"')}`);
    const { nodes, token } = await next();
    await hub.bob.write(`${edit('moves', 'set: { store: "west" }')} ${remove('tasks', 'goes')}`);

    const removed = [
      { _id: 'goes', reason: 'REMOVED' },
      { _id: 'moves', reason: 'EVICTED' },
    ];
    expect(idsIn(nodes)).toEqual(['goes', 'moves']);
    expect((await next()).removed).toEqual(expect.arrayContaining(removed));
    await reconnect();
    const resumed = await (await east.ann.subscribe(live(token)))();
    expect(resumed).toMatchObject({ initial: false, removed: expect.arrayContaining(removed) });
    expect(await (await hub.ann.subscribe(live(token)))()).toMatchObject({ initial: true, nodes: [{ _id: 'moves' }] });
  });

  it('a seat that the hub takes away hides tasks at the spoke, live and in `changes`', async () => {
    const changes = async (at: typeof east.ann, after?: string) => {
      const fields = 'initial token documents { _id } removed { _id }';
      return (await at.query(`{ changes(collection: "tasks", after: ${JSON.stringify(after ?? null)}) { ${fields} } }`))
        .changes;
    };
    await hub.admin.write(
      `${team('blue', 'east')} ${task('seated', 'title: "seated"', 'east', 'blue')} ${task('leaves')}`,
    );
    await reconnect();
    const next = await east.ann.subscribe('tasks(where: { title: { eq: "seated" } }) { removed { _id reason } }');
    await next();
    const { token } = await changes(east.ann);

    await hub.admin.write(
      `${remove('seats', 'blue-ann')} ${edit('leaves', 'set: { store: "west" }')} ${task('comes')}`,
    );

    expect(await next()).toEqual({ removed: [{ _id: 'seated', reason: 'ACCESS_LOST' }] });
    const { initial, documents, removed } = await changes(east.ann, token);
    expect([initial, idsIn(documents), idsIn(removed).sort()]).toEqual([false, ['comes'], ['leaves', 'seated']]);
    expect(await changes(hub.ann, token)).toMatchObject({ initial: true });
  });

  it('a large refresh is one live event, and a query sees all of it or nothing', async () => {
    using _ = lowered({ refreshDocuments: 3 });
    const ids = Array.from({ length: 20 }, (_, index) => `large${index}`);
    await hub.bob.write(ids.map((id) => task(id)).join(' '));
    const selection = 'tasks(where: { title: { eq: "large" } }) { totalCount }';
    const next = await east.ann.subscribe(selection);
    await next();
    east.line.cut();
    await hub.bob.write(ids.map((id) => task(id, 'title: "large"')).join(' '));

    east.line.heal();
    const counts = new Set([0]);
    while (!counts.has(20)) counts.add((await east.ann.query(`{ ${selection} }`)).tasks.totalCount);

    expect([[...counts], await next()]).toEqual([[0, 20], { totalCount: 20 }]);
  });

  it('`transactions` and sinks get what a refresh changed, once, and nothing that rules hide', async () => {
    const stream = (after: string) =>
      `transactions(collections: ["tasks"], after: "${after}") { changes { _id kind paths } }`;
    await reconnect();
    const before = await east.ann.write('__typename');
    const live = await east.ann.subscribe(stream(before));

    await east.bob.write(task('told', 'title: "first", text: "first"'));
    await reconnect();
    for (const changes of [
      'set: { text: "second", secret: "s" }',
      'increment: { votes: 1 }, add: { labels: ["a"] }',
      'set: { store: "west" }',
    ]) {
      await hub.admin.write(edit('told', changes));
      await reconnect();
    }

    const created = 'createdBy,number,store,team,text,title,updatedAt';
    // Ann has lost the task by the time she resumes, and so may not learn its label.
    for (const [next, label] of [
      [live, 'labels.:a'],
      [await east.ann.subscribe(stream(before)), 'labels'],
    ] as const) {
      const updates = ['text,updatedAt', `${label},updatedAt,votes`];
      const told = [];
      while (told.length < 4)
        for (const { kind, paths } of (await next()).changes) told.push([kind, paths.sort().join()]);
      expect(told).toEqual([...[created, ...updates].map((paths) => ['UPSERTED', paths]), ['REMOVED', '']]);
    }
    const updated = ['text,updatedAt', 'labels,updatedAt,votes'].map((paths) => ['updated', null, paths]);
    expect(await east.ann.history('told')).toEqual([['created', null, created], ...updated, ['removed', null, '']]);
    expect((await east.bob.history('told'))[1]).toEqual(['updated', null, 'secret,text,updatedAt']);
    expect((await hub.bob.history('told'))[0]).toEqual(['created', 'bob', created]);
    expect(await east.eve.history('told')).toEqual([]);
    expect(await (await hub.ann.subscribe(stream(before)))()).toBe('HISTORY_UNAVAILABLE');
  });
});

describe('writing', () => {
  it('S3: counters, sets and server-set values merge, and either end lists and settles a conflict', async () => {
    await hub.bob.write(task('merged', 'title: "first", text: "first", labels: ["a", "b"]'));
    await reconnect();
    east.line.cut();

    const changes = (by: string) =>
      `set: { title: "${by}", text: "${by}" }, add: { labels: ["${by}"] }, increment: { votes: 2 }`;
    await hub.bob.write(edit('merged', `${changes('hub')}, discard: { labels: ["a"] }`));
    await east.ann.write(edit('merged', changes('east')));
    await reconnect();

    for (const { ann } of [hub, east]) {
      const conflicts = { title: ['east', 'hub'], text: ['east', 'hub'] };
      expect(await ann.read('tasks', 'merged')).toMatchObject({ votes: 4, createdBy: 'bob', conflicts });
      expect((await ann.query('{ task(id: "merged") { labels } }')).task.labels).toEqual(['b', 'east', 'hub']);
      expect(await ann.unsettled('tasks')).toContain('merged');
    }
    await east.ann.write(edit('merged', 'set: { title: "hub" }'));
    await reconnect();
    await hub.ann.write(edit('merged', 'set: { text: "east" }'));
    await reconnect();
    for (const { ann } of [hub, east]) expect(await ann.unsettled('tasks')).not.toContain('merged');
  });

  it('a removal at a spoke takes its dependents, and leaves of a concurrent edit a remnant that no member sees', async () => {
    const comment = (id: string, store: string) =>
      `${id}: upsertComment(comment: { _id: "${id}", store: "${store}", task: "gone" }) { __typename }`;
    await hub.bob.write(`${task('gone')} ${comment('near', 'east')} ${comment('far', 'north')}`);
    await reconnect();
    east.line.cut();

    await hub.bob.write(edit('gone', 'set: { text: "late" }'));
    await east.ann.write('removeTask(id: "gone") { ids }');
    await reconnect();

    for (const { ann } of [hub, east]) expect(await ann.read('tasks', 'gone')).toBeUndefined();
    expect(await hub.admin.read('tasks', 'gone')).toEqual({
      _id: 'gone',
      text: 'late',
      updatedAt: expect.any(String),
      conflicts: {},
    });
    expect(await hub.admin.unsettled('tasks')).toContain('gone');
    // The hub removes the dependent that the spoke never had, in a transaction of its own.
    const left = () => hub.admin.query('{ comments(where: { taskId: { eq: "gone" } }) { nodes { _id } } }');
    await settled();
    expect(await left()).toEqual({ comments: { nodes: [] } });
  });

  it('a retry with its key counts once, at whichever sites it arrives', async () => {
    await hub.bob.write(task('keyed'));
    await reconnect();
    east.line.cut();

    for (const { ann } of [east, east, hub])
      await ann.send(edit('keyed', 'increment: { votes: 1 }'), {}, { 'idempotency-key': 'vote' });
    await reconnect();

    for (const { ann } of [hub, east]) expect(await ann.read('tasks', 'keyed')).toMatchObject({ votes: 1 });
  });

  it.each(['hub', 'east'])(
    'S19: a write that is based on a token of the %s overwrites no unseen edit anywhere',
    async (from) => {
      const [seenAt, editedAt] = from === 'hub' ? [hub, east] : [east, hub];
      const [here, there] = [`${from}Here`, `${from}There`];
      await seenAt.bob.write(`${task(here, 'title: "first", text: "first"')} ${task(there)}`);
      await reconnect();
      const offline = { basedOn: await seenAt.ann.write('__typename'), client: 'phone' };
      for (const id of [here, there]) await editedAt.bob.write(edit(id, 'set: { title: "unseen" }'));
      await reconnect();

      await seenAt.ann.write(edit(here, 'set: { title: "phone", text: "phone" }'), offline);
      await editedAt.ann.write(edit(there, 'set: { title: "phone" }'), offline);
      await reconnect();

      for (const { ann } of [hub, east])
        for (const id of [here, there])
          expect((await ann.read('tasks', id)).conflicts).toEqual({ title: ['phone', 'unseen'] });
    },
  );

  it('S19: a spoke does not refuse for good an edit of what it has not got yet', async () => {
    await east.ann.write(task('ahead'));
    await reconnect();
    east.line.cut();
    const comment = 'upsertComment(comment: { _id: "ahead", store: "east", task: "ahead" }) { __typename }';
    const offline = { basedOn: await hub.ann.write(comment) };
    const rename = 'updateComment(id: "ahead", set: { text: "new" }) { __typename }';

    expect((await east.ann.send(rename, offline)).outcome).toBe('REPLICA_BEHIND');
    east.line.heal();
    await reconnect();

    expect((await east.ann.send(rename, offline)).outcome).toBe('ok');
  });

  it('a shop numbers its own tasks while it is cut off, and leaves other unique values to the hub', async () => {
    const numberOf = async (at: typeof east.ann, id: string) => (await at.read('tasks', id)).number;
    await hub.bob.write(task('n1', 'title: "n", code: "taken"'));
    await reconnect();
    const first = await numberOf(hub.bob, 'n1');
    east.line.cut();

    await east.bob.write(task('n2'));
    await east.ann.write(`${task('n3')} ${edit('n1', 'set: { code: "taken", text: "kept" }')}`);
    const refusals = [edit('n2', 'set: { code: "free" }'), edit('n2', 'set: { store: "west" }')];
    const stateOfLink = async () => (await east.ann.query('{ replica { hub { state } } }')).replica.hub.state;
    await settled();
    expect(await stateOfLink()).toBe('OFFLINE');
    for (const { errors } of await Promise.all(refusals.map((write) => east.ann.send(write))))
      expect(errors[0]).toMatchObject({
        message: expect.stringContaining('another site decides'),
        extensions: { code: 'STORE_UNAVAILABLE' },
      });
    await east.ann.write(edit('n1', 'set: { code: null }'));
    await reconnect();
    await hub.bob.write(task('n4', 'title: "n", code: "taken"'));

    for (const [index, id] of ['n2', 'n3', 'n4'].entries()) expect(await numberOf(hub.bob, id)).toBe(first + index + 1);
  });

  it('`ifUnchangedSince` takes only tokens of its own site, and sees the writes that came from others', async () => {
    const token = await east.ann.write(task('checked'));
    const rename = (since: string) => edit('checked', `set: { title: "new" }, ifUnchangedSince: "${since}"`);
    await reconnect();

    const next = await east.ann.write(rename(token));
    await reconnect();
    expect((await hub.ann.send(rename(next))).outcome).toBe('TOKEN_UNREACHABLE');
    await hub.bob.write(edit('checked', 'set: { text: "changed" }'));
    await reconnect();

    expect((await east.ann.send(rename(next))).outcome).toBe('PRECONDITION_FAILED');
  });

  it('S7: a spoke refuses at once what its hub would refuse', async () => {
    await east.ann.write(task('commented'));
    east.line.cut();

    const writes = [
      'updateTeam(id: "red", set: { name: "x" })',
      'upsertComment(comment: { store: "west", task: "commented" })',
    ];
    for (const write of writes)
      expect((await east.ann.send(`${write} { __typename }`)).errors[0]).toMatchObject({
        message: expect.stringContaining('at the hub'),
        extensions: { code: 'FORBIDDEN' },
      });
  });

  it('`evict` hides a document at one replica, until a write of another site touches it', async () => {
    await hub.bob.write(task('evicted'));
    await reconnect();

    await east.admin.write('evict(collection: "tasks", id: "evicted") { ids }');
    await reconnect();
    expect([await east.bob.read('tasks', 'evicted'), await hub.bob.read('tasks', 'evicted')]).toEqual([
      undefined,
      expect.anything(),
    ]);
    const token = await hub.bob.write(edit('evicted', 'set: { text: "back" }'));

    expect(await east.bob.read('tasks', 'evicted', token)).toMatchObject({ title: 'first', text: 'back' });
  });
});

describe('jobs', () => {
  it('run at the hub alone, unless they say otherwise', async () => {
    const jobsAt = async ({ admin }: typeof hub | typeof east) => {
      const { drafts } = await admin.query('{ drafts(where: { job: { exists: true } }) { nodes { job } } }');
      return [...new Set(drafts.nodes.map(({ job }: { job: string }) => job))];
    };

    await east.bob.write(`${task('mailed')} upsertComment(comment: { store: "east", task: "mailed" }) { __typename }`);

    await settled();
    expect(await Promise.all([hub, east].map(jobsAt))).toEqual([['mail'], ['print']]);
    const run = ({ url, admin }: typeof hub | typeof east) =>
      fetch(`${url}/schedules/report/run`, { method: 'POST', headers: admin.headers });
    expect([(await run(hub)).ok, (await run(east)).status]).toEqual([true, 404]);
  });

  it('count once for each site that runs them', async () => {
    const query = '{ runs(where: { times: { eq: 3 } }) { totalCount } }';

    await pass(60_000);
    await settled();
    expect((await hub.admin.query(query)).runs.totalCount).toBeGreaterThan(0);
  });

  it('leave the expiry of shared documents to the hub', async () => {
    const until = 'until: "2001-01-01T00:00:00Z"';
    east.line.cut();

    await east.admin.write(
      `${task('expires', `title: "old", ${until}`)} upsertDraft(draft: { _id: "old", ${until} }) { __typename }`,
    );

    await settled();
    expect(await east.admin.read('drafts', 'old')).toBeUndefined();
    expect(await east.admin.read('tasks', 'expires')).toBeDefined();
    east.line.heal();
    await settled();
    expect(await east.admin.read('tasks', 'expires')).toBeUndefined();
  });
});
