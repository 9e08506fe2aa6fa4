/** `ReplicaInspection.failures` on two replicas with default settings, whose users are members of workspaces. */
import { readFile } from 'node:fs/promises';
import { createClient as createSocket } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { anonymous } from '../../access/principal.ts';
import { explainRefusal, Refusal } from '../../access/refusals.ts';
import { createClient, memoryStorage } from '../../clients/client/client.ts';
import { failureLimits } from '../../common/limits/inspection.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { FailedRequest } from '../../resolvers/inspection.ts';
import { FailedRequests } from '../../server/operation/failed-requests.ts';
import { TouchedDocuments } from '../../server/operation/touched-documents.ts';
import { admin, type ClosedSite, openClosedSite, user, write } from '../access/closed-site.ts';
import { sample } from '../browser/console/sample.ts';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { bearer, tokenOf } from './identity/tokens.ts';

const query = `{ replica { inspection { failures { replica requests {
  count subject roles isAdmin address code route kind operation fields collection
  denial { action field rules { name text problem } }
} } } } }`;

/** Each value that a request below sends has this word. */
const value = 'confidential';
const membership = "one of workspace.memberships with user = claim('sub')";
const create = `upsertIssue(issue: { _id: "${value}", title: "${value}", status: TODO, workspace: "acme" }) { __typename }`;

