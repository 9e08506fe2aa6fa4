/** Which changes behind a selection cause events, and what these cost. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Principal } from '../../../access/principal.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { operator } from '../../access/rights.ts';
import type { Api } from '../api.ts';
import { searchesOf } from '../turns-of-search.ts';
import { ann, at, Client, openTracker, removeAll, type Write, write } from './site.ts';
import { customResolver } from './tracker.ts';

let api: Api;
beforeAll(async () => {
  api = await openTracker();
});
afterAll(() => api[Symbol.asyncDispose]());

const withAnn = { members: { ann: true } };
beforeEach(async () => {
  customResolver.afterReading = nextTurn;
  await removeAll(api);
  await write(
    api,
    ['projects', 'p', { ...withAnn, name: 'P', lead: 'bob', funding: { sponsor: 'cy' } }],
    ['projects', 'q', withAnn],
    ['projects', 'secret', { name: 'Secret' }],
    ['tasks', 'a', { project: 'p', assignee: 'bob', hours: 1 }],
    ['tasks', 'hidden', { project: 'secret', assignee: 'bob' }],
    ['remarks', 'r', { task: 'a' }],
    ['remarks', 'whisper', { task: 'hidden', author: 'bob' }],
    ['people', 'bob', { name: 'Bob', isListed: true }],
    ['people', 'cy', { name: 'Cy', isListed: true }],
  );
});

/** A client that has read its first event. */
async function watch(field: string, principal: Principal = ann, isSlow = false) {
  const client = await new Client(api, isSlow).subscribe(principal, `subscription { live: ${field} }`);
  expect(await client.events()).toHaveLength(1);
  return Object.assign(client, {
    /** What the events of one transaction show. */
    async after(...writes: readonly Write[]) {
      await write(api, ...writes);
      return (await client.events()).map((event) => at(event, 'live'));
    },
  });
}

const updates = (selection: string) => `updated { node { _id ${selection} } }`;
const updated = (...nodes: readonly object[]) => [{ updated: nodes.map((node) => ({ node })) }];
const counted = (_id: string, totalCount: number) => ({ _id, tasks: { totalCount } });

