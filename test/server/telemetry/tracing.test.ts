/** The traces of one server. */
import { expect, it } from 'vitest';
import { tracingLimits } from '../../../common/limits/telemetry.ts';
import { defineCollections, webhook } from '../../../definitions/language.ts';
import { clientOf } from '../../servers/tideline.ts';
import { admin, endpoint, openReceiver, openSite, user } from '../sinks/site.ts';
import { clientSpanId, openCollector, traceOf } from './collector.ts';
import { addIssue, joinWorkspace, liveIssues, socketTo, team } from './team.ts';

const plain = defineCollections(team);
const timing = { heartbeatMilliseconds: 50 };
const ada = await user('ada');

const post = (url: string, headers: object, body: object) =>
  fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });

it('continues the trace of a client through each transport, by the conventions for GraphQL', async () => {
  const collector = await openCollector();
  const site = await openSite(plain, { ...collector.variables, REPLICA_ID: 'a' });
  await joinWorkspace(site, 'ada');
  const [http, socket, rest, live, stream] = [traceOf(1), traceOf(2), traceOf(3), traceOf(4), traceOf(5)];
  const client = socketTo(site, ada);

  const query =
    'query List($first: Int = 5) { all: issues(first: $first, where: { title: { eq: "x" } }) { totalCount } }';
  await clientOf(site.url).ask(query, {}, { ...ada, ...http.headers });
  await client.iterate({ query: addIssue('i'), extensions: socket.headers }).next();
  await post(`${site.url}/api/v1/store/find`, { ...ada, ...rest.headers }, { collection: 'issues' });
  await client.iterate({ query: liveIssues, extensions: live.headers }).next();
  await post(`${site.url}/graphql`, { ...ada, ...stream.headers, accept: 'text/event-stream' }, { query: liveIssues });
  await site.close();

  expect(collector.spans.find(({ traceId }) => traceId === http.id)).toMatchObject({
    name: 'query',
    kind: 2,
    parentSpanId: clientSpanId,
    resource: { 'service.name': 'tideline' },
    attributes: {
      'graphql.operation.type': 'query',
      'graphql.operation.name': 'List',
      'graphql.document':
        'query List($first: Int = ?) { issues(first: $first, where: { title: { eq: ? } }) { totalCount } }',
    },
  });
  expect(collector.tree(socket.id)).toContain('mutation > commit > append at a');
  expect([rest, live, stream].map(({ id }) => collector.tree(id))).toEqual([
    ['query at a'],
    ['subscription at a'],
    ['subscription at a'],
  ]);
});

it.each([
  ['parentbased_traceidratio', ['00f067aa0ba902b7']],
  ['traceidratio', []],
])('records nothing at a share of 0, unless the sampler %s follows a client', async (OTEL_TRACES_SAMPLER, parents) => {
  const collector = await openCollector();
  const site = await openSite(plain, { ...collector.variables, OTEL_TRACES_SAMPLER, OTEL_TRACES_SAMPLER_ARG: '0' });

  for (const headers of [{}, traceOf(1).headers, traceOf(2, '00').headers])
    await site.run('{ __typename }', { ...admin, ...headers });
  await site.close();

  expect(collector.spans.map(({ parentSpanId }) => parentSpanId)).toEqual(parents);
});

it('lets a web page send traceparent', async () => {
  const site = await openSite(plain, { CORS_ORIGINS: 'https://app.example.org' });
  const asked = { 'access-control-request-method': 'POST', 'access-control-request-headers': 'traceparent,tracestate' };

  const { headers } = await fetch(`${site.url}/graphql`, {
    method: 'OPTIONS',
    headers: { origin: 'https://app.example.org', ...asked },
  });

  expect(headers.get('access-control-allow-headers')).toBe('traceparent,tracestate');
});

it('begins a new trace after a malformed traceparent', async () => {
  const collector = await openCollector();
  const site = await openSite(plain, collector.variables);
  const { traceparent } = traceOf(1).headers;
  const zero = `00-${'0'.repeat(32)}-${clientSpanId}-01`;
  const malformed = [7, {}, '', zero, `${traceparent}-x`, traceparent.toUpperCase(), traceparent.replace('00', 'ff')];

  for (const traceparent of malformed)
    await post(`${site.url}/graphql`, admin, { query: '{ __typename }', extensions: { traceparent, tracestate: 1 } });
  await site.close();

  // OTLP's JSON may leave out a member that has its default value.
  expect(collector.spans.map(({ parentSpanId, status }) => [parentSpanId, status.code ?? 0])).toEqual(
    malformed.map(() => [undefined, 0]),
  );
});

