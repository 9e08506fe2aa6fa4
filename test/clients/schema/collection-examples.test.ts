/** Each operation that the console's page API offers runs on a real server: as a command, and on a device. */
import { exec } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { createClient, memoryStorage } from '../../../clients/client/client.ts';
import { clientCall, clientSetup, curlCall, type Endpoint, type Example } from '../../../console/src/examples/calls.ts';
import * as t from '../../../definitions/language.ts';
import { adminSecret, tokenOf } from '../../server/identity/tokens.ts';
import { admin, openSite } from '../../server/sinks/site.ts';

const required = true;
const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn };
const collections = {
  teams: t.collection('Team', { number: t.int({ required, unique: true }), likes: t.counter() }, { access }),
  strikes: t.collection(
    'Strike',
    {
      airport: t.string({ required, was: 'Airport Name', pattern: /^[A-Z' $`]+$/ }),
      flightDate: t.date({ required, was: 'Flight Date' }),
      size: t.enumeration('Size', ['SMALL', 'LARGE'], { required, was: 'Wildlife.Size' }),
      team: t.reference('teams', { required, mustExist: true }),
      crews: t.setOf(t.reference('teams'), { required }),
      cost: t.decimal({ required, max: '5' }),
      serial: t.int64({ required, min: 9007199254740993n }),
      seen: t.dateTime({ required }),
      place: t.map({ code: t.string({ required, maxLength: 2 }), visits: t.counter() }, { required }),
      created: t.dateTime({ required, onCreate: t.now }),
      salary: t.int({ read: t.role('boss') }),
    },
    { access, strict: true },
  ),
  links: t.collection('Link', { team: t.reference('teams', { required }) }, { access }),
  hits: t.collection('Hit', { total: t.counter() }, { access }),
  // It takes the names of the generic fields `document` and `documents`.
  documents: t.collection('Document', { mail: t.email({ required }) }, { access }),
  secrets: t.collection(
    'Secret',
    { hash: t.string({ required, was: 'The Hash' }), level: t.enumeration('Level', ['LOW'], { required }) },
    { api: false, strict: true },
  ),
  codes: t.collection('Code', {
    code: t.string({ required, pattern: /^\d{3}$/ }),
    owner: t.id({ onCreate: t.claim('sub') }),
  }),
};

/** Shells and template literals give these characters a meaning. */
const airport = "O'HARE $HOME `PWD`";
const undefinedName = 'it\'s "raw" `data`';
const stored = {
  teams: { _id: 'red', number: 1 },
  strikes: {
    ...{ 'Airport Name': airport, 'Flight Date': '1990-01-08', 'Wildlife.Size': 'LARGE', team: 'red', crews: [] },
    ...{ cost: '1', serial: '9007199254740993', seen: '2026-01-01T00:00:00Z', place: { code: 'IL' } },
  },
  [undefinedName]: { 'Airport.Name': airport },
};

async function openFilled(options: object, settings = {}) {
  const site = await openSite(t.defineCollections(collections, options), settings);
  for (const [c, d] of Object.entries(stored)) {
    const query = 'mutation ($c: String!, $d: JSON!) { upsert(collection: $c, document: $d) { __typename } }';
    const body = JSON.stringify({ query, variables: { c, d }, extensions: { asAdmin: true } });
    const headers = { ...admin, 'content-type': 'application/json' };
    expect(await (await fetch(`${site.url}/graphql`, { method: 'POST', headers, body })).json()).not.toHaveProperty(
      'errors',
    );
  }
  async function examplesOf(collection: string): Promise<readonly Example[]> {
    const query = `query ($collection: String!) {
      replica { inspection { examples(collection: $collection) { title query variables notes isForAdmin } } }
    }`;
    const body = JSON.stringify({ query, variables: { collection }, extensions: { asAdmin: true } });
    const headers = { ...admin, 'content-type': 'application/json' };
    const response = await fetch(`${site.url}/graphql`, { method: 'POST', headers, body });
    return JSON.parse(await response.text()).data.replica.inspection.examples;
  }
  return { url: `${site.url}/graphql`, examplesOf };
}

interface Answered {
  readonly data?: object;
  readonly errors?: unknown;
}

/** A shell splits the command into its arguments. Not every machine has curl, so `fetch` sends them. */
async function byCurl(example: Example, endpoint: Endpoint): Promise<Answered> {
  const env = { TOKEN: await tokenOf({ sub: 'ann' }), ADMIN_SECRET: adminSecret };
  const { stdout } = await promisify(exec)(`curl() { printf '%s\\0' "$@"; }; ${curlCall(example, endpoint)}`, { env });
  const [url = '', ...words] = stdout.split('\0');
  const after = (flag: string) => words.filter((_, place) => words[place - 1] === flag);
  const headers = Object.fromEntries(after('-H').map((header) => header.split(': ')));
  const response = await fetch(url, { method: 'POST', headers, body: after('-d').join() });
  if (headers.Accept === undefined) return JSON.parse(await response.text());
  let text = '';
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk);
    if (/^data: .*\n/m.test(text)) break;
  }
  return JSON.parse(/^data: (.*)/m.exec(text)?.[1] ?? text);
}

/** @param isFilled whether the collection has a document, which the reads must then find */
async function expectStory(
  examples: readonly Example[],
  run: (example: Example) => Promise<Answered>,
  isFilled: boolean,
) {
  const results: unknown[] = [];
  for (const example of examples) {
    const { data = {}, errors } = await run(example);
    expect(errors, `${example.query} ${example.variables}`).toBeUndefined();
    results.push(...Object.values(data));
  }
  const [list, one, live, created, updated, removed] = results;
  const totalCount = isFilled ? 1 : 0;
  expect([list, one !== null, live]).toMatchObject([{ totalCount }, isFilled, { initial: true, totalCount }]);
  for (const written of [created, updated]) expect(Object.values(Object(written))).toMatchObject([{ _id: 'example' }]);
  expect(removed).toEqual({ ids: ['example'] });
}

const open = { JWT_SECRET: '', ADMIN_SECRET: '' };
const narrowed = { api: { generic: false, nonNull: true } };

it.for([
  ['with tokens', { api: { generic: true } }, {}, ['secrets']],
  ['with tokens and without the generic API', narrowed, {}, ['secrets', undefinedName, 'unknown']],
  ['that is open and without the generic API', narrowed, open, ['secrets', undefinedName, 'unknown']],
] as const)('The commands for curl run on a server %s', async ([, options, settings, forAdmin]) => {
  const otherCollections = { access };
  const { url, examplesOf } = await openFilled({ ...options, otherCollections }, settings);

  for (const collection of ['teams', 'strikes', 'links', 'hits', 'documents', 'secrets', undefinedName, 'unknown']) {
    const examples = await examplesOf(collection);
    expect(examples[0]?.isForAdmin, collection).toBe(forAdmin.some((name) => name === collection));
    await expectStory(examples, (one) => byCurl(one, { url, needsToken: settings !== open }), collection in stored);
  }
});

it('The code for tideline/client runs, for a user', async () => {
  const { url, examplesOf } = await openFilled({ api: { generic: true }, otherCollections: { access } });
  const token = await tokenOf({ sub: 'ann' });
  const inNode = (options: { url: string }) => createClient({ ...options, webSocketImpl: WebSocket });

  for (const collection of ['teams', 'strikes', 'hits', undefinedName]) {
    const setup = clientSetup({ url, needsToken: true }).replace(/^import.*/, '');
    const client = new Function('createClient', 'memoryStorage', 'token', `${setup} return client;`)(
      inNode,
      memoryStorage,
      token,
    );
    onTestFinished(() => client.close());
    const run = (example: Example) =>
      new Promise<Answered>((resolve, reject) => {
        const log = (shown: object) => resolve(Array.isArray(shown) ? { errors: shown } : { data: shown });
        const end = example.query.startsWith('subscription') ? '' : 'console.log(errors ?? data);';
        new Function('client', 'console', `return (async () => { ${clientCall(example)} ${end} })();`)(client, {
          log,
        }).catch(reject);
      });
    await client.synced();
    await expectStory(await examplesOf(collection), run, collection in stored);
    await client.synced();
    expect(client.status.get().refused).toEqual([]);
  }
});

it('The examples use the present names and stored values, and say what they cannot know', async () => {
  const { examplesOf } = await openFilled({});
  const [list, , , create] = await examplesOf('strikes');

  expect(JSON.parse(list?.variables ?? '')).toEqual({
    where: { size: { eq: 'LARGE' } },
    orderBy: [{ flightDate: 'DESC' }],
    first: 10,
  });
  expect(create?.query).toContain('createStrike(strike: $strike)');
  expect(JSON.parse(create?.variables ?? '').strike).toMatchObject({ airport: 'A', team: 'red', size: 'SMALL' });
  expect((await examplesOf('codes'))[3]?.notes).toEqual([
    'Replace FILL_IN with a value for code.',
    "Send a user's token: owner takes one of its claims.",
  ]);
});
