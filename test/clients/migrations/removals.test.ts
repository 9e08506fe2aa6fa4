/** A device clears a value while it is offline, and a migration moves that value before the device is back. */
import { beforeAll, describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, settings } from './releases.ts';

const place = { room: t.string(), shelf: t.string() };
const fieldsWith = (old: { readonly deprecated?: string }) => ({
  note: t.string(),
  phone: t.string(old),
  number: t.string(),
  contact: t.string(old),
  name: t.string(),
  street: t.string(old),
  town: t.string(old),
  line: t.string(),
  address: t.map(place, old),
  location: t.map(place),
  labels: t.setOf(t.string(), old),
  tags: t.setOf(t.string()),
  prices: t.mapOf(t.int()),
  level: t.string(old),
  rank: t.int(),
  plot: t.map({ dirt: t.string(old), side: t.string() }),
  soil: t.string(),
});
const access = { read: t.signedIn, update: t.signedIn };
type Fields = ReturnType<typeof fieldsWith>;
const plain = (fields: Fields) => t.collection('Job', fields, { access });
const moving = (fields: Fields) =>
  t.collection('Job', fields, {
    access,
    migrate({ phone, contact, name, street, town, address, labels, prices, level, plot }) {
      if (plot?.dirt) return { soil: plot.dirt, plot: { side: plot.side } };
      if (level === 'high') return { rank: 1, level: null };
      if (phone !== null) return { number: phone, phone: null };
      if (contact !== null && name === null) return { name: contact };
      if (street || town) return { line: [street, town].filter(Boolean).join(', '), street: null, town: null };
      if (address !== null) return { location: address, address: null };
      if (labels.length > 0) return { tags: labels, labels: null };
      if (prices === null) return undefined;
      return { prices: Object.fromEntries(Object.entries(prices).map(([key, price]) => [key.toLowerCase(), price])) };
    },
  });

const edit = (changes: string) => `mutation ($id: ID!) { updateJob(id: $id, ${changes}) { __typename } }`;
const unset = (path: string) =>
  `mutation ($id: ID!) { update(collection: "jobs", id: $id, operations: [{ remove: { path: "${path}" } }]) { __typename } }`;
const creation = 'mutation ($job: JSON!) { upsert(collection: "jobs", document: $job) { __typename } }';
const reading = 'query ($id: ID!) { job(id: $id) { number name line location { room shelf } tags prices rank soil } }';

interface Story {
  readonly stored: object;
  readonly queued?: readonly string[];
  /** A keypath for the generic API, which adapters use. */
  readonly unset?: string;
  readonly unseen?: string;
  readonly job: object;
  /** The job if the write is refused, because nothing tells what the device had shown. */
  readonly inDoubt?: object;
}

const stored = { phone: '1' };
const stories = Object.entries<Story>({
  'a field goes': { stored, queued: [edit('remove: [phone]')], job: { number: null } },
  'null clears a field': {
    stored,
    queued: [edit('set: { phone: null }')],
    job: { number: null },
    inDoubt: { number: '1' },
  },
  "the device's own value goes": {
    stored: {},
    queued: [edit('set: { phone: "2" }'), edit('remove: [phone]')],
    job: { number: null },
  },
  'an unseen edit stays': {
    stored,
    queued: [edit('remove: [phone]')],
    unseen: 'set: { phone: "2" }',
    job: { number: '2' },
  },
  'an edit of the new field stays': {
    stored,
    queued: [edit('set: { number: "2" }'), edit('remove: [phone]')],
    job: { number: '2' },
  },
  'a copy stays': { stored: { contact: 'c' }, queued: [edit('remove: [contact]')], job: { name: 'c' } },
  'a member of a moved map goes': {
    stored: { address: { room: 'r', shelf: 'r' } },
    unset: 'address.room',
    job: { location: { room: null, shelf: 'r' } },
  },
  'a moved map goes': {
    stored: { address: { room: 'r' } },
    queued: [edit('remove: [address]')],
    job: { location: null },
  },
  'a member of a moved set goes': {
    stored: { labels: ['a', 'b'] },
    queued: [edit('discard: { labels: ["a"] }')],
    job: { tags: ['b'] },
  },
  'a new member joins a moved set': {
    stored: { labels: ['a'] },
    queued: [edit('add: { labels: ["b"] }')],
    job: { tags: ['a', 'b'] },
  },
  'a member that has left its map goes': {
    stored: { plot: { dirt: 'clay', side: 'N' } },
    unset: 'plot.dirt',
    job: { soil: null },
  },
  'a renamed key goes': { stored: { prices: { A: 1, B: 2 } }, unset: 'prices.B', job: { prices: { a: 1 } } },
  'a translated value goes': {
    stored: { level: 'high' },
    queued: [edit('remove: [level]')],
    job: { rank: null },
    inDoubt: { rank: 1 },
  },
  'a value that came from another field raises no doubt': {
    stored,
    queued: [edit('remove: [level]')],
    job: { number: '1' },
  },
  'a joined value keeps its other part': {
    stored: { street: 's', town: 't' },
    queued: [edit('remove: [town]')],
    job: { line: 's' },
    inDoubt: { line: 's, t' },
  },
});

