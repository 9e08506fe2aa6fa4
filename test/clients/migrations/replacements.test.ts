/** An offline client replaces a set, a map or a counter, or writes to a part of it, and a migration moves it first. */
import { beforeAll, describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, settings } from './releases.ts';

const old = { deprecated: 'It has moved.' };
const place = { room: t.string(), shelf: t.string(), sizes: t.mapOf(t.int()) };
const bin = t.map({ items: t.counter(), lost: t.counter() });
const fields = {
  note: t.string(),
  labels: t.setOf(t.string(), old),
  tags: t.setOf(t.string()),
  helpers: t.setOf(t.string(), old),
  crew: t.setOf(t.string()),
  codes: t.setOf(t.string(), old),
  keys: t.setOf(t.string()),
  costs: t.mapOf(t.int(), old),
  prices: t.mapOf(t.int()),
  address: t.map(place, old),
  location: t.map(place),
  person: t.map({ first: t.string(), last: t.string() }, old),
  name: t.string(),
  car: t.map({ make: t.string(), parts: t.setOf(t.string(), old) }),
  parts: t.setOf(t.string()),
  hours: t.counter(old),
  total: t.counter(),
  extra: t.counter(old),
  sum: t.counter(),
  counts: t.mapOf(t.counter(), old),
  stock: t.mapOf(t.counter()),
  boxes: t.mapOf(bin, old),
  bins: t.mapOf(bin),
  remark: t.string(old),
  text: t.string(),
  phone: t.string(old),
  number: t.string(),
};
const access = { read: t.signedIn, update: t.signedIn };
const plain = t.collection('Job', fields, { access });
const moving = t.collection('Job', fields, {
  access,
  migrate(job) {
    if (job.labels.length > 0) return { tags: job.labels, labels: null };
    if (job.helpers.length > 0) return { crew: [...job.crew, ...job.helpers], helpers: null };
    if (job.codes.length > 0) return { keys: job.codes.map((code) => code.toLowerCase()), codes: [] };
    if (Object.keys(job.costs ?? {}).length > 0) return { prices: job.costs, costs: null };
    if (job.address !== null) return { location: job.address, address: null };
    if (job.person !== null) return { name: [job.person.first, job.person.last].join(' ').trim(), person: null };
    if (job.car?.parts.length) return { parts: job.car.parts, car: { make: job.car.make } };
    if (job.hours !== 0) return { total: job.hours, hours: null };
    if (job.extra !== 0) return { sum: job.sum + job.extra, extra: null };
    if (job.counts !== null) return { stock: job.counts, counts: null };
    if (job.boxes !== null) return { bins: job.boxes, boxes: null };
    if (job.remark) return { text: (job.text ?? '') + job.remark, remark: null };
    return job.phone ? { number: job.phone, phone: null } : undefined;
  },
});

const mutation = (field: string) => `mutation ($id: ID!) { ${field} { __typename } }`;
const edit = (changes: string) => mutation(`updateJob(id: $id, ${changes})`);
const upsert = (values: string) => mutation(`upsertJob(job: { _id: $id, ${values} })`);
const set = (path: string, value: string) =>
  mutation(`update(collection: "jobs", id: $id, operations: [{ set: { path: "${path}", value: ${value} } }])`);
const creation = 'mutation ($job: JSON!) { upsert(collection: "jobs", document: $job) { __typename } }';
const reading = `query ($id: ID!) { job(id: $id) {
  tags crew keys parts prices stock bins location { room shelf sizes } name sum text total number conflicts { path } } }`;

interface Story {
  readonly stored: object;
  /** The writes of a device, a request with `causality`, or the changed fields of an adapter's row. */
  readonly queued?: readonly string[];
  readonly sent?: string;
  readonly pushed?: object;
  readonly unseen?: string;
  /** An unseen edit after the deploy. */
  readonly later?: string;
  /** Missing if the write is always refused. */
  readonly job?: object;
  /** The job if the write is refused, because nothing tells what its client had seen. */
  readonly inDoubt?: object;
}

const both = ['a', 'b'];
const noLabels = edit('set: { labels: [] }');
const reset = edit('remove: [hours]');
const ofSet = { stored: { labels: both }, job: { tags: [] }, inDoubt: { tags: both } };
const ofMap = { stored: { costs: { a: 1 } }, job: { prices: null }, inDoubt: { prices: { a: 1 } } };
const ofCounter = { stored: { hours: 5 }, job: { total: 0 }, inDoubt: { total: 5 } };
const ofMember = { stored: { car: { make: 'm', parts: both } }, job: { parts: [] }, inDoubt: { parts: both } };
const address = { room: 'r', shelf: 's', sizes: { a: 1 } };

