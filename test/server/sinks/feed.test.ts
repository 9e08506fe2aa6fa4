import * as fc from 'fast-check';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { sinkLimits } from '../../../common/limits/sinks.ts';
import {
  claim,
  collection,
  defineCollections,
  feed,
  id,
  reference,
  role,
  type SinkEvent,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { scaled } from '../../seed.ts';
import type { Environment } from '../../servers/tideline.ts';
import { openWorld, settled } from '../../world/present.ts';
import { admin, idsIn, sources, user } from './site.ts';
import { openSite, type Site } from './world-site.ts';

beforeEach(openWorld);

type Line = SinkEvent & { readonly cursor: string };

const notes = defineCollections(sources, {
  sinks: { all: feed({ collections: ['notes'] }), open: feed({ collections: ['copies'], read: signedIn }) },
});

async function pull({ url }: Site, path: string, headers: Environment = admin) {
  const response = await fetch(`${url}/events/${path}`, { headers });
  const events: Line[] = (await response.text()).split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
  return { status: response.status, cursor: response.headers.get('event-cursor'), events };
}

async function stream({ url }: Site, path: string, headers: Environment = admin) {
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const options = { headers: { ...headers, accept: 'text/event-stream' }, signal: ended.signal };
  const { status, body } = await fetch(`${url}/events/${path}`, options);
  let text = '';
  const decoder = new TextDecoder();
  const write = (chunk: Uint8Array) => {
    text += decoder.decode(chunk);
  };
  const closed = body?.pipeTo(new WritableStream({ write })).catch(() => {});
  const events = (): Line[] =>
    [...text.matchAll(/^id: (.*)\ndata: (.*)\n\n/gm)].map(([, cursor, json = '']) => ({ ...JSON.parse(json), cursor }));
  return { status, events, closed };
}

it('serves pages of events after a cursor', async () => {
  const site = await openSite(notes);
  await site.write('a', 'b', 'c');

  const first = await pull(site, 'all?limit=2');
  const second = await pull(site, `all?after=${first.cursor}`);
  const third = await pull(site, `all?after=${second.cursor}`);

  expect([first, second, third].map(({ events }) => idsIn(events))).toEqual([['a', 'b'], ['c'], []]);
  expect([third.cursor, (await pull(site, 'all?after=now')).cursor]).toEqual([second.cursor, second.cursor]);
  expect(idsIn((await pull(site, `all?after=${first.events[0]?.cursor}`)).events)).toEqual(['b', 'c']);
});

it('streams events as they come, resumes after Last-Event-ID, and ends with the server', async () => {
  const site = await openSite(notes);
  await site.write('a');
  const first = await stream(site, 'all');
  await site.write('b');
  await settled();
  expect(idsIn(first.events())).toEqual(['a', 'b']);

  const resumed = await stream(site, 'all?after=now', { ...admin, 'last-event-id': `${first.events()[0]?.cursor}` });

  await settled();
  expect(idsIn(resumed.events())).toEqual(['b']);
  await site.server.stop();
  await Promise.all([first.closed, resumed.closed]);
});

it('refuses readers whom the sink does not name, and cursors that it cannot continue', async () => {
  const site = await openSite(notes);
  const ada = await user('ada');
  const { cursor: foreign } = await pull(site, 'open');
  const refusal = async (path: string, headers?: Environment) => {
    const { status, events } = await pull(site, path, headers);
    return `${status} ${JSON.stringify(events).match(/"code":"(\w+)"/)?.[1]}`;
  };

  expect(await pull(site, 'all', ada)).toEqual(await pull(site, 'none', ada));
  expect(await refusal('all', ada)).toBe('404 NOT_FOUND');
  expect(await refusal('open', {})).toBe('401 UNAUTHENTICATED');
  expect(await refusal('all?after=nonsense')).toBe('400 BAD_USER_INPUT');
  expect(await refusal('all?limit=0')).toBe('400 BAD_USER_INPUT');
  expect(await refusal(`all?after=${foreign}`)).toBe('410 HISTORY_UNAVAILABLE');
  expect((await fetch(`${site.url}/sinks`, { headers: ada })).status).toBe(401);
});

it('limits the streams of one client', async () => {
  const site = await openSite(notes);
  const ada = await user('ada');
  const most = sinkLimits.feedStreamsOfClient;

  const streams = await Promise.all(Array.from({ length: most + 1 }, () => stream(site, 'open', ada)));

  expect(streams.map(({ status }) => status).sort()).toEqual([...Array(most).fill(200), 429]);
});

const ofMyTeam = signedIn({ team: { is: { members: { some: { user: { eq: claim('sub') } } } } } });
const teams = defineCollections(
  {
    teams: collection('Team', { name: string() }),
    members: collection('Member', { team: reference('teams', { reverse: 'members' }), user: id() }),
    cards: collection(
      'Card',
      { team: reference('teams'), text: string(), secret: string({ read: role('boss') }) },
      { access: { read: ofMyTeam, update: signedIn } },
    ),
  },
  {
    sinks: {
      cards: feed({
        collections: ['cards'],
        before: true,
        read: signedIn,
        filter: ({ after }) => after?.secret !== '1',
      }),
    },
  },
);

const write = fc.record({
  card: fc.constantFrom('x', 'y'),
  team: fc.constantFrom('mine', 'other', undefined),
  text: fc.constantFrom('a', 'b', undefined),
  isRemoval: fc.constantFrom(false, false, false, true),
});

it('shows a member the same events in two worlds that differ in what the member may not see', async () => {
  const site = await openSite(teams);
  const ada = await user('ada');
  await site.run(`mutation {
    a: upsertTeam(team: { _id: "mine" }) { __typename }
    b: upsertTeam(team: { _id: "other" }) { __typename }
    upsertMember(member: { team: "mine", user: "ada" }) { __typename }
  }`);
  const upsert = (fields: object) => {
    const given = Object.entries(fields).flatMap(([name, value]) => (value ? `${name}: "${value}"` : []));
    return site.run(`mutation { upsertCard(card: { ${given} }) { __typename } }`);
  };
  const remove = (card: string) => site.run(`mutation { removeCard(id: "${card}") { __typename } }`);
  let seenChanges = 0;

  await fc.assert(
    fc.property(fc.array(write, { minLength: 2, maxLength: 6 }), async (writes) => {
      const worlds: unknown[] = [];
      for (const hasSecrets of [false, true]) {
        const { cursor } = await pull(site, 'cards?after=now');
        for (const [index, { card, isRemoval, ...fields }] of writes.entries()) {
          if (isRemoval) await remove(card);
          else await upsert({ _id: card, ...fields, secret: hasSecrets && `${index}` });
          if (hasSecrets && !isRemoval) await upsert({ _id: card, secret: `${index + 1}` });
          if (hasSecrets) await upsert({ _id: 'hidden', team: 'other', text: `${index}` });
        }
        for (const card of ['x', 'y']) await remove(card);
        const { events } = await pull(site, `cards?after=${cursor}`, ada);
        const changes = events.flatMap((event) => event.changes);
        for (const document of changes.flatMap(({ before, after }) => [before ?? [], after ?? []].flat()))
          expect(document).toMatchObject({ team: 'mine', secret: null });
        seenChanges += changes.length;
        worlds.push(events.map(({ subject, changes }) => ({ subject, changes })));
      }
      expect(worlds[1]).toEqual(worlds[0]);
    }),
    { numRuns: scaled(15) },
  );
  expect(seenChanges).toBeGreaterThan(0);
});

it('tells a user the author only of their own writes', async () => {
  const access = { read: signedIn, create: signedIn };
  const ballots = { ballots: collection('Ballot', { choice: string() }, { access }) };
  const site = await openSite(
    defineCollections(ballots, { sinks: { votes: feed({ collections: ['ballots'], read: signedIn }) } }),
  );
  const [ada, bo] = [await user('ada'), await user('bo')];
  for (const voter of [ada, bo])
    await site.run('mutation { upsertBallot(ballot: { choice: "a" }) { __typename } }', voter);

  const subjectsFor = async (reader: Environment) =>
    (await pull(site, 'votes', reader)).events.map((one) => one.subject);

  expect(await subjectsFor(ada)).toEqual(['ada', null]);
  expect(await subjectsFor(admin)).toEqual(['ada', 'bo']);
});