it('tells of failures by their codes, and exports no value', async () => {
  const collector = await openCollector();
  const receiver = await openReceiver((response, _, count) => response.writeHead(count > 1 ? 200 : 500).end('marker'));
  const hooked = defineCollections(team, { sinks: { crm: webhook({ collections: ['issues'], ...endpoint }) } });
  const HOOK_URL = `${receiver.url.replace('//', '//marker:marker@')}/marker?key=marker`;
  const site = await openSite(hooked, { ...collector.variables, ...receiver.variables, HOOK_URL }, { timing });
  const [{ ask }, member] = [clientOf(site.url), await user('marker')];
  await joinWorkspace(site, 'marker');
  const subscription = 'subscription { issues(where: { title: { eq: "marker" } }) { nodes { id title } } }';
  await socketTo(site, member).iterate({ query: subscription }).next();

  await ask(addIssue('marker'), {}, { ...member, 'idempotency-key': 'marker-marker-marker', baggage: 'a=marker' });
  await ask('mutation { updateIssue(id: "marker", set: { title: "marker" }) { __typename } }', {}, member);
  await ask(addIssue('marker2', 'marker'), {}, member);
  await ask(
    'mutation ($id: ID!) { updateIssue(id: $id, set: { title: "marker" }) { __typename } }',
    { id: 'marker3' },
    member,
  );
  await ask('query ($first: Int) { issues(first: $first) { totalCount } }', { first: 'marker' }, member);
  await ask('{ marker }', {}, member);
  await ask('{ "marker', {}, member);
  const everyPlace = `# marker
    "marker" mutation ("marker" $id: ID = "marker") {
      marker: upsert(collection: "marker", document: { _id: $id, marker: ["""marker""", 987654321987] }) { ...F }
    }
    "marker" fragment F on DocumentPayload { document { marker: _id } }`;
  expect((await ask(everyPlace, {}, admin)).errors).toEqual([]);
  await post(`${site.url}/api/v1/store/find`, admin, { collection: 'marker', search: 'marker' });
  await expect.poll(site.status).toMatchObject({ here: { delivered: 2 } });
  await site.close();

  const failed = collector.spans.filter(({ status }) => status.code === 2);
  expect(failed.map(({ name, attributes }) => `${name} ${attributes['error.type']}`).sort()).toEqual([
    'GraphQL Operation GRAPHQL_PARSE_FAILED',
    'GraphQL Operation GRAPHQL_VALIDATION_FAILED',
    'mutation DOCUMENT_NOT_FOUND',
    'mutation FORBIDDEN',
    'query BAD_USER_INPUT',
    'query BAD_USER_INPUT',
    'rules FORBIDDEN',
    'webhook 500',
  ]);
  const exported = Buffer.concat(collector.requests.map(({ body }) => body)).toString();
  expect(exported).toContain('"deliver"');
  expect(exported).not.toMatch(/marker|987654321987|eyJ|whsec|secret/i);
});

it('links the webhook of a batch to each of its writes', async () => {
  const [collector, receiver] = [await openCollector(), await openReceiver()];
  const crm = webhook({ collections: ['issues'], batch: 10, ...endpoint });
  const variables = { ...collector.variables, ...receiver.variables };
  const site = await openSite(defineCollections(team, { sinks: { crm } }), variables, { timing });
  const traces = [traceOf(1), traceOf(2), traceOf(3)];

  await site.steer('/crm/pause');
  for (const { id, headers } of traces) await site.run(addIssue(id), { ...admin, ...headers });
  await site.steer('/crm/resume');
  await expect.poll(site.status).toMatchObject({ here: { delivered: 3 } });
  await site.close();

  const sent = collector.spans.filter(({ name }) => name === 'webhook');
  expect(sent.map((span) => [span, ...span.links].map(({ traceId }) => traceId))).toEqual([traces.map(({ id }) => id)]);
});

it('counts all events of a write, and has spans for only some', async () => {
  const collector = await openCollector();
  const site = await openSite(plain, collector.variables);
  const client = socketTo(site, admin);
  const count = tracingLimits.deliveries + 2;
  for (let first = 1; first <= count; first += 1)
    await client.iterate({ query: `subscription { issues(first: ${first}) { nodes { id } } }` }).next();

  await site.run(addIssue('i'));
  await expect.poll(site.metrics).toContain(`tideline_delivery_seconds_count ${count}`);
  await site.close();

  expect(collector.spans.filter(({ name }) => name === 'deliver')).toHaveLength(tracingLimits.deliveries);
  expect(collector.spans.find(({ name }) => name === 'apply')?.attributes).toMatchObject({ 'tideline.events': count });
});

it('serves without traces, and warns, if the variables were set for a program that speaks gRPC', async () => {
  const collector = await openCollector();
  const lines: string[] = [];
  const note = (_: object, line: string) => void lines.push(line);
  const variables = { ...collector.variables, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' };
  const site = await openSite(plain, variables, { logger: { info: note, warn: note, error: note } });

  await site.run(addIssue('i'));
  await site.close();

  expect(lines).toContain('tracing is off: correct its variables, or set OTEL_SDK_DISABLED=true');
  expect(collector.requests).toEqual([]);
});

it('logs the outage of a collector once, and serves and closes without it', async () => {
  let status: number | undefined = 404;
  const collector = await openCollector(() => status);
  const lines: string[] = [];
  const note = (_: object, line: string) => void (line.includes('collector') && lines.push(line));
  const logger = { info: note, warn: note, error: note };
  const site = await openSite(plain, collector.variables, { logger });
  const exportOne = async () => {
    const before = collector.requests.length;
    await site.run('{ __typename }');
    await expect.poll(() => collector.requests.length).toBeGreaterThan(before);
  };

  for (status of [404, 404, 200, undefined]) await exportOne();
  await site.run(addIssue('i'));
  await site.close();

  expect(lines).toEqual(['the collector takes no spans: they are dropped', 'the collector takes spans again']);
});