const stories = Object.entries<Story>({
  'an empty set': { ...ofSet, queued: [noLabels] },
  'an empty set in an upsert': { ...ofSet, queued: [upsert('labels: []')] },
  'an empty set in the generic API': { ...ofSet, sent: set('labels', '[]') },
  'an empty set from an adapter': { stored: { labels: both }, pushed: { labels: [] }, job: { tags: [] } },
  'an empty set after an unseen form has sent the same': { ...ofSet, queued: [noLabels], later: noLabels },
  'an empty set leaves an unseen member': {
    ...ofSet,
    queued: [noLabels],
    unseen: 'add: { labels: ["u"] }',
    job: { tags: ['u'] },
    inDoubt: { tags: [...both, 'u'] },
  },
  'an empty set after an own addition': {
    ...ofSet,
    queued: [edit('add: { labels: ["c"] }'), noLabels],
    inDoubt: { tags: [...both, 'c'] },
  },
  'an empty set after own additions that look like edits of the new field': {
    stored: { labels: both },
    queued: [edit('add: { labels: ["c"] }'), edit('add: { labels: ["d"] }'), noLabels],
    inDoubt: { tags: [...both, 'c', 'd'] },
  },
  'an empty set that the function has emptied too': {
    stored: { codes: ['A'] },
    queued: [edit('set: { codes: [] }')],
    job: { keys: [] },
    inDoubt: { keys: ['a'] },
  },
  'an empty set leaves an unseen member that is respelled': {
    stored: { codes: ['A'] },
    queued: [edit('set: { codes: [] }')],
    unseen: 'add: { codes: ["U"] }',
    job: { keys: ['u'] },
    inDoubt: { keys: ['a', 'u'] },
  },
  'an empty set after an own set that the function has emptied': {
    stored: {},
    queued: [edit('set: { codes: ["A"] }'), edit('set: { codes: [] }')],
    inDoubt: { keys: ['a'] },
  },
  'a smaller set': { stored: { labels: both }, queued: [edit('set: { labels: ["a"] }')], job: { tags: ['a'] } },
  'a smaller set that has joined another set': {
    stored: { helpers: both, crew: ['x'] },
    queued: [edit('set: { helpers: ["a"] }')],
    unseen: 'add: { helpers: ["u"] }',
    job: { crew: ['a', 'u', 'x'] },
    inDoubt: { crew: [...both, 'u', 'x'] },
  },
  'the same set': { stored: { labels: ['a'] }, queued: [edit('set: { labels: ["a"] }')], job: { tags: ['a'] } },
  'null for a set that has joined another set': {
    stored: { helpers: both, crew: ['x'] },
    queued: [edit('set: { helpers: null }')],
    job: { crew: ['x'] },
    inDoubt: { crew: [...both, 'x'] },
  },
  'a larger set': {
    stored: { helpers: ['a'] },
    queued: [edit('set: { helpers: ["a", "b"] }')],
    job: { crew: both },
  },
  'an empty map': { ...ofMap, queued: [edit('set: { costs: {} }')] },
  'an empty map in the generic API': { ...ofMap, sent: set('costs', '{}') },
  'an empty map from an adapter': { stored: ofMap.stored, pushed: { costs: {} }, job: { prices: {} } },
  'an upsert of an empty map merges': { stored: ofMap.stored, queued: [upsert('costs: {}')], job: ofMap.inDoubt },
  'a smaller map': {
    stored: { address },
    queued: [edit('set: { address: { room: "r", sizes: {} } }')],
    job: { location: { room: 'r', shelf: null, sizes: {} } },
  },
  'an empty nested map': {
    stored: { address },
    sent: set('address.sizes', '{}'),
    job: { location: { ...address, sizes: {} } },
    inDoubt: { location: address },
  },
  'an empty set that has left its map': { ...ofMember, sent: set('car.parts', '[]') },
  'a map with an empty set that has left it': { ...ofMember, queued: [edit('set: { car: { make: "m", parts: [] } }')] },
  'an empty map that a set has left': { ...ofMember, queued: [edit('set: { car: {} }')] },
  'a discard from a set that has left its map': {
    stored: ofMember.stored,
    queued: [edit('discard: { car: { parts: ["a"] } }')],
    job: { parts: ['b'] },
  },
  'an addition to a set that has left its map': {
    stored: ofMember.stored,
    queued: [edit('add: { car: { parts: ["c"] } }')],
    job: { parts: [...both, 'c'] },
  },
  'a map that no set has left': {
    stored: { car: { make: 'm' } },
    queued: [edit('set: { car: { make: "n" }, parts: ["a"] }'), edit('set: { car: {} }')],
    job: { parts: ['a'] },
  },
  'a nested null from an adapter': {
    stored: { address },
    pushed: { address: { ...address, room: null } },
    job: { location: { ...address, room: null } },
    inDoubt: { location: address },
  },
  'a member of a map leaves the others': {
    stored: { address },
    queued: [upsert('address: { room: "new" }')],
    job: { location: { ...address, room: 'new' } },
  },
  'a member of a joined map': {
    stored: { person: { first: 'A', last: 'B' } },
    queued: [upsert('person: { first: "C" }')],
    inDoubt: { name: 'A B' },
  },
  'a reset': { stored: { hours: 5 }, queued: [reset], job: { total: 0 } },
  'a reset in the generic API': { ...ofCounter, sent: set('hours', '0') },
  'a reset from an adapter': { stored: { hours: 5 }, pushed: { hours: 0 }, job: { total: 0 } },
  'a reset to another number': { stored: { hours: 5 }, sent: set('hours', '2'), job: { total: 2 } },
  'a reset leaves later increments': {
    ...ofCounter,
    sent: set('hours', '0'),
    later: edit('increment: { total: 2 }'),
    job: { total: 2 },
    inDoubt: { total: 7 },
  },
  'a reset of a number with seen and unseen counts': {
    stored: { hours: 5 },
    queued: [reset],
    unseen: 'increment: { hours: 2 }',
    inDoubt: { total: 7 },
  },
  'an increment': { stored: { hours: 5 }, queued: [edit('increment: { hours: 5 }')], job: { total: 10 } },
  'increments by key': {
    stored: { counts: { a: 5, b: 1, same: 2 } },
    queued: [edit('increment: { counts: { a: 2, c: 3, same: 2 } }')],
    unseen: 'increment: { counts: { c: 10 } }',
    job: { stock: { a: 7, b: 1, c: 13, same: 4 } },
  },
  'increments within objects by key': {
    stored: { boxes: { a: { items: 5, lost: 1 } } },
    queued: [edit('increment: { boxes: { a: { items: 2 }, b: { items: 3 } } }')],
    job: { bins: { a: { items: 7, lost: 1 }, b: { items: 3 } } },
  },
  'a counter by key that starts again': {
    stored: { counts: { a: 5, b: 1 } },
    queued: [edit('discard: { counts: ["a"] }, increment: { counts: { a: 2 } }')],
    job: { stock: { a: 2, b: 1 } },
  },
  'a discarded counter': {
    stored: { counts: { a: 5, b: 1 } },
    queued: [edit('discard: { counts: ["a"] }'), edit('increment: { counts: { a: 2 } }')],
    job: { stock: { a: 2, b: 1 } },
  },
  'a removed key': {
    stored: { address },
    queued: [edit('removeKeys: ["address.room"]')],
    job: { location: { ...address, room: null } },
  },
  'a reset of a number that was added to an edit': {
    stored: { extra: 5, sum: 3 },
    queued: [edit('remove: [extra]')],
    job: { sum: 3 },
    inDoubt: { sum: 8 },
  },
  'a reset of such a number after another edit': {
    stored: { extra: 5, sum: 3 },
    queued: [edit('remove: [extra]')],
    later: edit('increment: { sum: 1 }'),
    inDoubt: { sum: 9 },
  },
  'null for a text that was added to an edit': {
    stored: { remark: 'b', text: 'a' },
    queued: [edit('set: { remark: null }')],
    job: { text: 'a' },
    inDoubt: { text: 'ab' },
  },
  'a reset leaves an edit that has kept the number out': {
    stored: { hours: 5, total: 3 },
    queued: [reset],
    later: edit('increment: { total: 2 }'),
    job: { total: 5 },
  },
  'a discard of an own member that has left its map': {
    stored: { car: { make: 'm' } },
    queued: [edit('add: { car: { parts: ["c"] } }'), edit('discard: { car: { parts: ["c"] } }')],
    job: { parts: [] },
  },
  'an empty set after an own member that has left its map': {
    stored: { car: { make: 'm' } },
    queued: [edit('add: { car: { parts: ["c"] } }'), edit('set: { car: { make: "m", parts: [] } }')],
    inDoubt: { parts: ['c'] },
  },
  'an empty text': {
    stored: { phone: '1' },
    queued: [edit('set: { phone: "" }')],
    job: { number: null },
    inDoubt: { number: '1' },
  },
  'empty values of fields that had none': {
    stored: { tags: both, total: 5, phone: '1' },
    queued: [edit('set: { labels: [], helpers: [], costs: {}, address: {} }, remove: [hours]')],
    job: { tags: both, total: 5, number: '1' },
  },
  'an empty set that had seen no member': {
    stored: {},
    queued: [noLabels],
    unseen: 'add: { labels: ["u"] }',
    job: { tags: ['u'] },
  },
});