const ways = [
  { way: 'the command', hasHistory: true },
  { way: 'the command', hasHistory: false },
  { way: 'the queued write', hasHistory: false },
].flatMap((way) => [true, false].map((isDeprecated) => ({ ...way, isDeprecated })));

describe.each(ways)('after a move by $way (history: $hasHistory, deprecated: $isDeprecated)', (given) => {
  const { way, hasHistory, isDeprecated } = given;
  const fields = fieldsWith(isDeprecated ? { deprecated: 'It has moved.' } : {});
  const release = (jobs: typeof moving) =>
    t.defineCollections(
      { jobs: jobs(fields) },
      { api: { generic: true }, ...(hasHistory ? { history: { days: 1 } } : {}) },
    );
  const isInDoubt = way === 'the command' && !hasHistory;
  const results = new Map<string, unknown>();
  let refused: readonly unknown[];

  beforeAll(async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: release(plain), settings });
    const server = site.at(0);
    for (const [_id, story] of stories) await asAdmin(server, creation, { job: { _id, ...story.stored } });
    const token = await tokenOf({ sub: 'ann' });
    const device = await world.openDevice({ name: 'ann', token, server });
    const { client } = device.openTab({ sync: [{ collection: 'jobs' }] });
    await client.synced();
    device.line.cut();
    const extensions = { causality: { writtenAt: Date.now() } };
    await world.pass(1_000);
    for (const [id, { queued = [], unseen }] of stories) {
      for (const write of queued) expect((await client.execute(write, { id })).errors).toBeUndefined();
      if (unseen) await asAdmin(server, edit(unseen), { id });
    }

    await site.deploy({ collections: release(moving) });
    if (way === 'the command') await asAdmin(server, migrating, { ids: stories.map(([id]) => id) });
    await world.settled(10_000);
    // A restart empties the memory of recent states.
    await server.restart();
    device.line.heal();
    await world.settled(60_000);
    for (const [id, story] of stories) {
      if (story.unset === undefined) continue;
      const headers = { 'content-type': 'application/json', ...bearer(token) };
      const body = JSON.stringify({ query: unset(story.unset), variables: { id }, extensions });
      const response = await fetch(`${server.url}/graphql`, { method: 'POST', headers, body });
      expect(await response.json()).not.toHaveProperty('errors');
    }
    for (const [id] of stories) results.set(id, await asAdmin(server, reading, { id }));

    const id = 'blank';
    await asAdmin(server, creation, { job: { _id: id, phone: '1' } });
    await world.settled();
    await client.execute(edit('set: { phone: null, note: "n" }'), { id });
    await world.settled();
    await asAdmin(server, edit('remove: [phone]'), { id });
    results.set(id, await asAdmin(server, reading, { id }));
    refused = client.status.get().refused;
  }, 60_000);

  it.each(stories)('%s', (id, { job, inDoubt = job }) => {
    expect(results.get(id)).toEqual({ job: expect.objectContaining(isInDoubt ? inDoubt : job) });
  });

  it('a writer who saw the old field empty clears nothing', () => {
    expect(results.get('blank')).toMatchObject({ job: { number: '1' } });
  });

  it('only the writes in doubt are refused', () => {
    expect(refused).toHaveLength(isInDoubt ? 3 : 0);
  });
});

it('the command names the cleared fields that are not deprecated too', async () => {
  await using world = await World.open();
  const fields = fieldsWith({});
  const site = await world.openSite({
    collections: t.defineCollections({ jobs: plain(fields) }, { api: { generic: true } }),
    settings,
  });
  const job = { _id: 'a', level: 'high', address: { room: 'r' }, plot: { dirt: 'clay' } };
  await asAdmin(site.at(0), creation, { job });
  await site.deploy({ collections: t.defineCollections({ jobs: moving(fields) }, { api: { generic: true } }) });

  const migration = 'mutation { migrateDocuments(collection: "jobs", ids: ["a"], warnings: true) { clearedFields } }';

  expect(await asAdmin(site.at(0), migration)).toEqual({
    migrateDocuments: [{ clearedFields: ['address', 'level', 'plot.dirt'] }],
  });
});
