import { describe, expect, it, vi } from 'vitest';
import { rateLimits } from '../../../common/limits/rates.ts';
import { ClientTime } from '../../../server/traffic/client-time.ts';
import { at } from '../../schema/live-selections/site.ts';
import { openHub } from '../../servers/sites.ts';
import { openServer } from '../../servers/tideline.ts';
import { lowered } from '../../simulation/sites/limits.ts';
import { adminSecret, jwtSecret } from '../identity/tokens.ts';
import { connect, garden, settings, soon, task, type Write, write } from './watchers.ts';

const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

describe('a query with extensions.live', () => {
  it('gets its result, and then patches with tokens', async () => {
    await using server = await openServer(settings);
    await using ann = await connect(server, 'ann');
    await write(server, garden, task('1', { title: 'dig' }));
    const { messages } = await ann.watch('{ tasks { nodes { title } } }', { extensions: { causality: {} } });

    await write(server, task('1', { title: 'sow' }));

    const causality = { token: expect.any(String) };
    await soon(() => messages).toEqual([
      { data: { tasks: { nodes: [{ title: 'dig' }] } }, extensions: { causality } },
      { extensions: { patch: [{ op: 'replace', path: '/data/tasks/nodes/0/title', value: 'sow' }], causality } },
    ]);
  });

  it('shares nothing between cursors, nor between viewers with equal rights', async () => {
    await using hub = await openHub({ environment: keys });
    await using ann = await connect(hub, 'ann');
    await using bob = await connect(hub, 'bob');
    await write(hub, ['notes', '1', {}], ['notes', '2', {}]);
    const query = 'query ($after: String) { notes(first: 1, after: $after) { edges { cursor node { _id } } } }';
    const after = at((await ann.watch(query)).results, '0.data.notes.edges.0.cursor');
    await ann.watch('{ viewer { subject } }');

    const second = await ann.watch(query, { variables: { after } });
    const viewer = await bob.watch('{ viewer { subject } }');

    expect(at(second.results, '0.data.notes.edges.0.node._id')).toBe('2');
    expect(viewer.results).toEqual([{ data: { viewer: { subject: 'bob' } } }]);
  });

  it('ends after wrong variables, and after a mutation', async () => {
    await using server = await openServer(settings);
    await using ann = await connect(server, 'ann');

    const wrong = await ann.watch('query ($first: Int!) { tasks(first: $first) { totalCount } }');
    const mutation = await ann.watch('mutation { __typename }');

    expect(wrong.results).toEqual([await ann.ask(wrong.query)]);
    await soon(() => [...wrong.ends, ...mutation.ends]).toEqual(['complete', 'complete']);
  });

  it('costs what the query costs', async () => {
    await using server = await openServer({ ...settings, CLIENT_COST_PER_MINUTE: '100000' });
    await using ann = await connect(server, 'ann');

    const { results } = await ann.watch(
      '{ projects(first: 9000) { nodes { tasks(first: 9000) { nodes { title } } } } }',
    );

    expect(at(results, '0.errors.0.extensions.code')).toBe('OPERATION_TOO_COSTLY');
  });

  it('waits while the watches of its client have no time left, whose requests go on', async () => {
    const pause = vi.spyOn(ClientTime.prototype, 'pause');
    const { charge } = ClientTime.prototype;
    const debts = [rateLimits.clientReserveMilliseconds + 2 * rateLimits.clientDebtMilliseconds];
    vi.spyOn(ClientTime.prototype, 'charge').mockImplementation(function (this: ClientTime, account, milliseconds) {
      charge.call(this, account, account.startsWith('watches') ? (debts.pop() ?? milliseconds) : milliseconds);
    });
    await using server = await openServer({ ...settings, CLIENT_MILLISECONDS_PER_MINUTE: '30000' });
    await using ann = await connect(server, 'ann');
    const [left, other] = [await ann.watch('{ left: load }'), await ann.watch('{ other: load }')];
    const { shows } = await ann.watch('{ load }');

    await write(server, garden, task('1', { hours: 1 }));
    await soon(() => pause.mock.results.some(({ value }) => value !== undefined)).toBe(true);
    for (const { stop } of [left, other]) stop();

    expect(await ann.ask('{ load }')).toEqual({ data: { load: 1 } });
    await shows({ data: { load: 1 } });
  });

  it('shows the admin new collections, and explains the first result', async () => {
    await using server = await openServer(settings);
    await using admin = await connect(server, 'admin');
    const { results } = await admin.watch('{ collections { name } }');
    const explained = await admin.watch('{ tasks { totalCount } }', { extensions: { explain: true } });

    await write(server, ['apples', '1', {}]);

    await soon(() => at(results, '1.data.collections.0.name')).toBe('apples');
    expect(at(explained.messages, '0.extensions.explain.0.collection')).toBe('tasks');
  });

  it('shows whole transactions at a spoke, and waits for a token of the hub', async () => {
    using _ = lowered({ refreshDocuments: 3 });
    await using hub = await openHub({ environment: keys });
    await using spoke = await hub.openSpoke('store-7');
    await using ann = await connect(spoke, 'ann');
    const dishes = (price: number) => Array.from({ length: 20 }, (_, n): Write => ['menu', `d${n}`, { price }]);
    const counted = (totalCount: number) => ({ data: { menu: { totalCount } } });
    const query = '{ menu(where: { price: { eq: 2 } }) { totalCount } }';
    await ann.ask(query, await write(hub, ...dishes(1)));
    const early = await ann.watch(query);
    spoke.link.cut();
    const token = await write(hub, ...dishes(2));

    const late = ann.watch(query, { extensions: { causality: { token } } });
    spoke.link.heal();

    expect((await late).results).toEqual([counted(20)]);
    await soon(() => early.results).toEqual([counted(0), counted(20)]);
  });
});
