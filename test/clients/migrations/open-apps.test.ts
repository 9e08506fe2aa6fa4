/** An old app stays open after a deploy, and writes to a part of a field that has moved. */
import { beforeAll, describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, settings } from './releases.ts';

const old = { deprecated: 'It has moved.' };
const place = { room: t.string(), shelf: t.string(), sizes: t.setOf(t.string()) };
const fields = {
  team: t.reference('teams'),
  labels: t.setOf(t.string(), old),
  tags: t.setOf(t.string()),
  codes: t.setOf(t.string(), old),
  keys: t.setOf(t.string()),
  address: t.map(place, old),
  location: t.map(place),
  size: t.map({ x: t.int(), y: t.int() }, old),
  width: t.int(),
  height: t.int(),
  person: t.map({ first: t.string(), last: t.string() }, old),
  name: t.string(),
  hours: t.counter(old),
  total: t.counter(),
  clicks: t.counter(old),
  sum: t.int(),
};
const teams = t.collection('Team', { members: t.setOf(t.string()) });
const ofTeam = t.signedIn({ team: { is: { members: { contains: t.claim('sub') } } } });
const access = { read: ofTeam, update: ofTeam };
const plain = t.collection('Job', fields, { access });
const moving = t.collection('Job', fields, {
  access,
  migrate(job) {
    if (job.labels.length > 0) return { tags: job.labels, labels: null };
    if (job.codes.length > 0 && job.keys.length === 0) return { keys: job.codes };
    if (job.address !== null) return { location: job.address, address: null };
    if (job.size !== null) return { width: job.size.x, height: job.size.y, size: null };
    if (job.person !== null)
      return { name: [job.person.first, job.person.last].join(' ').trim() || null, person: null };
    if (job.clicks !== 0) return { sum: (job.sum ?? 0) + job.clicks, clicks: null };
    return job.hours === 0 ? undefined : { total: job.hours, hours: null };
  },
});

const mutation = (field: string) => `mutation ($id: ID!) { ${field} { __typename } }`;
const edit = (changes: string) => mutation(`updateJob(id: $id, ${changes})`);
const upsert = (values: string) => mutation(`upsertJob(job: { _id: $id, ${values} })`);
const creation = 'mutation ($job: JSON!) { upsert(collection: "jobs", document: $job) { __typename } }';
const reading = `query ($id: ID!) { job(id: $id) {
  tags keys location { room shelf sizes } width height name total sum conflicts { path } } }`;

interface Story {
  readonly stored: object;
  /** The replicas take turns. */
  readonly writes: readonly string[];
  readonly job: object;
  readonly isRefused?: true;
}

const labels = ['a', 'b'];
const address = { room: 'r', shelf: 's', sizes: labels };
const person = { first: 'A', last: 'B' };
const add = (label: string) => edit(`add: { labels: ["${label}"] }`);
const increment = edit('increment: { hours: 5 }');

