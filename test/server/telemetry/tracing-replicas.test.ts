/** Traces that span the replicas of a site. */
import { expect, it, onTestFinished } from 'vitest';
import { defineCollections, webhook } from '../../../definitions/language.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { clientOf, type Environment } from '../../servers/tideline.ts';
import { endpoint, openReceiver, openSite, type Site, user } from '../sinks/site.ts';
import { clientSpanId, openCollector, traceOf } from './collector.ts';
import { addIssue, joinWorkspace, liveIssues, socketTo, team } from './team.ts';

const plain = defineCollections(team);
const hooked = defineCollections(team, { sinks: { crm: webhook({ collections: ['issues'], ...endpoint }) } });
const ada = await user('ada');

async function openRedis() {
  const redis = await startRedis({ appendOnly: false });
  onTestFinished(async () => await redis[Symbol.asyncDispose]());
  return redis;
}

/** Ada reads the issues at b, which has the lease of the sink if there is one. */
async function openPair(
  definitions: object,
  common: Environment,
  atA: Environment = {},
  atB: Environment = {},
  heartbeatMilliseconds = 50,
) {
  const warnings: string[] = [];
  const logger = { info() {}, warn: (_: object, line: string) => void warnings.push(line), error() {} };
  const timing = { heartbeatMilliseconds, retryMilliseconds: [20, 50] } as const;
  const b = await openSite(definitions, { ...common, REPLICA_ID: 'b', ...atB }, { timing, logger });
  if (definitions === hooked) await expect.poll(b.status).toMatchObject({ here: { isDelivering: true } });
  const a = await openSite(definitions, { ...common, REPLICA_ID: 'a', ...atA }, { timing, logger });
  await joinWorkspace(b, 'ada');
  await expect.poll(() => a.run('{ memberships { totalCount } }')).toEqual({ memberships: { totalCount: 1 } });
  const events = socketTo(b, ada).iterate({ query: liveIssues });
  await events.next();
  return { a, b, events, warnings };
}

async function add(site: Site, id: string, headers: Environment): Promise<void> {
  expect((await clientOf(site.url).ask(addIssue(id), {}, { ...ada, ...headers })).errors).toEqual([]);
}

const atWriter = [
  'mutation > commit > append at a',
  'mutation > commit > apply at a',
  'mutation > commit at a',
  'mutation > rules at a',
  'mutation at a',
];
const atReader = ['mutation > commit > apply > deliver at b', 'mutation > commit > apply at b'];

it("follows a member's write from the client to a subscriber and a webhook at another replica", async () => {
  const [redis, collector, receiver] = [await openRedis(), await openCollector(), await openReceiver()];
  const { a, b, events } = await openPair(hooked, {
    REDIS_URL: redis.url,
    ...collector.variables,
    ...receiver.variables,
  });
  const [unsampled, sampled] = [traceOf(1, '00'), traceOf(2)];

  await add(a, 'unsampled', unsampled.headers);
  await events.next();
  await add(a, 'sampled', { ...sampled.headers, tracestate: 'shop=7' });
  await events.next();
  await expect.poll(b.status).toMatchObject({ here: { delivered: 2 } });
  await Promise.all([a.close(), b.close()]);

  expect(collector.tree(unsampled.id)).toEqual([]);
  expect(collector.tree(sampled.id)).toEqual([...atWriter, ...atReader, 'mutation > commit > webhook at b'].sort());
  const spanOf = (name: string) => collector.spans.find((span) => span.traceId === sampled.id && span.name === name);
  expect(spanOf('mutation')).toMatchObject({ parentSpanId: clientSpanId });
  expect(spanOf('deliver')?.attributes).toEqual({ 'graphql.operation.name': 'Issues', 'tideline.readers': 1 });
  expect(receiver.requests.map(({ headers }) => [headers.traceparent, headers.tracestate])).toEqual([
    [undefined, undefined],
    [`00-${sampled.id}-${spanOf('webhook')?.spanId}-01`, 'shop=7'],
  ]);
});

