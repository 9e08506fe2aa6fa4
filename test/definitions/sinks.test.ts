import { expect, expectTypeOf, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  collection,
  defineCollections,
  feed,
  int,
  signedIn,
  sink,
  string,
  webhook,
} from '../../definitions/language.ts';

const sources = { issues: collection('Issue', { title: string() }), votes: collection('Vote', { points: int() }) };

it('gives handlers and filters the types of their collections', () => {
  const collections = defineCollections(sources, {
    sinks: {
      mail: sink({
        collections: ['issues'],
        async handle({ changes }, { transaction }) {
          expectTypeOf(changes.map(({ after }) => after?.title)).toEqualTypeOf<(string | null | undefined)[]>();
          const points = await transaction((writer) => writer.upsert('votes', { points: 1 }).points);
          expectTypeOf(points).toEqualTypeOf<number | null | undefined>();
        },
      }),
      search: sink({
        collections: ['votes'],
        handleBatch: (events) => expectTypeOf(events[0]?.changes[0]?.collection).toEqualTypeOf<'votes' | undefined>(),
      }),
      crm: webhook({
        collections: ['issues', 'votes'],
        filter: (change) => change.collection === 'issues' || change.after?.points === 3,
        urlFrom: 'CRM_URL',
        secretFrom: 'CRM_SECRET',
      }),
      all: feed({ collections: ['votes'], read: signedIn }),
    },
  });

  expect(checkDefinitions(collections).sinks).toMatchObject([
    { name: 'mail', before: false, target: { kind: 'sink', batch: undefined, timeoutMilliseconds: 30_000 } },
    { name: 'search', target: { kind: 'sink', batch: 100 } },
    { name: 'crm', collections: ['issues', 'votes'], target: { kind: 'webhook', urlFrom: 'CRM_URL' } },
    { name: 'all', read: { to: 'signedIn' }, target: undefined },
  ]);
});

const handle = () => {};
const hook = { urlFrom: 'URL', secretFrom: 'SECRET' };

it.each([
  ['sink', { collections: ['isues'], handle }, 'the collection isues is not defined: did you mean issues?'],
  ['sink', { collections: [], handle }, 'collections must be a list of at least one name'],
  ['sink', {}, 'it needs one function'],
  ['sink', { handle, handleBatch: handle }, 'it needs one function'],
  ['sink', { handle, batch: 5 }, 'batch needs handleBatch'],
  ['sink', { handle, befor: true }, 'befor is not an option of a sink: did you mean before?'],
  ['sink', { handle, filter: { title: { eq: 'a' } } }, 'filter must be a function'],
  ['sink', { handle, role: signedIn }, 'role must be the name of a role'],
  ['webhook', { urlFrom: 'A', secretFrom: 'B', batchKibibytes: 90 }, 'batchKibibytes needs batch'],
  ['webhook', { urlFrom: 'A', secretFrom: 'B', batch: 9, batchKibibytes: 0 }, 'batchKibibytes must be'],
  ['sink', { handle, deadLetterAfter: 0 }, 'deadLetterAfter must be a whole number'],
  ['sink', { handle, timeoutSeconds: Number.NaN }, 'timeoutSeconds must be a number above 0'],
  ['webhook', { ...hook, batch: 1_001 }, 'batch must be a whole number from 1 to 1000'],
  ['webhook', { ...hook, urlFrom: 'http://127.0.0.1/' }, 'urlFrom must be the name of an environment variable'],
  ['webhook', { ...hook, secretFrom: 'whsec_abc' }, 'secretFrom must be the name of an environment variable'],
  ['feed', { read: signedIn(true) }, 'read must be anyone, signedIn or'],
  ['feed', { keepHours: '1' }, 'keepHours must be a number above 0'],
  ['sink', { handle, runsAt: 'shops' }, "runsAt must be 'hub', 'spokes' or 'everywhere'"],
  ['feed', { handle }, 'handle is not an option of a feed'],
] as const)('refuses a %s with %j', (kind, options, problem) => {
  const sinks = { mail: { kind, options: { collections: ['issues'], ...options } } };

  expect(() => checkDefinitions(defineCollections(sources, { sinks }))).toThrow(`sink "mail": ${problem}`);
});

it('refuses a name that does not fit into a URL', () => {
  const collections = defineCollections(sources, { sinks: { 'a/b': feed({ collections: ['issues'] }) } });

  expect(() => checkDefinitions(collections)).toThrow('its name must begin with a letter');
});
