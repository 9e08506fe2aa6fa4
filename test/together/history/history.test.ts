/** The history, as members of teams and the admin read it from real servers. */
import { createClient } from 'graphql-ws';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  claim,
  collection,
  defineCollections,
  feed,
  id,
  int,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { EventRecords } from '../../../replica/events/event-records.ts';
import { StoredEvents } from '../../../replica/events/stored-events.ts';
import { copyStore } from '../../../replica/lmdb/copy.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { admin, openSite, type Site, user } from '../../server/sinks/site.ts';
import { startRedis } from '../../servers/redis.ts';
import { answerOf } from '../../servers/tideline.ts';
import { collections, found } from '../site.ts';

const inMyTeam = { team: { is: { seats: { some: { user: { eq: claim('sub') } } } } } };
const onMyTask = signedIn({ task: { is: inMyTeam } });
const sources = {
  ...collections,
  notes: collection(
    'Note',
    { task: reference('tasks', { onRemove: 'removeDependents' }), text: string(), score: int({ read: role('boss') }) },
    { access: { read: onMyTask, create: onMyTask, update: onMyTask, remove: onMyTask, history: signedIn } },
  ),
  ballots: collection(
    'Ballot',
    { voter: id({ onCreate: claim('sub'), read: role('boss') }), vote: string() },
    { access: { read: signedIn, create: signedIn, history: signedIn } },
  ),
};
const kept = { history: { days: 30 } };
const [ann, bob, eve] = [await user('ann'), await user('bob'), await user('eve')];

async function ask({ url }: Site, query: string, headers: object = admin, extensions = {}) {
  const request = { method: 'POST', headers: { 'content-type': 'application/json', ...headers } };
  return answerOf(await fetch(`${url}/graphql`, { ...request, body: JSON.stringify({ query, extensions }) }));
}

async function versionsOf(site: Site, name: string, headers = admin, fields = 'kind subject', more = '') {
  const [collection, id] = name.split('/');
  const query = `{ history(collection: "${collection}" ${id ? `id: "${id}"` : ''} ${more}) { nodes { ${fields} } } }`;
  return Object(await site.run(query, headers)).history.nodes;
}

const kindsOf = async (site: Site, name: string, headers = admin) =>
  (await versionsOf(site, name, headers)).map(({ kind }: { kind: string }) => kind);
const retitle = (title: string) => `mutation { updateTask(id: "t", set: { title: "${title}" }) { __typename } }`;

/** Ann and Bob are in the team `red`, which has the task `t` with the note `n`. */
async function openTeam(variables = {}, options = {}) {
  const site = await openSite(defineCollections(sources, { ...kept, ...options }), variables);
  await site.run(
    `mutation { ${found('red')} upsertTask(task: { _id: "t", team: "red", title: "Pump" }) { __typename } }`,
    ann,
  );
  await site.run(
    'mutation { upsert(collection: "seats", document: { _id: "bob", team: "red", user: "bob" }) { __typename } }',
  );
  await site.run('mutation { upsertNote(note: { _id: "n", task: "t", text: "leaks" }) { __typename } }', bob);
  return site;
}