const allStories = Object.entries<Story>({
  additions: { stored: { labels }, writes: [add('c'), add('d')], job: { tags: [...labels, 'c', 'd'] } },
  discards: {
    stored: { labels },
    writes: [add('c'), edit('discard: { labels: ["a", "c", "x"] }')],
    job: { tags: ['b'] },
  },
  'a discard of the last member': {
    stored: { labels: ['a'] },
    writes: [edit('discard: { labels: ["a"] }')],
    job: { tags: [] },
  },
  'an addition and a discard at once': {
    stored: { labels },
    writes: [edit('add: { labels: ["c"] }, discard: { labels: ["a"] }')],
    job: { tags: ['b', 'c'] },
  },
  increments: { stored: { hours: 5 }, writes: [increment, increment], job: { total: 15 } },
  'increments that the function adds up': {
    stored: { sum: 0 },
    writes: [edit('increment: { clicks: 2 }'), edit('increment: { clicks: 2 }')],
    job: { sum: 4 },
  },
  'a member': {
    stored: { address },
    writes: [upsert('address: { room: "new" }')],
    job: { location: { ...address, room: 'new' } },
  },
  'a null and a smaller set in a map': {
    stored: { address },
    writes: [upsert('address: { room: null, sizes: ["a"] }')],
    job: { location: { room: null, shelf: 's', sizes: ['a'] } },
  },
  'a null in a split map': {
    stored: { size: { x: 1, y: 2 } },
    writes: [upsert('size: { x: null }')],
    job: { width: null, height: 2 },
  },
  'a member of a joined map': {
    stored: { person },
    writes: [upsert('person: { first: "C" }')],
    job: { name: 'A B' },
    isRefused: true,
  },
  'a null in a joined map': {
    stored: { person },
    writes: [upsert('person: { first: null }')],
    job: { name: 'A B' },
    isRefused: true,
  },
  'all members of a joined map': {
    stored: { person },
    writes: [upsert('person: { first: "C", last: null }')],
    job: { name: 'C' },
  },
  'the only member of a joined map again': {
    stored: { person: { first: 'A' } },
    writes: [upsert('person: { first: "A" }')],
    job: { name: 'A' },
  },
  'whole values replace': {
    stored: { labels, address },
    writes: [edit('set: { labels: ["c"], address: { room: "new" } }')],
    job: { tags: ['c'], location: { room: 'new', shelf: null, sizes: [] } },
  },
  'a copy is computed again': {
    stored: { keys: labels },
    writes: [edit('discard: { codes: ["a"] }'), edit('add: { codes: ["c"] }')],
    job: { keys: ['c'] },
  },
  'a discard from an empty original leaves the copy': {
    stored: { keys: labels },
    writes: [edit('discard: { codes: ["a"] }')],
    job: { keys: labels },
  },
});

const ways = ['the command', 'the write'].flatMap((way) => ['an app', 'a device'].map((writer) => [writer, way]));

describe.each(ways)('%s is online, and writes to a value that %s has moved', (writer, way) => {
  // The server knows that a device has shown a map empty, so its nulls clear nothing: see replacements.test.ts.
  const stories = allStories.filter(([, { writes }]) => writer === 'an app' || !writes.join().includes('upsertJob'));
  const results = new Map<string, unknown>();
  const refusals = new Map<string, unknown>();

  beforeAll(async () => {
    await using world = await World.open();
    const collections = t.defineCollections({ teams, jobs: plain }, { api: { generic: true } });
    const site = await world.openSite({ collections, settings, replicas: 2 });
    await asAdmin(site.at(0), mutation('upsertTeam(team: { _id: $id, members: ["ann"] })'), { id: 't' });
    for (const [_id, { stored }] of stories)
      await asAdmin(site.at(0), creation, { job: { _id, team: 't', ...stored } });
    await site.deploy({ collections: t.defineCollections({ teams, jobs: moving }, { api: { generic: true } }) });
    const ids = stories.map(([id]) => id);
    if (way === 'the command') await asAdmin(site.at(0), migrating, { ids });
    const token = await tokenOf({ sub: 'ann' });
    const device = await world.openDevice({ name: 'ann', server: site.at(0), token });
    const { client } = device.openTab({ sync: [{ collection: 'jobs' }] });
    await client.synced();

    for (const turn of [0, 1]) {
      for (const [id, { writes }] of stories) {
        const write = writes[turn];
        if (write === undefined) continue;
        const { errors = [] } =
          writer === 'a device'
            ? await client.execute(write, { id })
            : await site.at(turn).ask(write, { id }, bearer(token));
        for (const error of errors) refusals.set(id, error.extensions?.code);
      }
      await world.settled();
    }

    for (const { variables, error } of client.status.get().refused) refusals.set(String(variables?.id), error.code);
    await asAdmin(site.at(0), migrating, { ids });
    for (const id of ids) results.set(id, await asAdmin(site.at(0), reading, { id }));
  }, 60_000);

  it.each(stories)('%s', (id, { job, isRefused }) => {
    expect(refusals.get(id)).toBe(isRefused && 'TRANSACTION_CONFLICT');
    expect(results.get(id)).toMatchObject({ job: { ...job, conflicts: [] } });
  });
});