describe('L64: a document of a live query is updated', () => {
  it('when a document is added to its reverse connection, moved or removed, in one event', async () => {
    using client = await watch(`projects { ${updates('tasks { totalCount }')} }`);

    expect(await client.after(['tasks', 'b', { project: 'p' }])).toEqual(updated(counted('p', 2)));
    expect(await client.after(['tasks', 'b', { project: 'q' }])).toEqual(updated(counted('p', 1), counted('q', 1)));
    expect(await client.after(['tasks', 'b'], ['projects', 'p', { name: 'R' }])).toEqual(
      updated(counted('p', 1), counted('q', 0)),
    );
    expect(await client.after(['tasks', 'a', { title: 'not counted' }])).toEqual([]);
  });

  it('when a document is evicted that it shows', async () => {
    using client = await watch(`projects { ${updates('tasks { totalCount }')} }`);

    await api.as(operator).run('mutation { evict(collection: "tasks", id: "a") { __typename } }');

    expect(await client.events()).toEqual([{ live: updated(counted('p', 0))[0] }]);
  });

  it('by changes within a page, and not by those behind its end or outside its filter', async () => {
    const page = 'tasks(where: { hours: { gt: 0 } }, orderBy: [{ hours: ASC }], first: 1) { nodes { _id } }';
    using client = await watch(`projects { ${updates(page)} }`);

    expect(await client.after(['tasks', 'b', { project: 'p', hours: 2 }], ['tasks', 'c', { project: 'p' }])).toEqual(
      [],
    );
    expect(await client.after(['tasks', 'a', { hours: 3 }])).toEqual(
      updated({ _id: 'p', tasks: { nodes: [{ _id: 'b' }] } }),
    );
  });

  it('through several references and a map, by what they lead to at present', async () => {
    using client = await watch('remark(id: "r") { remark { task { project { funding { sponsor { name } } } } } }');
    const sponsor = (name: string) => [{ remark: { task: { project: { funding: { sponsor: { name } } } } } }];

    expect(await client.after(['people', 'cy', { name: 'Cyril' }])).toEqual(sponsor('Cyril'));
    expect(await client.after(['projects', 'p', { funding: { sponsor: 'bob' } }])).toEqual(sponsor('Bob'));
    expect(await client.after(['people', 'cy', { name: 'Cy' }])).toEqual([]);
    expect(await client.after(['people', 'bob', { name: 'Rob' }])).toEqual(sponsor('Rob'));
  });

  it('for a client that selects the reference only where documents are inserted', async () => {
    using client = await watch('tasks { inserted { node { assignee { name } } } updated { index } }');
    const event = [{ inserted: [], updated: [{ index: 0 }] }];

    expect(await client.after(['tasks', 'a', { assignee: 'cy' }])).toEqual(event);
    expect(await client.after(['people', 'cy', { name: 'Cyril' }])).toEqual(event);
    expect(await client.after(['people', 'bob', { name: 'Rob' }])).toEqual([]);
  });

  it('in a subscription of a custom resolver', async () => {
    using client = await watch('board { load lead { name } }');

    expect(await client.after(['tasks', 'a', { hours: 5 }])).toMatchObject([[{ load: 5 }, { load: 0 }]]);
    expect(await client.after(['people', 'bob', { name: 'Rob' }])).toMatchObject([
      [{ lead: { name: 'Rob' } }, { lead: null }],
    ]);
  });

  it('after an execution that failed', async () => {
    using client = await watch(`projects { ${updates('load lead { name }')} }`);
    customResolver.afterReading = () => Promise.reject(new Error('a service is down'));
    await write(api, ['tasks', 'a', { hours: 2 }], ['tasks', 'b', { project: 'q' }]);
    expect(await client.answers()).toMatchObject([{ errors: [{ path: ['live', 'updated', 0, 'node', 'load'] }] }]);
    customResolver.afterReading = nextTurn;

    expect(await client.after(['people', 'bob', { name: 'Rob' }])).toEqual(
      updated({ _id: 'p', load: 2, lead: { name: 'Rob' } }),
    );
  });

  it('if it changed and changed back while a client did not read, as did the document that it shows', async () => {
    const field = `tasks { ${updates('assignee { name }')} }`;
    using _fast = await watch(field);
    using slow = await watch(field, ann, true);
    await write(api, ['ticks', 't', { n: 0 }]);

    await write(api, ['tasks', 'a', { assignee: 'cy' }]);
    await write(api, ['people', 'bob', { name: 'Rob' }]);

    expect(await slow.after(['tasks', 'a', { assignee: 'bob' }])).toEqual(
      updated({ _id: 'a', assignee: { name: 'Rob' } }),
    );
  });

  it('for a client that subscribes at the same version at which all others have left', async () => {
    const query = 'subscription { live: projects { nodes { tasks { totalCount } } } }';
    const subscribe = () => new Client(api).subscribe(ann, query);
    for (const former of [await subscribe(), await subscribe()]) former[Symbol.dispose]();
    using client = await subscribe();
    const counts = async () => (await client.events()).map((event) => at(event, 'live.nodes.0.tasks.totalCount'));
    expect(await counts()).toEqual([1]);

    await write(api, ['tasks', 'a']);

    expect(await counts()).toEqual([0]);
  });

  it('when a document changes after a custom field has read it, and before that field has its value', async () => {
    customResolver.afterReading = () => {
      customResolver.afterReading = nextTurn;
      return write(api, ['tasks', 'a', { hours: 7 }]);
    };

    using client = await new Client(api).subscribe(ann, 'subscription { project(id: "p") { project { load } } }');

    expect((await client.events()).map((event) => at(event, 'project.project.load'))).toEqual([1, 7]);
  });
});

