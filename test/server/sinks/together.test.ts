/** Sinks with the other features of definitions, and within an application. */
import { expect, it, onTestFinished } from 'vitest';
import {
  claim,
  collection,
  defineCollections,
  feed,
  id,
  int64,
  list,
  map,
  mapOf,
  reference,
  sequence,
  setOf,
  signedIn,
  sink,
  string,
  webhook,
} from '../../../definitions/language.ts';
import { createTideline } from '../../../server/embedded.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { silentLogger as logger } from '../../servers/silent-logger.ts';
import { openWorld, settled } from '../../world/present.ts';
import { endpoint, idsIn, sources, user } from './site.ts';
import { openReceiver, openSite } from './world-site.ts';

it('shows sets, sequences, values of the server, nested integers and cascades', async () => {
  await openWorld();
  const all = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
  const fields = {
    team: reference('teams', { onRemove: 'removeDependents' }),
    number: sequence({ per: 'team' }),
    labels: setOf(string()),
    author: id({ onCreate: claim('sub') }),
    sizes: map({ all: list(int64(), { was: 'each' }), byName: mapOf(int64()) }),
  };
  const receiver = await openReceiver();
  const site = await openSite(
    defineCollections(
      {
        teams: collection('Team', { name: string() }, { access: all }),
        issues: collection('Issue', fields, { access: all }),
      },
      { sinks: { crm: webhook({ collections: ['issues'], ...endpoint }) } },
    ),
    receiver.variables,
  );
  const ada = await user('ada');

  for (const field of [
    'upsertTeam(team: { _id: "t" })',
    'upsertIssue(issue: { _id: "i", team: "t", sizes: { all: ["1", "9007199254740993"], byName: { a: 2 } } })',
    'updateIssue(id: "i", add: { labels: ["ux", "bug"] })',
    'removeTeam(id: "t")',
  ])
    await site.run(`mutation { ${field} { __typename } }`, ada);

  await settled();
  expect(receiver.ids()).toEqual(['i', 'i', 'i']);
  const sizes = { all: ['1', '9007199254740993'], byName: { a: '2' } };
  const after = { _id: 'i', team: 't', number: 1, labels: [], author: 'ada', sizes };
  expect(receiver.requests.flatMap(({ events }) => events)).toMatchObject([
    { subject: 'ada', changes: [{ kind: 'created', paths: expect.arrayContaining(['sizes.all']), after }] },
    { subject: 'ada', changes: [{ paths: ['labels'], after: { ...after, labels: ['bug', 'ux'] } }] },
    { subject: 'ada', changes: [{ kind: 'removed' }] },
  ]);
});

it("holds a handler's writes to sequences and to beforeCommit", async () => {
  allowLoggedError('an event has become a dead letter');
  await openWorld();
  const tickets = collection(
    'Ticket',
    { number: sequence(), note: string() },
    { beforeCommit: ({ after }) => (after?.note === 'bad' ? { code: 'BAD', message: 'not this one' } : undefined) },
  );
  const site = await openSite(
    defineCollections(
      { ...sources, tickets },
      {
        sinks: {
          desk: sink({
            collections: ['notes'],
            deadLetterAfter: 1,
            handle: (event, { transaction }) =>
              transaction(({ upsert }) => upsert('tickets', { note: idsIn([event]).join() })),
          }),
        },
      },
    ),
  );

  await site.write('a', 'bad', 'b');

  await settled();
  expect(await site.status()).toMatchObject({ deadLetters: 1, here: { delivered: 2 } });
  expect(await site.run('{ tickets(orderBy: { number: ASC }) { nodes { number note } } }')).toEqual({
    tickets: {
      nodes: [
        { number: 1, note: 'a' },
        { number: 2, note: 'b' },
      ],
    },
  });
});

it('shows a user neither a collection with api: false, nor a field that a filter hides', async () => {
  await openWorld();
  const access = { read: signedIn };
  const people = collection('Person', { mail: string({ read: signedIn({ _id: { eq: claim('sub') } }) }) }, { access });
  const site = await openSite(
    defineCollections(
      { people, keys: collection('Key', { hash: string() }, { access, api: false }) },
      { sinks: { all: feed({ collections: ['people', 'keys'], read: signedIn }) } },
    ),
  );
  await site.run(`mutation {
    a: upsertPerson(person: { _id: "ada", mail: "of ada" }) { __typename }
    b: upsertPerson(person: { _id: "bo", mail: "of bo" }) { __typename }
    upsert(collection: "keys", document: { hash: "h" }) { __typename }
  }`);

  const response = await fetch(`${site.url}/events/all`, { headers: await user('ada') });

  expect(JSON.parse(await response.text()).changes).toMatchObject([
    { paths: ['mail'], after: { _id: 'ada', mail: 'of ada' } },
    { paths: [], after: { _id: 'bo', mail: null } },
  ]);
});

it('runs handlers, and streams events through fetch, within an application', async () => {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  const got: string[] = [];
  const collections = defineCollections(sources, {
    sinks: { mail: sink({ collections: ['notes'], handle: (event) => got.push(...idsIn([event])) }) },
  });
  const tideline = await createTideline({ collections, dataDir: folder.path, logger, access: 'open' });
  onTestFinished(tideline.close);
  await tideline.ready;
  const accept = { accept: 'text/event-stream' };
  const stream = await tideline.fetch(new Request('http://localhost/events/mail', { headers: accept }));
  const body = JSON.stringify({ query: 'mutation { upsertNote(note: { _id: "a" }) { __typename } }' });
  const headers = { 'content-type': 'application/json' };

  await tideline.fetch(new Request('http://localhost/graphql', { method: 'POST', headers, body }));

  let text = '';
  for await (const chunk of stream.body ?? []) {
    text += Buffer.from(chunk);
    if (text.includes('data:')) break;
  }
  expect(text).toContain('"id":"a"');
  await expect.poll(() => got).toEqual(['a']);
});