describe('the history of a document', () => {
  it('says who changed what, with both times of an offline edit that lost, alike at two replicas', async () => {
    const redis = await startRedis();
    onTestFinished(async () => await redis[Symbol.asyncDispose]());
    const a = await openTeam({ REDIS_URL: redis.url });
    const b = await openSite(defineCollections(sources, kept), { REDIS_URL: redis.url, REPLICA_ID: 'b' });
    const basedOn = (await ask(a, '{ task(id: "t") { title } }', bob)).token;
    await a.run(retitle('Valve'), ann);
    await ask(b, retitle('Hose'), bob, { causality: { basedOn, writtenAt: Date.parse('2020-01-02T03:04:05Z') } });

    const fields = 'transaction time writtenAt subject kind paths before after conflicts { path retained { value } }';
    const versions = await versionsOf(b, 'tasks/t', ann, fields);

    expect(versions).toMatchObject([
      {
        subject: 'bob',
        kind: 'UPDATED',
        writtenAt: '2020-01-02T03:04:05.000Z',
        paths: ['title', 'updatedAt'],
        after: { title: 'Valve' },
        conflicts: [{ path: 'title', retained: [{ value: 'Hose' }] }],
      },
      { subject: 'ann', kind: 'UPDATED', before: { title: 'Pump' }, after: { title: 'Valve' }, conflicts: [] },
      { subject: 'ann', kind: 'CREATED', before: null, after: { _id: 't', title: 'Pump', number: 1 } },
    ]);
    expect([versions[0].time > versions[2].time, versions[1].writtenAt]).toEqual([true, versions[1].time]);
    await expect.poll(() => versionsOf(a, 'tasks/t', bob, fields)).toEqual(versions);
  });

  it('survives a restart, and is in a backup', async () => {
    const site = await openTeam();
    const copy = await temporaryFolder();
    onTestFinished(async () => await copy[Symbol.asyncDispose]());
    await site.run(retitle('Valve'), bob);
    const versions = await versionsOf(site, 'tasks/t', ann, 'transaction before after');

    await copyStore(site.dataFolder, copy.path);
    await site.close();

    expect(versions).toHaveLength(2);
    for (const DATA_DIR of [site.dataFolder, copy.path]) {
      const again = await openSite(defineCollections(sources, kept), { DATA_DIR });
      expect(await versionsOf(again, 'tasks/t', ann, 'transaction before after')).toEqual(versions);
    }
  });

  it('H7: is for those who see the document, or saw it at its removal and still have the grant', async () => {
    const site = await openTeam();
    expect(await kindsOf(site, 'notes/n', eve)).toEqual([]);

    await site.run('mutation { removeTask(id: "t") { ids } }', ann);
    for (const name of ['tasks/t', 'notes/n'])
      expect([await kindsOf(site, name, bob), await kindsOf(site, name, eve)]).toEqual([['REMOVED', 'CREATED'], []]);

    await site.run('mutation { removeSeat(id: "bob") { ids } }');
    for (const name of ['tasks/t', 'notes/n']) expect(await kindsOf(site, name, bob)).toEqual([]);
  });

  it('H7: shows neither the old team nor the new team what a moved document was at the other', async () => {
    const site = await openTeam();
    await site.run(
      `mutation { ${found('blue')} upsertTask(task: { _id: "u", team: "blue", title: "u" }) { __typename } }`,
      eve,
    );

    await site.run('mutation { updateNote(id: "n", set: { task: "u", text: "moved" }) { __typename } }');

    expect(await kindsOf(site, 'notes/n', bob)).toEqual([]);
    expect(await versionsOf(site, 'notes/n', eve, 'kind before after')).toEqual([
      { kind: 'CREATED', before: null, after: { _id: 'n', task: 'u', text: 'moved' } },
    ]);
  });

  it('H7: has neither hidden fields nor the writes to them', async () => {
    const site = await openTeam();
    await site.run('mutation { updateNote(id: "n", set: { score: 1 }) { __typename } }');
    await site.run('mutation { updateNote(id: "n", set: { score: 2, text: "dry" }) { __typename } }');

    expect(await versionsOf(site, 'notes/n', bob, 'paths before')).toEqual([
      { paths: ['text'], before: { _id: 'n', task: 't', text: 'leaks' } },
      { paths: ['task', 'text'], before: null },
    ]);
    expect(await versionsOf(site, 'notes/n', bob, 'kind', 'paths: ["score"]')).toEqual([{ kind: 'CREATED' }]);
    expect(await kindsOf(site, 'notes/n', await user('bob', 'boss'))).toHaveLength(3);
  });

  it('is not for whoever takes the id of a removed team or task', async () => {
    const site = await openTeam();
    await site.run('mutation { removeTeam(id: "red") { ids } }', ann);

    await site.run(
      `mutation { ${found('red')} upsertTask(task: { _id: "t", team: "red", title: "Mine" }) { __typename } }`,
      eve,
    );

    for (const name of ['teams/red', 'tasks/t'])
      expect(await versionsOf(site, name, eve)).toEqual([{ kind: 'CREATED', subject: 'eve' }]);
    expect(await kindsOf(site, 'notes/n', eve)).toEqual([]);
  });

  it('is whole again after the removal of its team is undone', async () => {
    const site = await openTeam();
    await site.run('mutation { removeTeam(id: "red") { ids } }', ann);
    const [{ transaction }] = await versionsOf(site, 'teams/red', admin, 'transaction');

    await site.run(`mutation { undo(transaction: "${transaction}") { restored } }`);

    for (const name of ['teams/red', 'tasks/t', 'notes/n'])
      expect(await kindsOf(site, name, bob)).toEqual(['CREATED', 'REMOVED', 'CREATED']);
    expect(await versionsOf(site, 'teams/red', admin, 'undoes isUndone', 'first: 2')).toEqual([
      { undoes: transaction, isUndone: false },
      { undoes: null, isUndone: true },
    ]);
  });

  it('does not name an author whom a field rule hides', async () => {
    const site = await openTeam();
    await site.run('mutation { upsertBallot(ballot: { _id: "b", vote: "no" }) { __typename } }', ann);

    expect(await versionsOf(site, 'ballots/b', bob, 'subject')).toEqual([{ subject: null }]);
    expect(await versionsOf(site, 'ballots/b', await user('bob', 'boss'), 'subject')).toEqual([{ subject: 'ann' }]);
  });

  it('ends with an erasure, which leaves the other documents of its transactions alone', async () => {
    const site = await openTeam({}, { sinks: { all: feed({ collections: ['teams', 'tasks'], before: true }) } });
    const pulled = async () => (await fetch(`${site.url}/events/all`, { headers: admin })).text();
    expect(await pulled()).toContain('Pump');

    await site.run('mutation { erase(collection: "tasks", id: "t") { state } }');

    await expect
      .poll(() => site.run('{ erasure(collection: "tasks", id: "t") { state } }'))
      .toEqual({ erasure: { state: 'DONE' } });
    for (const name of ['tasks/t', 'tasks', 'notes']) expect(await kindsOf(site, name)).toEqual([]);
    expect(await pulled()).not.toContain('Pump');
    expect(await pulled()).toContain('"founder":"ann"');
    expect(await kindsOf(site, 'teams/red', bob)).toEqual(['CREATED']);
  });

  it('scrubs the keypaths that a version keeps of a removal', async () => {
    const site = await openTeam();
    const stored = vi.spyOn(EventRecords.prototype, 'setEvent');
    onTestFinished(() => stored.mockRestore());
    const records = () =>
      [...new Map(stored.mock.calls.map(([, count, record]) => [count, atob(record?.text ?? '')])).values()].join();
    await site.run('mutation { upsert(collection: "others", document: { _id: "o", Zelda: 1 }) { __typename } }');
    await site.run(
      'mutation { update(collection: "others", id: "o", operations: [{ remove: { path: "Zelda" } }]) { __typename } }',
    );
    expect(records()).toContain('Zelda');

    await site.run('mutation { erase(collection: "others", id: "o") { state } }');

    await expect.poll(records).not.toContain('Zelda');
  });

  it('reads as many records for a page among ten times the versions', async () => {
    const site = await openTeam();
    const reads = vi.spyOn(StoredEvents.prototype, 'event');
    onTestFinished(() => reads.mockRestore());
    const counts = [];
    for (const size of [10, 90]) {
      for (let at = 0; at < size; at += 1) await site.run(retitle(`${size} ${at}`));
      await site.run(
        `mutation { upsertMany(collection: "others", documents: [${'{ a: 1 }'.repeat(10 * size)}]) { __typename } }`,
      );
      reads.mockClear();
      expect(await versionsOf(site, 'tasks/t', bob, 'before after', 'first: 5')).toHaveLength(5);
      counts.push(reads.mock.calls.length);
    }

    expect(counts[0]).toBeGreaterThanOrEqual(5);
    expect(counts[1]).toBe(counts[0]);
  });

  it('is live in a watched query, takes a global id, and is in the schema of apps', async () => {
    const site = await openTeam({}, { api: { generic: false } });
    const { task } = Object(await site.run('{ task(id: "t") { id } }', bob));
    const client = createClient({
      url: `${site.url.replace('http', 'ws')}/graphql`,
      webSocketImpl: WebSocket,
      connectionParams: bob,
    });
    onTestFinished(() => client.dispose());
    const events = client.iterate({
      query: `{ history(collection: "tasks", id: "${task.id}") { nodes { kind } } }`,
      extensions: { live: true },
    });
    expect((await events.next()).value.data).toEqual({ history: { nodes: [{ kind: 'CREATED' }] } });

    await site.run(retitle('Valve'), ann);

    expect(JSON.stringify((await events.next()).value)).toContain('UPDATED');
  });
});

