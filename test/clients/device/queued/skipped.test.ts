/** A queued mutation that the server commits, although its resolver has not done what the user asked for. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import {
  boolean,
  collection,
  defineCollections,
  type MutationTools,
  type Resolvers,
  string,
} from '../../../../definitions/language.ts';
import { openWorld, pass, until } from '../../../world/present.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

const model = {
  jobs: collection('Job', { report: string(), isClosed: boolean() }),
  logs: collection('Log', { text: string() }),
};

interface Report {
  readonly id: string;
  readonly text: string;
}

function report({ id, text }: Report, { get, update }: MutationTools<typeof model>) {
  const job = get('jobs', id);
  if (job === undefined) return { ok: false, error: 'No such job' };
  if (job.isClosed) return { ok: false, error: 'The job is closed' };
  if (job.report !== text) update('jobs', id, { set: { report: text } });
  return { ok: true };
}

function reportAndLog(given: Report, tools: MutationTools<typeof model>) {
  const outcome = report(given, tools);
  if (!outcome.ok) tools.upsert('logs', { text: 'failed' });
  return outcome;
}

const resolvers = {
  Mutation: {
    report: (_, given: Report, tools) => report(given, tools),
    reportAndLog: (_, given: Report, tools) => reportAndLog(given, tools),
    reportQuietly: (_, given: Report, tools) => void report(given, tools),
    reportAndLogQuietly: (_, given: Report, tools) => void reportAndLog(given, tools),
    reportAtLength: (_, given: Report, tools) => ({ ...reportAndLog(given, tools), error: 'No. '.repeat(100) }),
    toggle: (_, { id }: Report, { get, update }) =>
      update('jobs', id, { set: { isClosed: !get('jobs', id)?.isClosed } }).isClosed,
    drop: (_, { id }: Report, { remove }) => remove('jobs', id),
  },
} satisfies Resolvers<typeof model>;

const collections = defineCollections(model, {
  typeDefs: `
    type Outcome { ok: Boolean!, error: String }
    extend type Mutation {
      report(id: ID!, text: String!): Outcome
      reportAndLog(id: ID!, text: String!): Outcome
      reportAtLength(id: ID!, text: String!): Outcome
      reportAtServer(id: ID!, text: String!): Outcome
      reportQuietly(id: ID!, text: String!): Boolean
      reportAndLogQuietly(id: ID!, text: String!): Boolean
      toggle(id: ID!, text: String!): Boolean
      drop(id: ID!, text: String!): Boolean
    }`,
  spokes: { shop: { jobs: { write: true }, logs: { write: true } } },
  resolvers,
  serverResolvers: {
    Mutation: {
      async reportAtServer(_, given: Report, { transaction }) {
        await Promise.resolve();
        return transaction((tools) => reportAndLog(given, tools));
      },
    },
  },
});

const optimistic: ClientOptions['optimistic'] = {
  reportAtServer: ({ id, text }, { update }) => void update('jobs', id, { set: { report: text } }),
};

const removal = 'removeJob(id: "a")';
const closing = 'updateJob(id: "a", set: { isClosed: true })';
const input = { id: 'a', text: 'The pump leaks' };

/** @param job whether the device has the job */
async function open(job: 'shown' | 'lacking', given?: WorldServer) {
  const server = given ?? (await World.present.openSite({ collections })).at(0);
  const write = async (field: string) =>
    expect((await server.ask(`mutation { ${field} { __typename } }`)).errors).toEqual([]);
  await write('upsertJob(job: { _id: "a" })');
  const device = await World.present.openDevice({ name: 'bob', server });
  const sync = [{ collection: 'logs' }, ...(job === 'shown' ? [{ collection: 'jobs' }] : [])];
  const openTab = () => device.openTab({ resolvers, optimistic, sync });
  const tab = openTab();
  await tab.client.synced();
  function send(name: string, { client } = tab) {
    const selection = /Quietly|toggle|drop/.test(name) ? '' : '{ ok error }';
    return client.execute(
      `mutation ($id: ID!, $text: String!) { outcome: ${name}(id: $id, text: $text) ${selection} }`,
      input,
    );
  }
  async function queue(name: string) {
    device.goOffline();
    expect(await send(name)).toMatchObject({ extensions: { pending: true } });
  }
  async function listed({ client } = tab) {
    device.goOnline();
    await client.synced();
    return client.status.get().refused.map(({ variables, error, result }) => ({ variables, code: error.code, result }));
  }
  const logCount = async () => Object((await server.ask('{ logs { totalCount } }')).data).logs.totalCount;
  return { server, device, tab, openTab, write, send, queue, listed, logCount };
}

const entry = (code: string, outcome: unknown) => ({ variables: input, code, result: { data: { outcome } } });
const noJob = { ok: false, error: 'No such job' };
const isClosed = { ok: false, error: 'The job is closed' };