it('keeps the traces of writes that a replica finds in the log before it hears of them', async () => {
  const [redis, collector] = [await openRedis(), await openCollector()];
  // Each heartbeat reads the log.
  const { a, b, events } = await openPair(plain, { REDIS_URL: redis.url, ...collector.variables }, {}, {}, 1);
  const traces = Array.from({ length: 100 }, (_, index) => traceOf(index + 1));

  for (const { id, headers } of traces) {
    await add(a, id, headers);
    await events.next();
  }
  await Promise.all([a.close(), b.close()]);

  for (const { id } of traces) expect(collector.tree(id)).toEqual([...atWriter, ...atReader].sort());
});

it('continues the trace of a journaled write once Redis is back', async () => {
  const [redis, collector] = [await openRedis(), await openCollector()];
  await using proxy = await startProxy(redis);
  const viaProxy = { REDIS_URL: `redis://127.0.0.1:${proxy.port}` };
  const { a, b, events } = await openPair(plain, { REDIS_URL: redis.url, ...collector.variables }, viaProxy);
  const { id, headers } = traceOf(1);
  proxy.cut();
  await expect.poll(a.metrics).toContain('tideline_connected 0');

  await add(a, 'journaled', headers);
  proxy.heal();
  await events.next();
  await expect.poll(a.metrics).toContain('tideline_unsent_transactions 0');
  await Promise.all([a.close(), b.close()]);

  expect(collector.tree(id)).toEqual([...atWriter, 'mutation > commit > apply at a', ...atReader].sort());
});

it.each([
  ['does not trace', { OTEL_SDK_DISABLED: 'true' }],
  ['samples nothing', { OTEL_TRACES_SAMPLER: 'always_off' }],
])('stores nothing of a trace, and ends it before a replica that %s', async (_, atB) => {
  const [redis, collector] = [await openRedis(), await openCollector()];
  const { a, b, events } = await openPair(plain, { REDIS_URL: redis.url, ...collector.variables }, {}, atB);
  const { id, headers } = traceOf(1);
  for (const text of ['', '\n\n', 'x y z', '\xff'.repeat(9_999)]) await redis.client.publish('{tideline}:traces', text);

  await add(a, 'sampled', headers);
  await events.next();

  expect(await b.metrics()).toContain('tideline_malformed_messages_total 0');
  const [stream = ''] = await redis.client.keys('{tideline}:log:*');
  const log = Buffer.concat((await redis.client.xrangeBuffer(stream, '-', '+')).flat(2));
  expect(['sampled', id, Buffer.from(id, 'hex')].map((part) => log.includes(part))).toEqual([true, false, false]);
  await Promise.all([a.close(), b.close()]);
  expect(collector.tree(id)).toEqual(atWriter);
});

it('replicates, and warns once at each replica, if Redis refuses the channel of traces', async () => {
  const [redis, collector] = [await openRedis(), await openCollector()];
  const channels = ['deltas', 'heartbeats', 'transfer*', 'presence*'].map((name) => `&{tideline}:${name}`);
  await redis.client.call('ACL', 'SETUSER', 'narrow', 'on', '>word', '~*', '+@all', 'resetchannels', ...channels);
  const REDIS_URL = `redis://narrow:word@127.0.0.1:${redis.port}`;
  const { a, b, events, warnings } = await openPair(plain, { REDIS_URL, ...collector.variables });
  const { id, headers } = traceOf(1);

  await add(a, 'sampled', headers);
  await events.next();
  await Promise.all([a.close(), b.close()]);

  expect(collector.tree(id)).toEqual(atWriter);
  expect(warnings.filter((line) => /channel|not connected/.test(line))).toEqual(
    Array(2).fill('Redis refuses the channel of traces: they end at this replica'),
  );
});