it('pages through a collection for the admin, past the rest of a large transaction', async () => {
  const site = await openTeam();
  const documents = [1, 2, 3, 4, 5].map((at) => `{ _id: "${at}" }`);
  await site.run(`mutation { upsertMany(collection: "parts", documents: [${documents}]) { __typename } }`);
  await site.run('mutation { remove(collection: "parts", id: "2") { ids } }');

  type Page = { nodes: [object]; pageInfo: { hasNextPage: boolean; endCursor: string } };
  const seen = [];
  for (let after: string | null | false = null; after !== false;) {
    const { history }: { history: Page } = Object(
      await site.run(`{ history(collection: "parts", first: 1, perTransaction: 2, after: ${JSON.stringify(after)}) {
      nodes { kind documentId transactionSize } pageInfo { hasNextPage endCursor } } }`),
    );
    seen.push(Object.values(history.nodes[0]).join(' '));
    after = history.pageInfo.hasNextPage && history.pageInfo.endCursor;
  }

  expect(seen).toEqual(['REMOVED 2 1', 'CREATED 5 5', 'CREATED 4 5']);
  expect(await versionsOf(site, 'parts', admin, 'documentId', 'kind: REMOVED')).toEqual([{ documentId: '2' }]);
});

it('refuses what a user may not ask, and names the argument', async () => {
  const site = await openTeam();
  const refusal = async (args: string) => {
    const { code, argument } =
      (await ask(site, `{ history(${args}) { nodes { kind } } }`, bob)).errors[0]?.extensions ?? {};
    return argument ?? code;
  };

  expect(await refusal('collection: "tasks"')).toBe('FORBIDDEN');
  expect(await refusal('collection: "__versions", id: "t"')).toBe('collection');
  for (const given of [
    'first: -1',
    'after: "x"',
    `after: "${'0'.repeat(32)}-1"`,
    'perTransaction: 0',
    `paths: [${'"a" '.repeat(101)}]`,
  ])
    expect(await refusal(`collection: "tasks", id: "t", ${given}`)).toBe(given.split(':')[0]);
});

it('tells the admin of a misspelt collection', async () => {
  const { errors } = await ask(await openTeam(), '{ history(collection: "taks") { nodes { kind } } }');

  expect(errors[0]?.message).toContain('did you mean tasks?');
});

it('says how to turn the history on, and leaves the site in its format until then', async () => {
  const site = await openSite(defineCollections(sources));

  const { errors } = await ask(site, '{ history(collection: "tasks") { nodes { kind } } }');

  expect(errors[0]?.message).toContain('history: { days: 30 }');
});

it.each([
  [true, 'history must be an object'],
  [{ day: 30 }, 'day is not an option of history'],
  [{ days: '30' }, 'history.days must be a number'],
  [{ days: 0 }, 'history.days must be a number'],
  [{ days: 30, bytes: 256 }, 'history.bytes must be a whole number of at least'],
])('refuses the option history: %j', (history, message) => {
  expect(() => checkDefinitions(defineCollections({}, Object({ history })))).toThrow(message);
});