describe('V140: is listed with its input and the result of the server', () => {
  it.each([
    ['lacking', 'report', removal, entry('SKIPPED', noJob), 0],
    ['lacking', 'report', closing, entry('SKIPPED', isClosed), 0],
    ['lacking', 'reportAndLog', closing, entry('SKIPPED', isClosed), 1],
    ['lacking', 'reportQuietly', closing, entry('SKIPPED', null), 0],
    ['lacking', 'reportAndLogQuietly', removal, entry('SKIPPED', null), 1],
    ['lacking', 'reportAtServer', removal, entry('SKIPPED', noJob), 1],
    ['shown', 'reportAndLog', closing, entry('SKIPPED', isClosed), 1],
    ['shown', 'reportAndLogQuietly', closing, entry('SKIPPED', null), 1],
    ['shown', 'reportAtServer', closing, entry('SKIPPED', isClosed), 1],
    ['shown', 'report', closing, entry('PRECONDITION_FAILED', isClosed), 0],
    ['shown', 'reportAndLog', removal, entry('DOCUMENT_NOT_FOUND', noJob), 0],
  ] as const)('a job is %s, and %s follows %s', async (job, name, change, expected, logs) => {
    const { write, queue, listed, logCount } = await open(job);
    await queue(name);
    await write(change);

    expect(await listed()).toEqual([expected]);
    expect(await logCount()).toBe(logs);
  });

  it('in a backlog, and after a reload', async () => {
    const { tab, openTab, write, queue, listed, logCount } = await open('lacking');
    for (const name of ['reportAndLog', 'toggle', 'reportAndLog']) await queue(name);
    await write(closing);
    await listed();
    await tab.close();

    expect(await listed(openTab())).toEqual([entry('SKIPPED', isClosed)]);
    expect(await logCount()).toBe(1);
  });
});

describe('a skipped mutation whose answer is lost', () => {
  async function openWithLostAnswer(name: string, server?: WorldServer) {
    const opened = await open('lacking', server);
    await opened.write(closing);
    opened.device.line.delay(300);
    void opened.send(name);
    while ((await opened.logCount()) === 0) await pass(20);
    opened.device.goOffline();
    opened.tab.kill();
    return opened;
  }

  it('is listed by the next page, and is committed once', async () => {
    const { openTab, listed, logCount } = await openWithLostAnswer('reportAndLog');

    expect(await listed(openTab())).toEqual([entry('SKIPPED', isClosed)]);
    expect(await logCount()).toBe(1);
  });

  it.each([
    ['a replica', 'another replica'],
    ['a spoke', 'its hub'],
    ['a hub', 'its spoke'],
  ])('at %s is listed by %s, and is committed once', async (from, to) => {
    const hub = await World.present.openSite({ collections, replicas: 2 });
    const spoke = await hub.openSpoke('shop', { kind: 'shop' });
    const first = from === 'a spoke' ? spoke.at(0) : hub.at(0);
    const { device, openTab, listed, logCount } = await openWithLostAnswer('reportAndLog', first);
    await World.present.settled();

    device.line.leadTo(to === 'its spoke' ? spoke.at(0) : hub.at(1));

    expect(await listed(openTab())).toMatchObject([{ variables: input, code: 'SKIPPED' }]);
    await World.present.settled();
    expect(await logCount()).toBe(1);
  });

  it('is listed even if its result was too large to be kept', async () => {
    const { openTab, listed, logCount } = await openWithLostAnswer('reportAtLength');

    expect(await listed(openTab())).toMatchObject([{ variables: input, code: 'SKIPPED' }]);
    expect(await logCount()).toBe(1);
  });

  it('is listed if the app cancels it too late', async () => {
    const { device, openTab, listed } = await openWithLostAnswer('reportAndLog');
    const tab = openTab();
    await until(() => tab.client.status.get().unsent.length === 1);

    const cancelled = tab.client.status.get().unsent[0]?.cancel();
    await pass(1_000);
    device.goOnline();

    expect(await cancelled).toBe(false);
    expect(await listed(tab)).toMatchObject([{ variables: input, code: 'SKIPPED' }]);
  });
});

it('a skipped mutation counts once its user retries it', async () => {
  const { server, tab, write, queue, listed } = await open('lacking');
  await queue('report');
  await write(closing);
  await listed();
  await write('updateJob(id: "a", set: { isClosed: false })');

  const result = await tab.client.status.get().refused[0]?.retry();

  expect(result?.data).toEqual({ outcome: { ok: true, error: null } });
  expect(await listed()).toEqual([]);
  expect((await server.ask('{ job(id: "a") { report } }')).data).toEqual({ job: { report: input.text } });
});

describe('is not listed', () => {
  it.each([
    ['report', 'upsertLog(log: {})'],
    ['reportQuietly', 'upsertLog(log: {})'],
    ['reportAtServer', 'upsertLog(log: {})'],
    ['report', `updateJob(id: "a", set: { report: "${input.text}" })`],
    ['reportAtServer', `updateJob(id: "a", set: { report: "${input.text}" })`],
    ['toggle', closing],
    ['drop', removal],
  ])('%s, which has its effect after %s', async (name, change) => {
    const { write, queue, listed } = await open('lacking');
    await queue(name);
    await write(change);

    expect(await listed()).toEqual([]);
  });

  it.each(['leads', 'follows'])('a mutation whose caller gets the result, in a tab that %s', async (role) => {
    const { tab: first, openTab, write, send, listed, logCount } = await open('lacking');
    const second = openTab();
    await second.client.synced();
    const tab = role === 'leads' ? second : first;
    const counts = new Set<number>();
    tab.client.status.subscribe(({ refused }) => void counts.add(refused.length));
    await write(closing);

    const result = await send('reportAndLog', tab);

    expect(result).toMatchObject({ data: { outcome: isClosed }, extensions: { source: 'server' } });
    expect(result.errors).toBeUndefined();
    expect([await listed(tab), [...counts], await logCount()]).toEqual([[], [0], 1]);
    await until(() => [first, second].every(({ client }) => client.status.get().refused.length === 0));
  });
});