describe('the failed requests of a site', () => {
  let site: ClosedSite;
  let a: EmbeddedServer;
  let b: EmbeddedServer;
  beforeAll(async () => {
    const ofConsole = await readFile(new URL('../browser/console/collections.ts', import.meta.url), 'utf8');
    const collections = ofConsole.replace('(collections);', '(collections, { api: { generic: true } });');
    site = await openClosedSite();
    [a, b] = [await site.open('a', collections), await site.open('b', collections)];
    const upsert = 'mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { __typename } }';
    for (const [c, d] of Object.entries(sample)) await a.ask(upsert, { c, d }, admin);
    const { token = '' } = await write(
      a,
      `upsertIssue(issue: { _id: "${value}-1", title: "a", status: TODO, workspace: "acme" }) { __typename }`,
    );
    await b.ask('{ collections { name } }', {}, { ...admin, 'causality-token': token });
    await eventually('a hears of b', () => a.tideline.replica.status.peers.length === 1);
  });
  afterAll(() => site?.[Symbol.asyncDispose]());

  /** By the name of the replica, the oldest first. Fails if a value is among them. */
  async function listed(): Promise<Readonly<Record<string, readonly FailedRequest[] | undefined>>> {
    const { data, errors } = await a.ask(query, {}, admin);
    expect(errors).toEqual([]);
    expect(JSON.stringify(data)).not.toContain(value);
    const lists: { replica: string; requests: FailedRequest[] | null }[] = Object(data).replica.inspection.failures;
    return Object.fromEntries(lists.map(({ replica, requests }) => [replica.charAt(0), requests?.reverse()]));
  }
  const of = async (subject: string | null, at = 'a') => (await listed())[at]?.filter((one) => one.subject === subject);

  const post = (path: string, body: string | FormData, headers: object) =>
    fetch(a.url + path, {
      method: 'POST',
      headers: { ...(typeof body === 'string' && { 'content-type': 'application/json' }), ...headers },
      body,
    }).then((response) => response.text());

  function overSocket(connectionParams: Record<string, string>, text: string) {
    const client = createSocket({ url: a.socketUrl, webSocketImpl: WebSocket, connectionParams, retryAttempts: 0 });
    onTestFinished(() => Promise.resolve(client.dispose()).catch(() => undefined));
    return client.iterate({ query: text }).next();
  }

  it('shows a denial at the other replica with its rule, counts repeats, and writes only when the admin asks', async () => {
    const [cy, before] = [await user('cy', 'guest'), b.tideline.replica.counters.transactionsCommitted];
    for (let round = 0; round < 3; round++) await b.ask(`mutation Add { ${value}: ${create} }`, {}, cy);
    expect(b.tideline.replica.counters.transactionsCommitted).toBe(before);

    const problem = `fails on workspace.memberships.user (it needs ${membership})`;
    const rules = [{ name: 'access.create', text: `signed in; ${membership}`, problem }];
    expect(await of('cy', 'b')).toEqual([
      {
        ...{ count: 3, subject: 'cy', roles: ['guest'], isAdmin: false, address: null, code: 'FORBIDDEN', route: null },
        ...{ kind: 'mutation', operation: 'Add', fields: ['upsertIssue'], collection: 'issues' },
        denial: { action: 'create', field: null, rules },
      },
    ]);
    using view = a.tideline.replica.read();
    expect(view.count('__failureQuestions')).toBe(0);
    expect((await a.ask(query, {}, cy)).errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  });

  it('names the rule that hides a document or a field, also where the client learns of none', async () => {
    const dan = await user('dan');
    await a.ask(`mutation { updateIssue(id: "${value}-1", set: { points: 1 }) { __typename } }`, {}, dan);
    await a.ask(`mutation { removeIssue(id: "${value}-1") { ids } }`, {}, dan);
    await a.ask(`mutation { upsertUsers(documents: [{ name: "${value}" }]) { __typename } }`, {}, dan);
    await a.ask(`query Anonymous { users(where: { email: { eq: "${value}" } }) { totalCount } }`);
    await a.ask('{ issues { totalCount } }', {}, dan);

    const all = (await listed()).a;
    const hidden = { collection: 'issues', denial: { action: 'read', rules: [{ name: 'access.read' }] } };
    expect(all?.filter(({ subject }) => subject === 'dan')).toMatchObject([
      { code: 'DOCUMENT_NOT_FOUND', ...hidden },
      { code: null, fields: ['removeIssue'], ...hidden },
      { code: 'FORBIDDEN', collection: 'users', denial: { action: 'create', rules: [] } },
    ]);
    expect(all?.find(({ operation }) => operation === 'Anonymous')).toMatchObject({
      address: '127.0.0.1',
      denial: { action: 'read', field: 'email', rules: [{ name: 'email.read', problem: 'needs a signed-in user' }] },
    });
  });

  it('lists each failure of each transport once', async () => {
    const eve = await user('eve');
    const tooFew = 'issues(first: -1) { totalCount }';
    await overSocket(eve, `mutation Socket { ${create} }`);
    await overSocket(eve, `subscription Live { ${tooFew} }`);
    await post('/graphql', JSON.stringify({ query: `subscription Stream { ${tooFew} }` }), {
      ...eve,
      accept: 'text/event-stream',
    });
    const commands = [
      { method: 'upsert', collection: 'issues', id: value, value: { title: value, status: 'TODO', workspace: 'acme' } },
    ];
    await post('/api/v1/store/write', JSON.stringify({ commands }), eve);
    await post('/api/v1/store/write', JSON.stringify({ commands: value }), eve);
    await post('/attachments', new FormData(), eve);
    await post('/graphql', `{ ${value}`, eve);
    const invalid = `query Typo { ...F } fragment F on Query { issue(id: "${value}") { titel } }`;
    await post('/graphql', JSON.stringify({ query: invalid }), { ...eve, accept: 'application/graphql-response+json' });
    await a.ask(`{ issue(id: "${value}`, {}, eve);
    await a.ask('query ($c: String!) { documents(collection: $c, first: -1) { totalCount } }', { c: value }, eve);
    await post('/nowhere', '{}', eve);

    const lines = (await of('eve'))?.map(({ count, code, route, operation, fields, collection, denial }) =>
      [count, code, route, operation, ...fields, collection, denial?.rules[0]?.name].filter(Boolean).join(' '),
    );
    expect(lines).toEqual([
      '1 FORBIDDEN Socket upsertIssue issues access.create',
      '1 BAD_USER_INPUT Live issues issues',
      '1 BAD_USER_INPUT Stream issues issues',
      '1 FORBIDDEN upsert issues access.create',
      '1 BAD_USER_INPUT POST /api',
      '1 BAD_USER_INPUT POST /attachments',
      '1 BAD_REQUEST POST /graphql',
      '1 GRAPHQL_VALIDATION_FAILED Typo issue issues',
      '1 GRAPHQL_PARSE_FAILED',
      '1 BAD_USER_INPUT documents',
    ]);
  });

  it('lists bad and expired tokens without what they claim, and not what the admin tries', async () => {
    const expired = bearer(await tokenOf({ sub: value, exp: 1 }));
    for (const who of [expired, bearer(value)]) {
      await a.ask('{ __typename }', {}, who);
      await expect(overSocket(who, '{ __typename }')).rejects.toBeDefined();
    }
    const extensions = { viewAs: { sub: value }, dryRun: true };
    expect(await post('/graphql', JSON.stringify({ query: `mutation { ${create} }`, extensions }), admin)).toContain(
      'FORBIDDEN',
    );

    expect((await of(null))?.filter(({ code }) => code === 'UNAUTHENTICATED')).toMatchObject([
      { count: 2, route: 'POST /graphql', address: '127.0.0.1' },
      { count: 2, route: 'WebSocket', address: '127.0.0.1' },
    ]);
  });

  it('lists the queued mutation of a device that the rules refuse', async () => {
    const accessToken = () => tokenOf({ sub: 'bob' });
    const options = { url: `${a.url}/graphql`, accessToken, webSocketImpl: WebSocket };
    const device = createClient({ ...options, storage: memoryStorage(), sync: [{ collection: 'issues' }] });
    onTestFinished(() => device.close());
    await device.synced();
    await device.execute(`mutation Tidy { removeIssue(id: "${value}-1") { ids } }`);
    await device.synced();

    const denial = { action: 'remove', rules: [{ text: `signed in; ${membership} and role = 'OWNER'` }] };
    expect(await of('bob')).toMatchObject([{ operation: 'Tidy', code: 'FORBIDDEN', denial }]);
  });

  it('shows its own list while it is cut off, and says that the other replica has not answered', async () => {
    await site.apart(async () => {
      const lists = await listed();
      expect(lists).toStrictEqual({ a: expect.any(Array), b: undefined });
    });
  });
});

describe('the list of one replica', () => {
  const { entries, bytes, nameCharacters, keptMilliseconds } = failureLimits;
  const definitions = checkDefinitions({});
  const as = (subject: string | undefined, address = '192.0.2.1') => ({
    principal: { ...anonymous, subject },
    address,
  });

  it.for<[string, (index: number) => ReturnType<typeof as>, string]>([
    ['a user', () => as('noisy'), ''],
    ['a user with long names', () => as('n'.repeat(5_000)), '🌊'.repeat(5_000)],
    ['an anonymous client', () => as(undefined, '192.0.2.9'), ''],
  ])(
    'stays within its limits, and keeps the entries of others, when %s fails in ever new ways',
    ([, noisy, padding]) => {
      const failures = new FailedRequests(definitions, () => 0);
      for (const quiet of [as('ann'), as('bob'), as(undefined)]) failures.request(quiet, 'WebSocket', 'QUIET');
      for (let index = 0; index < 3 * entries; index++)
        failures.request(noisy(index), 'WebSocket', `${index} ${padding}`);

      const list = failures.list();
      const kept = list.map(({ count, firstAtMilliseconds, lastAtMilliseconds, ...about }) => JSON.stringify(about));
      expect(list.filter(({ code }) => code === 'QUIET')).toHaveLength(3);
      expect(list[0]?.code).toMatch(new RegExp(`^${3 * entries - 1} `));
      expect(list.length).toBeLessThanOrEqual(entries);
      expect(Buffer.byteLength(kept.join(''))).toBeLessThanOrEqual(bytes);
      expect(
        Math.max(...list.flatMap(({ code = '', subject = '' }) => [code.length, subject.length])),
      ).toBeLessThanOrEqual(nameCharacters);
    },
  );

  it('keeps the entries of users when many addresses fail, and none for more than a day', () => {
    let now = 0;
    const failures = new FailedRequests(definitions, () => now);
    failures.request(as('ann'), 'WebSocket', 'FORBIDDEN');
    now = 1;
    for (let index = 0; index < 3 * entries; index++)
      failures.request(as(undefined, `2001:db8::${index}`), 'WebSocket', 'FORBIDDEN');

    expect(failures.list().at(-1)?.subject).toBe('ann');
    now = keptMilliseconds + 1;
    expect(failures.list()).toHaveLength(entries - 1);
  });

  it('leaves out the id of an unsettled document, which the reasons of a rule quote', () => {
    const [failures, touched] = [new FailedRequests(definitions, () => 0), new TouchedDocuments(false)];
    const unsettled = { collection: 'memberships', id: value, kind: 'remnant' } as const;
    const failure = { rule: 'access.read', failed: 'filter', fields: ['team'], needs: 'a team', unsettled } as const;
    touched.refused(new Refusal({ collection: 'issues', action: 'read' }, [failure], value));
    failures.operation(undefined, { ...as('ann'), query: '', client: undefined, mayWrite: true, touched }, {});

    expect(touched.refusal && explainRefusal(touched.refusal)).toContain(value);
    expect(failures.list()[0]?.denial?.rules).toEqual([
      { name: 'access.read', problem: 'fails on team (it needs a team)' },
    ]);
  });
});