describe('behind a reference, a member', () => {
  const bobs = `people(where: { name: { eq: "Bob" } }) { ${updates('tasks { totalCount } remarks { totalCount }')} }`;
  const bob = (tasks: number, remarks: number) =>
    updated({ ...counted('bob', tasks), remarks: { totalCount: remarks } });

  it('gains and loses documents that do not change, by rules through one reference and through two', async () => {
    using client = await watch(bobs);

    expect(await client.after(['projects', 'secret', withAnn])).toEqual(bob(2, 1));
    expect(await client.after(['projects', 'secret', { members: { ann: false } }])).toEqual(bob(1, 0));
    expect(await client.after(['tasks', 'hidden', { project: 'q', assignee: 'cy' }])).toEqual(bob(1, 1));
  });

  it('hears nothing of hidden documents', async () => {
    using client = await watch(bobs);

    expect(await client.after(['tasks', 'new', { project: 'secret', assignee: 'bob' }])).toEqual([]);
    expect(await client.after(['projects', 'secret', { name: 'Still secret' }], ['remarks', 'whisper'])).toEqual([]);
    expect(await client.after(['projects', 'q'], ['tasks', 'late', { project: 'q', assignee: 'bob' }])).toEqual([]);
  });

  it('hears nothing of hidden fields, and gets null for a document that leaves its sight', async () => {
    using client = await watch('project(id: "p") { project { lead { name } } }');

    expect(await client.after(['people', 'bob', { salary: 5 }])).toEqual([]);
    expect(await client.after(['people', 'bob', { isListed: false }])).toEqual([{ project: { lead: null } }]);
    expect(await client.after(['people', 'bob', { name: 'Rob' }])).toEqual([]);
    expect(await client.after(['people', 'bob', { isListed: true }])).toEqual([{ project: { lead: { name: 'Rob' } } }]);
  });

  it('hears of hidden documents that a custom resolver reads as the admin', async () => {
    using client = await watch('person(id: "cy") { person { isBusy } }');

    expect(await client.after(['tasks', 'hidden', { assignee: 'cy' }])).toEqual([{ person: { isBusy: true } }]);
  });
});

describe('the cost of a change behind a reference', () => {
  const many = (count: number) => Array.from({ length: count }, (_, n): Write => ['projects', `more${n}`, withAnn]);

  it.each([
    ['the admin', operator],
    ['a member', ann],
  ])('is that of one document, once for equal subscriptions, also with `nodes`: %s', async (_, principal) => {
    await write(api, ...many(50));
    const field = 'projects { nodes { tasks { totalCount } } }';
    using one = await watch(field, principal);
    using other = await watch(field, principal);
    const before = searchesOf(api);

    const events = await one.after(['tasks', 'b', { project: 'more0' }]);

    expect(searchesOf(api) - before).toBe(1);
    expect(at(events, '0.nodes.0')).toEqual({ tasks: { totalCount: 1 } });
    expect(await other.events()).toEqual([{ live: events[0] }]);
  });

  it('is one call of a custom field', async () => {
    await write(api, ...many(50));
    using client = await watch(`projects { inserted { node { _id load } } ${updates('load')} }`);
    customResolver.loaded = [];

    expect(await client.after(['tasks', 'a', { hours: 4 }])).toMatchObject(updated({ _id: 'p', load: 4 }));
    expect(customResolver.loaded).toEqual(['p']);
  });

  it('is limited, and a subscription that reads more ends and leaves nothing behind', async () => {
    const size = 2_000;
    const all = Array.from({ length: size }, () => ({ project: 'q' }));
    await api
      .as(operator)
      .run('mutation ($all: [JSON!]!) { upsertMany(collection: "tasks", documents: $all) { __typename } }', { all });
    const pages = Array.from(
      { length: liveLimits.liveReads / size + 1 },
      (_, n) => `p${n}: tasks(first: ${size + n}) { pageInfo { endCursor } }`,
    );

    await using watched = await api
      .as(operator)
      .subscribe(`subscription { project(id: "q") { project { ${pages.join(' ')} } } }`);

    await expect(watched.next().then(watched.next)).rejects.toMatchObject({
      extensions: { code: 'PAYLOAD_TOO_LARGE' },
    });
    expect(api.replica.counters.liveReaders).toBe(0);
  });
});
