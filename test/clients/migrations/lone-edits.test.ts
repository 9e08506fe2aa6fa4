/** A spoke without the function edits an old field alone, after a write has set the new fields. */
import { beforeAll, describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { asAdmin, settings } from './releases.ts';

const old = { deprecated: 'It has moved.' };
const fields = {
  contact: t.string(old),
  first: t.string(),
  last: t.string(),
  phone: t.string(old),
  number: t.string(),
};
const plain = t.collection('Job', fields);
const migrating = t.collection('Job', fields, {
  migrate({ contact, first, phone }) {
    if (phone !== null) return { number: phone || null, phone: null };
    if (contact === null || first !== null) return undefined;
    const [given = '', last = ''] = contact.split(' ');
    return { first: given, last };
  },
});

const creation = 'mutation ($id: ID!) { upsertJob(job: { _id: $id, contact: "Al Ash", phone: "1" }) { __typename } }';
const edit = (values: string) => `mutation ($id: ID!) { updateJob(id: $id, set: { ${values} }) { __typename } }`;
const reading = `query ($id: ID!) {
  job(id: $id) { first last number }
  document(collection: "jobs", id: $id) { conflicts { retained { value } } }
}`;
const command = `mutation ($ids: [ID!]!) {
  migrateDocuments(collection: "jobs", ids: $ids, warnings: true) { _id problem isWarning }
}`;

interface Story {
  /** At the hub, at the spoke, and at the hub again. */
  readonly before?: string;
  readonly alone?: string;
  readonly after?: string;
  readonly job: object;
  readonly lost?: string;
  readonly named?: readonly string[];
}

const alone = 'contact: "Bo Birch"';
const storiesWith = (hasHistory: boolean) =>
  Object.entries<Story>({
    'the results of a write follow, or are named': hasHistory
      ? { alone, job: { first: 'Bo', last: 'Birch' } }
      : { alone, job: { first: 'Al', last: 'Ash' }, named: ['first', 'last'] },
    'an earlier edit of the new field stays, and is named': {
      before: 'first: "Alan"',
      alone: 'contact: "Bo Ash"',
      job: { first: 'Alan' },
      named: ['first'],
    },
    'a later write of the new fields settles them': { alone, after: 'first: "Al", last: "Elm"', job: { first: 'Al' } },
    'an edit of the new field alone is healthy': { before: 'first: "Alan"', job: { first: 'Alan' } },
    'a form that sends the old field again replaces no edit': {
      before: 'first: "Alan"',
      alone: 'contact: "Al Ash"',
      job: { first: 'Alan' },
      named: hasHistory ? [] : ['first'],
    },
    'a value moves again': { alone: 'phone: "2"', job: { number: '2' }, lost: '1' },
    'a result of null moves': { alone: 'phone: ""', job: { number: null }, lost: '1' },
    'a write moves it too': { alone: 'phone: "2"', after: 'last: "Elm"', job: { number: '2' }, lost: '1' },
    'an edit in its way stays as a conflict': {
      before: 'number: "3"',
      alone: 'phone: "2"',
      job: { number: '2' },
      lost: '3',
    },
  });

it('a lone edit adds to a moved set, and the command reports a counter with two counts', async () => {
  const counted = {
    labels: t.setOf(t.string(), old),
    tags: t.setOf(t.string()),
    hours: t.counter(old),
    time: t.counter(),
  };
  const jobs = t.collection('Job', counted, {
    migrate({ labels, hours }) {
      if (labels.length > 0) return { tags: labels, labels: null };
      return hours === 0 ? undefined : { time: hours, hours: null };
    },
  });
  await using world = await World.open();
  const site = await world.openSite({
    collections: t.defineCollections({ jobs }, { api: { generic: true } }),
    settings,
  });
  const run = (text: string) => asAdmin(site.at(0), `mutation { ${text} { __typename } }`);
  await run('upsertJobs(documents: [{ _id: "set", labels: ["a"] }, { _id: "counter" }])');
  await run('updateJob(id: "counter", increment: { hours: 5 })');
  await site.deploy({
    collections: t.defineCollections({ jobs: t.collection('Job', counted) }, { api: { generic: true } }),
  });
  await run('updateJob(id: "set", add: { labels: ["b"] })');
  await run('updateJob(id: "counter", increment: { hours: 1 })');
  await site.deploy({ collections: t.defineCollections({ jobs }, { api: { generic: true } }) });

  const answer = await asAdmin(site.at(0), command, { ids: ['set', 'counter'] });

  const failure = { _id: 'counter', isWarning: false, problem: expect.stringContaining('both have counts') };
  expect(answer).toEqual({ migrateDocuments: expect.arrayContaining([failure]) });
  expect(
    await asAdmin(site.at(0), '{ set: job(id: "set") { tags } counter: job(id: "counter") { hours time } }'),
  ).toEqual({ set: { tags: ['a', 'b'] }, counter: { hours: 1, time: 5 } });
  await run('updateJob(id: "counter", increment: { hours: 2 })');
  expect(await asAdmin(site.at(0), '{ job(id: "counter") { hours time } }')).toEqual({ job: { hours: null, time: 8 } });
});

describe.each([true, false])('after a lone edit (history: %s)', (hasHistory) => {
  const options = { spokes: { shop: { jobs: { write: true } } }, ...(hasHistory && { history: { days: 1 } }) };
  const release = (jobs: typeof migrating) => t.defineCollections({ jobs }, { api: { generic: true }, ...options });
  const stories = storiesWith(hasHistory);
  const results = new Map<string, unknown>();
  let secondRun: unknown;
  let unasked: unknown;

  beforeAll(async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: release(migrating), settings });
    const hub = site.at(0);
    const spoke = await site.openSpoke('shop', { kind: 'shop', collections: release(plain) });
    const ids = stories.map(([id]) => id);
    for (const id of ids) await asAdmin(hub, creation, { id });
    for (const step of ['before', 'alone', 'after'] as const) {
      for (const [id, story] of stories)
        if (story[step]) await asAdmin(step === 'alone' ? spoke.at(0) : hub, edit(story[step]), { id });
      await world.settled(10_000);
    }

    const released = 'mutation ($ids: [ID!]!) { migrateDocuments(collection: "jobs", ids: $ids) { problem } }';
    await asAdmin(hub, released, { ids });

    for (const id of ids) results.set(id, await asAdmin(hub, reading, { id }));
    unasked = await asAdmin(hub, released, { ids });
    secondRun = (await hub.ask(command, { ids }, bearer(adminSecret))).data;
    expect(world.errors).toEqual([]);
  }, 60_000);

  it.each(stories)('%s', (id, { job, lost }) => {
    const conflicts = lost ? [{ retained: [{ value: lost }] }] : [];
    expect(results.get(id)).toMatchObject({ job, document: { conflicts } });
  });

  it('the mutation names the fields in doubt, only to a caller who asks', () => {
    const warnings = stories.flatMap(([_id, { named = [] }]) =>
      named.map((name) => ({ _id, isWarning: true, problem: expect.stringMatching(`^${name} .* contact`) })),
    );
    expect(secondRun).toEqual({ migrateDocuments: warnings });
    expect(unasked).toEqual({ migrateDocuments: [] });
  });
});