describe.each([
  { way: 'the command', hasHistory: true },
  { way: 'the command', hasHistory: false },
  { way: 'the queued write', hasHistory: false },
])('a write to a value that $way has moved (history: $hasHistory)', ({ way, hasHistory }) => {
  const release = (jobs: typeof moving) =>
    t.defineCollections({ jobs }, { api: { generic: true }, ...(hasHistory ? { history: { days: 1 } } : {}) });
  // A later edit, or the first of several writes, would migrate the document.
  const told = stories.filter(([, { later, queued = [] }]) => way === 'the command' || (!later && queued.length < 2));
  const results = new Map<string, unknown>();
  const refusals = new Map<unknown, unknown>();
  let warnings: readonly unknown[];
  const informed = ['with its state', 'without its state'];

  beforeAll(async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: release(plain), settings });
    const server = site.at(0);
    for (const [_id, { stored }] of told) await asAdmin(server, creation, { job: { _id, ...stored } });
    for (const _id of informed) await asAdmin(server, creation, { job: { _id, labels: both } });
    const token = await tokenOf({ sub: 'ann' });
    const device = await world.openDevice({ name: 'ann', token, server });
    const { client } = device.openTab({ sync: [{ collection: 'jobs' }] });
    await client.synced();
    device.line.cut();
    const { token: basedOn } = await server.ask('{ jobs { totalCount } }', {}, bearer(token));
    const causality = { basedOn, writtenAt: Date.now(), client: 'adapter' };
    await world.pass(1_000);
    for (const [id, { queued = [], unseen }] of told) {
      for (const write of queued) expect((await client.execute(write, { id })).errors).toBeUndefined();
      if (unseen) await asAdmin(server, edit(unseen), { id });
    }
    async function reconnect(): Promise<void> {
      await world.settled(10_000);
      // A restart empties the memory of recent states.
      await server.restart();
      device.line.heal();
      await world.settled(60_000);
    }
    async function post(id: string, route: string, body: object): Promise<void> {
      const headers = { 'content-type': 'application/json', ...bearer(token) };
      const response = await fetch(server.url + route, { method: 'POST', headers, body: JSON.stringify(body) });
      refusals.set(id, /"code":"(\w+)"/.exec(await response.text())?.[1]);
    }

    await site.deploy({ collections: release(moving) });
    await asAdmin(server, migrating, { ids: informed });
    if (way === 'the command') await asAdmin(server, migrating, { ids: told.map(([id]) => id) });
    for (const [id, { later }] of told) if (later) await asAdmin(server, later, { id });
    await reconnect();
    for (const [id, { stored, sent, pushed }] of told) {
      const row = { _id: id, ...stored };
      const rows = [{ assumedMasterState: row, newDocumentState: { ...row, ...pushed } }];
      if (sent) await post(id, '/graphql', { query: sent, variables: { id }, extensions: { causality } });
      if (pushed) await post(id, '/api/v1/replication/jobs/push', { rows, causality });
    }

    const form = edit('set: { labels: [] }');
    for (const id of informed) await client.execute(form, { id });
    await world.settled();
    device.line.cut();
    for (const id of [...informed, ...informed]) await client.execute(form, { id });
    await asAdmin(server, edit('set: { note: "n" }'), { id: 'without its state' });
    await reconnect();

    // A refused write has migrated nothing.
    await asAdmin(server, migrating, { ids: told.map(([id]) => id) });
    for (const id of [...told.map(([id]) => id), ...informed]) results.set(id, await asAdmin(server, reading, { id }));
    for (const { variables, error } of client.status.get().refused) refusals.set(variables?.id, error.code);
    warnings = server.log.filter(({ message }) => message.includes('migrate has moved'));
  }, 120_000);

  it.each(told)('%s', (id, { job, inDoubt }) => {
    const isRefused = inDoubt !== undefined && (job === undefined || (way === 'the command' && !hasHistory));

    expect(refusals.get(id)).toBe(isRefused ? 'TRANSACTION_CONFLICT' : undefined);
    expect(results.get(id)).toEqual({
      job: expect.objectContaining({ ...(isRefused ? inDoubt : job), conflicts: [] }),
    });
  });

  it('the log has no warning', () => {
    expect(warnings).toEqual([]);
  });

  it.each(informed)('a form that showed the old field empty clears nothing, %s', (id) => {
    expect(refusals.get(id)).toBeUndefined();
    expect(results.get(id)).toMatchObject({ job: { tags: both } });
  });
});
