/** What the history and the feeds of a clinic keep from visitors, from nurses and from the next ward. */
import * as fc from 'fast-check';
import { createClient } from 'graphql-ws';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import {
  anyone,
  boolean,
  claim,
  collection,
  defineCollections,
  feed,
  id,
  reference,
  role,
  setOf,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';
import { scaled } from '../../seed.ts';
import { admin, user } from '../../server/sinks/site.ts';
import { openPeer, openSite, type Site } from '../../server/sinks/world-site.ts';
import { openWorld } from '../../world/present.ts';

const me = { eq: claim('sub') };
const inMyWard = { ward: { is: { posts: { some: { user: me } } } } };
const asDoctor = { ward: { is: { posts: { some: { user: me, rank: { eq: 'doctor' } } } } } };
const onChart = (access: object) => (type: string) =>
  collection(type, { chart: reference('charts'), text: string() }, { access: { ...access, history: signedIn } });
const sources = {
  wards: collection('Ward', { name: string() }),
  posts: collection('Post', { ward: reference('wards', { reverse: 'posts' }), user: id(), rank: string() }),
  charts: collection(
    'Chart',
    { ward: reference('wards'), text: string(), carers: setOf(id()), isSealed: boolean() },
    { access: { read: signedIn(inMyWard), update: signedIn(inMyWard), history: signedIn(asDoctor) } },
  ),
  notes: onChart({ read: signedIn({ or: [{ chart: { is: inMyWard } }, { text: { eq: 'public' } }] }) })('Note'),
  visits: onChart({ read: signedIn({ chart: { is: { carers: { contains: claim('sub') } } } }) })('Visit'),
  letters: onChart({ read: signedIn({ not: { chart: { is: { isSealed: { eq: true } } } } }) })('Letter'),
  bills: collection(
    'Bill',
    { chart: reference('charts'), text: string({ read: signedIn({ chart: { is: inMyWard } }) }) },
    { access: { read: signedIn, history: signedIn } },
  ),
  answers: collection(
    'Answer',
    { text: string(), mood: string() },
    { access: { read: anyone, create: anyone, update: signedIn, remove: signedIn } },
  ),
  pages: collection('Page', { text: string() }, { access: { read: anyone, create: anyone, history: anyone } }),
  votes: collection('Vote', { text: string() }, { access: { read: anyone, history: role('auditor') } }),
  tips: collection('Tip', { text: string() }, { access: { read: anyone, history: [] } }),
};
const history = { days: 30 };
const sinks = { all: feed({ collections: ['notes', 'visits', 'letters', 'bills'], before: true, read: signedIn }) };
let ann: typeof admin;
let bob: typeof admin;
beforeEach(async () => {
  await openWorld();
  ann = await user('ann');
  bob = await user('bob');
});
const visitor = {} as typeof ann;

function put(name: string, fields = '') {
  const [collection, id] = name.split('/');
  return `upsert(collection: "${collection}", document: { _id: "${id}", ${fields} }) { __typename }`;
}
const remove = (name: string) => `remove(collection: "${name.replace('/', '", id: "')}") { ids }`;
const unseal = 'update(collection: "charts", id: "c", operations: [{ remove: { path: "isSealed" } }]) { __typename }';
const unsealings = [
  ['its seal', unseal],
  ['the chart', remove('charts/c')],
];
const write = (site: Site, ...fields: string[]) =>
  site.run(`mutation { ${fields.map((field, place) => `m${place}: ${field}`).join(' ')} }`);
const historyOf = (name: string, fields: string) =>
  `{ history(collection: "${name.replace('/', '", id: "')}") { nodes { ${fields} } } }`;

async function versionsOf(site: Site, name: string, headers: typeof ann, fields = 'subject') {
  return Object(await site.run(historyOf(name, fields), headers)).history.nodes;
}

type Change = Record<'before' | 'after', { text?: string } | null>;
const textsOf = ({ before, after }: Change) => `${before?.text ?? ''}>${after?.text ?? ''}`;

async function textsInHistory(site: Site, name: string, headers: typeof ann) {
  return (await versionsOf(site, name, headers, 'before after')).reverse().map(textsOf);
}

async function textsInFeed(site: Site, name: string, headers: typeof ann) {
  const lines = (await (await fetch(`${site.url}/events/all`, { headers })).text()).split('\n');
  const changes = lines.flatMap((line) => (line === '' ? [] : JSON.parse(line).changes));
  return changes.filter(({ collection, id }) => `${collection}/${id}` === name).map(textsOf);
}

function watch(site: Site, query: string, connectionParams: typeof ann) {
  const url = `${site.url.replace('http', 'ws')}/graphql`;
  const client = createClient({ url, webSocketImpl: WebSocket, connectionParams });
  onTestFinished(() => client.dispose());
  const events = client.iterate({ query, extensions: { live: true } });
  return async () => (await events.next()).value;
}

/** Ann is a nurse of ward `a`, which has the chart `c`. Bob is a nurse of ward `b`. */
async function openClinic(options: object = { history }) {
  const site = await openSite(defineCollections(sources, { api: { generic: true }, ...options }));
  await write(
    site,
    put('wards/a'),
    put('wards/b'),
    put('posts/ann', 'ward: "a", user: "ann"'),
    put('posts/bob', 'ward: "b", user: "bob"'),
    put('charts/c', 'ward: "a"'),
  );
  return site;
}

describe.each([
  ['the history', { history }, textsInHistory],
  ['a feed on a site without history', { sinks }, textsInFeed],
])('%s', (_, options, texts) => {
  it('hides from the next ward what the dependents of a chart said before its move, at any replica', async () => {
    const site = await openClinic(options);
    const names = ['notes/edited', 'notes/removed', 'bills/masked'];
    await write(site, ...names.map((name) => put(name, 'chart: "c", text: "internal"')));
    await write(site, put('bills/masked', 'text: "clean"'), remove('notes/removed'));
    expect(await texts(site, 'notes/removed', ann)).toEqual(['>internal', 'internal>']);

    await write(site, put('charts/c', 'ward: "b"'), put('notes/edited', 'text: "clean"'));
    await write(site, put('notes/edited', 'text: "later"'));

    const other = await openPeer(site);
    for (const replica of [site, other]) {
      expect(await texts(replica, 'notes/edited', bob)).toEqual(['>clean', 'clean>later']);
      expect(await texts(replica, 'notes/removed', bob)).toEqual([]);
      expect(await texts(replica, 'bills/masked', bob)).toEqual(['>']);
      expect(await texts(replica, 'notes/edited', ann)).toEqual([]);
    }
  });

  it('shows the past to a user who joins, by a membership or in a list of members', async () => {
    const site = await openClinic(options);
    await write(site, put('notes/n', 'chart: "c", text: "old"'), put('visits/v', 'chart: "c", text: "old"'));

    await write(
      site,
      put('posts/bob', 'ward: "a"'),
      'updateChart(id: "c", set: { ward: "a", carers: ["bob"] }) { __typename }',
    );

    for (const name of ['notes/n', 'visits/v']) expect(await texts(site, name, bob)).toEqual(['>old']);
  });

  it.each(unsealings)('hides what was written under a sealed chart after the removal of %s', async (_, removal) => {
    const site = await openClinic(options);
    await write(site, put('charts/c', 'isSealed: true'), put('letters/l', 'chart: "c", text: "internal"'));
    await write(site, put('letters/l', 'text: "clean"'));

    await write(site, removal);
    await write(site, put('letters/l', 'text: "later"'));

    expect(await texts(site, 'letters/l', bob)).toEqual(['clean>later']);
  });

  it('hides what needs the values of an erased chart, and nothing else', async () => {
    const site = await openClinic(options);
    await write(site, put('charts/c', 'isSealed: true'), put('letters/l', 'chart: "c", text: "internal"'));
    await write(site, put('letters/l', 'text: "clean"'), put('notes/n', 'chart: "c", text: "public"'));

    await write(site, 'erase(collection: "charts", id: "c") { __typename }');
    const next = watch(site, '{ chart(id: "c") { _id } }', admin);
    while ((await next()).data.chart !== null);
    await write(site, put('letters/l', 'text: "later"'));

    expect(await texts(site, 'letters/l', bob)).toEqual(['clean>later']);
    expect(await texts(site, 'notes/n', bob)).toEqual(['>public']);
  });

  it('neither shows nor hides the past for a write that waits in the journal', async () => {
    const site = await openClinic(options);
    await write(site, put('charts/s', 'isSealed: true'), put('letters/l', 'chart: "s", text: "internal"'));
    await write(site, put('notes/n', 'chart: "c", text: "own"'));

    site.server.cutFromRedis();
    await write(site, unseal.replace('"c"', '"s"'), 'updateChart(id: "c", set: { ward: "a" }) { __typename }');

    expect([await texts(site, 'letters/l', bob), await texts(site, 'notes/n', ann)]).toEqual([[], ['>own']]);
  });

  it('shows a ward exactly the values that a note had while the chart was in that ward', async () => {
    const site = await openClinic(options);
    const step = fc.record({ ward: fc.constantFrom('a', 'b'), edits: fc.boolean(), reads: fc.boolean() });
    let stories = 0;
    const property = fc.property(fc.array(step, { minLength: 4, maxLength: 8 }), async (steps) => {
      const chart = `c${++stories}`;
      const note = `notes/${chart}`;
      await write(site, put(`charts/${chart}`, 'ward: "a"'), put(note, `chart: "${chart}", text: "0"`));
      const expected = { a: ['>0'], b: [] as string[] };
      let former: 'a' | 'b' = 'a';
      let text = 0;
      for (const { ward, edits, reads } of steps) {
        const move = `updateChart(id: "${chart}", set: { ward: "${ward}" }) { __typename }`;
        await write(site, move, ...(edits ? [put(note, `text: "${text + 1}"`)] : []));
        if (edits && ward !== former) expected[former].push(`${text}>`);
        if (edits) expected[ward].push(`${ward === former ? text : ''}>${++text}`);
        former = ward;
        if (reads) expect(await texts(site, note, ward === 'a' ? ann : bob)).toEqual(expected[ward]);
      }
    });
    await fc.assert(property, { numRuns: scaled(8) });
  });
});

describe('a feed that began to store the charts later', () => {
  const unjudged = { all: feed({ collections: ['notes', 'letters'], before: true }) };

  async function afterDeploy(...transactions: string[][]) {
    const site = await openClinic({ sinks: unjudged });
    for (const fields of transactions) await write(site, ...fields);
    await site.server.restart({ collections: defineCollections(sources, { sinks }) });
    return site;
  }

  it('hides the events before a move, and not those before another edit', async () => {
    const site = await afterDeploy(
      [put('charts/d', 'ward: "b"'), put('notes/stays', 'chart: "d", text: "own"')],
      [put('notes/moves', 'chart: "c", text: "internal"')],
      [put('charts/c', 'ward: "b"'), put('notes/moves', 'text: "clean"'), put('charts/d', 'text: "edit"')],
    );
    await write(site, 'updateChart(id: "d", set: { ward: "b" }) { __typename }');
    await write(site, 'updateChart(id: "c", set: { ward: "b" }) { __typename }');

    expect(await textsInFeed(site, 'notes/moves', bob)).toEqual(['>clean']);
    expect(await textsInFeed(site, 'notes/stays', bob)).toEqual(['>own']);
  });

  it.each(unsealings)('hides the events before the removal of %s', async (_, removal) => {
    const site = await afterDeploy(
      [put('charts/c', 'isSealed: true, text: "untested"'), put('letters/sealed', 'chart: "c", text: "internal"')],
      [put('charts/d'), put('letters/open', 'chart: "d", text: "public"'), put('letters/sealed', 'text: "clean"')],
      [removal],
    );
    await write(site, put('letters/sealed', 'text: "later"'));

    expect(await textsInFeed(site, 'letters/sealed', bob)).toEqual(['clean>later']);
    expect(await textsInFeed(site, 'letters/open', bob)).toEqual(['>public']);
    await write(site, put('charts/c', 'isSealed: false'));
    expect(await textsInFeed(site, 'letters/sealed', bob)).toEqual(['clean>later']);
  });
});

describe('without a rule for the history', () => {
  const openForum = () =>
    openSite(defineCollections({ answers: sources.answers }, { api: { generic: true }, history }));
  const writeAs = (site: Site, headers: typeof ann, field: string) => site.run(`mutation { ${field} }`, headers);

  it('only the admin and its writer read a version', async () => {
    const site = await openForum();
    await writeAs(site, ann, put('answers/a', 'text: "key"'));
    await writeAs(site, ann, put('answers/a', 'text: "clean"'));

    for (const reader of [ann, admin])
      expect(await textsInHistory(site, 'answers/a', reader)).toEqual(['>key', 'key>clean']);
    for (const reader of [bob, visitor]) expect(await textsInHistory(site, 'answers/a', reader)).toEqual([]);
  });

  it('a visitor reads no version that a visitor wrote', async () => {
    const site = await openForum();
    await writeAs(site, visitor, put('answers/a', 'text: "key"'));

    expect(await textsInHistory(site, 'answers/a', visitor)).toEqual([]);
  });

  it('users with equal rights who watch one query each get their own versions', async () => {
    const site = await openForum();
    const query = historyOf('answers/a', 'subject');
    await writeAs(site, ann, put('answers/a'));
    const ofAnn = watch(site, query, ann);
    expect((await ofAnn()).data.history.nodes).toEqual([{ subject: 'ann' }]);

    const ofBob = watch(site, query, bob);
    expect((await ofBob()).data.history.nodes).toEqual([]);
    await writeAs(site, bob, put('answers/a', 'mood: "glad"'));

    const next = JSON.stringify(await ofBob());
    expect([next.includes('bob'), next.includes('ann')]).toEqual([true, false]);
  });

  it('a removed document is for its writers and its remover', async () => {
    const site = await openForum();
    await writeAs(site, ann, put('answers/a', 'text: "rude"'));
    await writeAs(site, bob, remove('answers/a'));

    expect(await textsInHistory(site, 'answers/a', ann)).toEqual(['>rude']);
    expect(await textsInHistory(site, 'answers/a', bob)).toEqual(['rude>']);
    expect(await textsInHistory(site, 'answers/a', await user('eve'))).toEqual([]);
  });

  it.each([
    ['edited it out', put('answers/a', 'text: "clean"')],
    ['removed the document', remove('answers/a')],
  ])('the version of another field loses a value once somebody else has %s', async (_, retraction) => {
    const site = await openForum();
    await writeAs(site, ann, put('answers/a', 'text: "key"'));
    await writeAs(site, bob, put('answers/a', 'mood: "glad"'));
    expect(await textsInHistory(site, 'answers/a', bob)).toEqual(['key>key']);

    await writeAs(site, ann, retraction);

    const [{ before, after }] = await versionsOf(site, 'answers/a', bob, 'before after');
    expect([before, after]).toEqual([{ _id: 'a' }, { _id: 'a', mood: 'glad' }]);
  });

  it('writing the same value again does not keep it', async () => {
    const site = await openForum();
    await writeAs(site, ann, put('answers/a', 'text: "key"'));
    await writeAs(site, bob, 'updateAnswer(id: "a", set: { text: "key", mood: "glad" }) { __typename }');

    await writeAs(site, ann, put('answers/a', 'text: "clean"'));

    expect(await textsInHistory(site, 'answers/a', bob)).toEqual(['>']);
  });

  it('the only writer of a document reads whole versions', async () => {
    const site = await openForum();
    await writeAs(site, ann, put('answers/a', 'text: "old"'));
    await writeAs(site, ann, put('answers/a', 'mood: "glad"'));
    await writeAs(site, ann, put('answers/a', 'text: "new"'));

    expect(await textsInHistory(site, 'answers/a', ann)).toEqual(['>old', 'old>old', 'old>new']);
  });

  it('a later page withholds what a version before its cursor has edited out', async () => {
    const site = await openForum();
    await writeAs(site, ann, put('answers/a', 'text: "key"'));
    await writeAs(site, bob, put('answers/a', 'mood: "glad"'));
    await writeAs(site, ann, put('answers/a', 'text: "clean"'));
    await writeAs(site, bob, put('answers/a', 'mood: "sad"'));
    const page = async (more: string) => {
      const query = `{ history(collection: "answers", id: "a", ${more}) { nodes { after } pageInfo { endCursor } } }`;
      return Object(await site.run(query, bob)).history;
    };

    const { endCursor } = (await page('first: 1')).pageInfo;

    expect((await page(`after: "${endCursor}"`)).nodes).toEqual([{ after: { _id: 'a', mood: 'glad' } }]);
  });
});

describe('a feed that users pull', () => {
  const collections = ['answers', 'tips', 'votes', 'charts'] as const;
  const all = feed({ collections, before: true, read: signedIn });

  async function changesIn(site: Site, headers: typeof ann, collection: string) {
    const lines = (await (await fetch(`${site.url}/events/all`, { headers })).text()).split('\n');
    return lines
      .flatMap((line) => (line === '' ? [] : JSON.parse(line).changes))
      .filter((change) => change.collection === collection)
      .map(({ kind, before, after, valuesLeftOut }) => [kind, before, after?.text, valuesLeftOut]);
  }

  it.each(['answers', 'tips', 'votes'])('has only the present values of %s, whose history is closed', async (name) => {
    const site = await openClinic({ sinks: { all } });
    await write(site, put(`${name}/a`, 'text: "key"'));
    await write(site, put(`${name}/a`, 'text: "clean"'));

    expect(await changesIn(site, bob, name)).toEqual([
      ['created', null, undefined, true],
      ['updated', undefined, 'clean', undefined],
    ]);
    await write(site, remove(`${name}/a`));
    expect(await changesIn(site, bob, name)).toEqual([
      ['created', null, undefined, true],
      ['updated', null, undefined, true],
      ['removed', undefined, undefined, undefined],
    ]);
    expect(await textsInFeed(site, `${name}/a`, admin)).toEqual(['>key', 'key>clean', 'clean>']);
  });

  it('has former values for those whom the history rule allows', async () => {
    const site = await openClinic({ sinks: { all } });
    await write(site, put('votes/v', 'text: "yes"'));
    await write(site, remove('votes/v'));

    expect(await textsInFeed(site, 'votes/v', await user('bob', 'auditor'))).toEqual(['>yes', 'yes>']);
  });

  it('has no former values once the history rule fails for the document as it is', async () => {
    const site = await openClinic({ sinks: { all } });
    await write(site, put('posts/ann', 'rank: "doctor"'), put('posts/b', 'ward: "b", user: "ann"'));
    await write(site, put('charts/d', 'ward: "a", text: "internal"'));
    await write(site, put('charts/d', 'text: "clean"'));
    expect(await textsInFeed(site, 'charts/d', ann)).toEqual(['>internal', 'internal>clean']);

    await write(site, put('charts/d', 'ward: "b"'));
    expect(await textsInFeed(site, 'charts/d', ann)).toEqual(['>', '>', '>clean']);
    await write(site, remove('charts/d'));
    expect(await textsInFeed(site, 'charts/d', ann)).toEqual(['>', '>', '>', '>']);
  });

  it('is filtered by the values that it withholds', async () => {
    const filter = ({ before, after }: { before?: unknown; after: unknown }) =>
      Object(before).text === 'key' || Object(after).text === 'wanted';
    const site = await openClinic({ sinks: { all: feed({ collections, before: true, read: signedIn, filter }) } });
    for (const text of ['key', 'other', 'wanted', 'last']) await write(site, put('tips/t', `text: "${text}"`));

    expect(await changesIn(site, bob, 'tips')).toEqual([
      ['updated', null, undefined, true],
      ['updated', null, undefined, true],
    ]);
  });
});

describe('access.history', () => {
  it('names who reads versions: a role, everybody, or only the admin', async () => {
    const site = await openClinic();
    const auditor = await user('bob', 'auditor');
    await site.run(`mutation { ${put('pages/p')} }`, ann);
    await write(site, put('votes/v'), put('tips/t'), remove('pages/p'));

    expect((await watch(site, historyOf('votes/v', 'kind'), auditor)()).data.history.nodes).toHaveLength(1);
    expect((await watch(site, historyOf('votes/v', 'kind'), bob)()).data.history.nodes).toEqual([]);
    expect(await versionsOf(site, 'pages/p', visitor)).toEqual([{ subject: null }, { subject: 'ann' }]);
    expect(await versionsOf(site, 'tips/t', auditor)).toEqual([]);
    expect(await versionsOf(site, 'tips/t', admin)).toHaveLength(1);
  });

  it('follows memberships, also in a watched query', async () => {
    const site = await openClinic();
    const next = watch(site, historyOf('charts/c', 'kind'), ann);
    expect((await next()).data.history.nodes).toEqual([]);

    await write(site, put('posts/ann', 'rank: "doctor"'));
    expect(JSON.stringify(await next())).toContain('CREATED');

    await write(site, put('posts/ann', 'rank: "nurse"'));
    expect(JSON.stringify(await next())).not.toContain('CREATED');
  });

  it('judges each version', async () => {
    const site = await openClinic();
    await write(site, put('charts/c', 'text: "internal"'), put('posts/b', 'ward: "b", user: "ann", rank: "doctor"'));

    await write(site, put('charts/c', 'ward: "b", text: "clean"'));

    expect(await textsInHistory(site, 'charts/c', ann)).toEqual(['>clean']);
  });

  it('does not keep users from undoing their own transactions', async () => {
    const site = await openClinic();
    await site.run('mutation { updateChart(id: "c", set: { text: "slip" }) { __typename } }', ann);
    const [{ transaction }] = await versionsOf(site, 'charts/c', admin, 'transaction');

    const undone = await site.run(`mutation { undo(transaction: "${transaction}") { restored } }`, ann);

    expect(undone).toEqual({ undo: { restored: 1 } });
  });
});

it('tells the admin whether a user, the admin, a visitor or a job wrote a version', async () => {
  let handled = () => {};
  const isHandled = new Promise<void>((resolve) => {
    handled = resolve;
  });
  const echo = sink({
    collections: ['tips'],
    async handle(_, { transaction }) {
      await transaction((writer) => writer.upsert('answers', { _id: 'job' }));
      handled();
    },
  });
  const site = await openClinic({ history, sinks: { echo } });
  for (const [name, headers] of Object.entries({ ann, admin, visitor }))
    await site.run(`mutation { ${put(`answers/${name}`)} }`, headers);
  await write(site, put('tips/t'));
  await isHandled;

  expect(await versionsOf(site, 'answers', admin, 'authorKind')).toEqual(
    ['JOB', 'VISITOR', 'ADMIN', 'USER'].map((authorKind) => ({ authorKind })),
  );
  expect(await versionsOf(site, 'answers/ann', ann, 'authorKind')).toEqual([{ authorKind: null }]);
});
