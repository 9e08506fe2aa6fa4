/** A plugin's status 429 or 503 asks for a later attempt, from any hook and over any transport. */
import { GraphQLError, type GraphQLErrorExtensions } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { handled } from '../../../common/handled.ts';
import { secondsIn } from '../../../server/plugins/later.ts';
import { allowAnswer } from '../../servers/failure-guard.ts';
import { soon } from '../watched-queries/watchers.ts';
import type { SitePlugin } from './collections.ts';
import { openSite, type Site, type User } from './site.ts';

let refusal: { readonly place: string; readonly extensions: GraphQLErrorExtensions } | undefined;

function refuseIn(place: string): void {
  if (refusal?.place === place) throw new GraphQLError('not now', { extensions: refusal.extensions });
}

const refusing: SitePlugin = {
  onRequest({ endResponse }) {
    if (refusal?.place === 'response') endResponse(new Response(null, refusal.extensions.http));
    refuseIn('onRequest');
  },
  onRequestParse: () => refuseIn('onRequestParse'),
  onParams({ setResult }) {
    const { http, ...extensions } = refusal?.extensions ?? {};
    if (refusal?.place === 'result')
      setResult({ errors: [new GraphQLError('not now', { extensions })], extensions: { http } });
    refuseIn('onParams');
  },
  onContextBuilding({ context }) {
    // The custom resolver of `mood` returns this member.
    Object.assign(context, { mood: handled(Promise.resolve('resolver').then(refuseIn)) });
  },
  onExecute: () => refuseIn('onExecute'),
  onSubscribe: () => refuseIn('onSubscribe'),
  onSchemaChange({ schema }) {
    const { mood } = schema.getType('Task').getFields();
    const { resolve } = mood;
    mood.resolve = async (...given: unknown[]) => {
      refuseIn('wrapper');
      return resolve(...given);
    };
  },
};

let site: Site;
let ann: User;
beforeAll(async () => {
  site = await openSite([refusing]);
  ann = await site.user('ann');
});
afterAll(async () => {
  for (const one of [ann, site]) await one[Symbol.asyncDispose]();
});

const query = '{ task(id: "dig") { mood } }';
const headers = { 'retry-after': '7' };

async function overSocket(query: string): Promise<unknown> {
  const { messages } = ann.overSocket({ query });
  await soon(() => messages.length).toBeGreaterThan(0);
  const [first] = messages;
  return Array.isArray(first) ? { errors: first } : first;
}

describe.each([
  { status: 429, own: {}, code: 'RATE_LIMITED', retry: 'same' },
  { status: 503, own: {}, code: 'SERVER_BUSY', retry: 'elsewhere' },
  { status: 429, own: { code: 'QUOTA' }, code: 'QUOTA', retry: 'same' },
])('The status $status, with the code $code,', ({ status, own, code, retry }) => {
  const extensions = { ...own, http: { status, headers } };
  const later = { errors: [{ extensions: { code, retry, retryAfterSeconds: 7 } }] };

  it.each(['onRequest', 'onRequestParse', 'onParams', 'result', 'onExecute', 'wrapper'])(
    'is temporary in %s',
    async (place) => {
      allowAnswer(503, '/graphql');
      refusal = { place, extensions };
      const response = await ann.post({ query });
      expect(await response.json()).toMatchObject(later);
      expect([response.status, response.headers.get('retry-after')]).toEqual([status, '7']);
      expect(await overSocket(query)).toMatchObject(later);
    },
  );

  it('is temporary in a batch, at a REST route, and for a subscription', async () => {
    allowAnswer(503, '/api');
    refusal = { place: 'onExecute', extensions };
    expect(await ann.ask([{ query }, { query }])).toMatchObject([later, later]);
    const response = await ann.post({ collection: 'tasks' }, '/api/v1/store/find');
    expect(await response.json()).toMatchObject(later);
    expect([response.status, response.headers.get('retry-after')]).toEqual([status, '7']);
    refusal = { place: 'onSubscribe', extensions };
    expect(await overSocket('subscription { tasks { nodes { title } } }')).toMatchObject(later);
  });
});

it.each([
  [429, headers, { code: 'RATE_LIMITED', retryAfterSeconds: 7 }],
  [429, {}, { code: 'RATE_LIMITED', retry: 'same', retryAssumed: true }],
  [503, {}, { code: 'SERVER_BUSY', retryAfterSeconds: 1 }],
])("A plugin's own response %d with %j is temporary on a socket", async (status, headers, extensions) => {
  refusal = { place: 'response', extensions: { http: { status, headers } } };
  expect(await overSocket(query)).toMatchObject({ errors: [{ extensions }] });
});

it.each([
  { place: 'onExecute', extensions: { http: { status: 402 } } },
  { place: 'onExecute', extensions: { retry: 'never', http: { status: 429 } } },
  { place: 'resolver', extensions: { http: { status: 429 } } },
])('%j is final', async (given) => {
  refusal = given;
  const final = { errors: [{ extensions: { code: 'BAD_USER_INPUT', retry: 'never' } }] };
  expect(await ann.ask({ query })).toMatchObject(final);
  expect(await overSocket(query)).toMatchObject(final);
});

it.each([
  [{ http: { status: 429 } }, { code: 'RATE_LIMITED', retry: 'same', retryAssumed: true }],
  [
    { code: 'QUOTA', http: { status: 429 } },
    { code: 'QUOTA', retry: 'same', retryAssumed: true },
  ],
  [{ http: { status: 408 } }, { code: 'BAD_USER_INPUT', retry: 'never', retryAssumed: true }],
])('the server invents no wait for %j', async (extensions, shown) => {
  refusal = { place: 'onExecute', extensions };
  const response = await ann.post({ query });
  expect([response.status, response.headers.get('retry-after')]).toEqual([extensions.http.status, null]);
  const answer = { errors: [{ message: 'not now', extensions: shown }] };
  expect(await response.json()).toEqual(answer);
  expect(await overSocket(query)).toEqual(answer);
});

it('The code RATE_LIMITED alone sends no Retry-After', async () => {
  refusal = { place: 'onExecute', extensions: { code: 'RATE_LIMITED' } };
  const response = await ann.post({ query });
  expect([response.status, response.headers.get('retry-after')]).toEqual([429, null]);
});

it.each([
  ['20', 20],
  ['20s', 20],
  ['500ms', 1],
  ['2500 milliseconds', 3],
  ['2 Minutes', 120],
  ['1.5h', 5_400],
  ['1d', 86_400],
  ['Thu, 01 Jan 1970 00:00:30 GMT', 30],
  ['-5', undefined],
  ['soon', undefined],
  ['', undefined],
])('Retry-After: %j means %s seconds', (header, seconds) => {
  expect(secondsIn(header, 0)).toBe(seconds);
});
