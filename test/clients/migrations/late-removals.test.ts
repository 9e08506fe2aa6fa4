/** A server without the function removes a value that another server has moved meanwhile. */
import { beforeAll, describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { asAdmin, migrating, settings } from './releases.ts';

const old = { deprecated: 'It has moved.' };
const fields = {
  note: t.string(),
  phone: t.string(old),
  number: t.string(),
  street: t.string(old),
  town: t.string(old),
  line: t.string(),
  labels: t.setOf(t.string(), old),
  tags: t.setOf(t.string()),
  codes: t.setOf(t.string(), old),
  keys: t.setOf(t.string()),
  hours: t.counter(old),
  total: t.counter(),
  extra: t.counter(old),
  sum: t.counter(),
  person: t.map({ first: t.string(), last: t.string() }, old),
  name: t.string(),
};
const access = { read: t.signedIn, update: t.signedIn };
const plain = t.collection('Job', fields, { access });
const moving = t.collection('Job', fields, {
  access,
  migrate({ phone, street, town, labels, tags, codes, hours, extra, sum, person }) {
    if (codes.length > 0) return { keys: codes, codes: null };
    if (hours !== 0) return { total: hours, hours: null };
    if (extra !== 0) return { sum: sum + extra, extra: null };
    if (person) return { name: [person.first, person.last].join(' ').trim(), person: null };
    if (phone) return { number: phone, phone: null };
    if (street || town) return { line: [street, town].filter(Boolean).join(', '), street: null, town: null };
    if (labels.length > 0) return { tags: labels, labels: null };
    return { tags: tags.map((tag) => tag.trim()) };
  },
});

function edit(changes: string): string {
  const field = changes.startsWith('operations') ? 'update(collection: "jobs",' : 'updateJob(';
  return `mutation ($id: ID!) { ${field} id: $id, ${changes}) { __typename } }`;
}
const set = (path: string, value: string) => `operations: [{ set: { path: "${path}", value: ${value} } }]`;
const creation = 'mutation ($job: JSON!) { upsert(collection: "jobs", document: $job) { __typename } }';
const reading = 'query ($id: ID!) { job(id: $id) { number line tags keys total sum name conflicts { path } } }';

interface Story {
  readonly stored: object;
  readonly late?: string;
  readonly unseen?: string;
  /** Edits by a writer who has seen the move. */
  readonly informed?: readonly string[];
  readonly job: object;
  /** After the command has run again, if that changes the job. */
  readonly migrated?: object;
  readonly warns?: boolean;
}

const stored = { phone: '1' };
const late = 'remove: [phone]';
const storiesWith = (isNullKnown: boolean, isSetKnown: boolean) =>
  Object.entries<Story>({
    'a field goes': { stored, late, job: { number: null } },
    'null clears a field, or the log warns': {
      stored,
      late: 'set: { phone: null }',
      job: { number: isNullKnown ? null : '1' },
      warns: !isNullKnown,
    },
    'an empty set clears a set, or the log warns': {
      stored: { labels: ['a'] },
      late: 'set: { labels: [] }',
      job: { tags: isSetKnown ? [] : ['a'] },
      warns: !isSetKnown,
    },
    'an unseen edit stays': { stored, late, unseen: 'set: { phone: "2" }', job: { number: '2' } },
    'an edit of the old field is no removal': {
      stored,
      late: 'set: { phone: "2" }',
      job: { number: '1' },
      migrated: { number: '2' },
    },
    'a smaller set takes the other members, or the log warns': {
      stored: { codes: ['a', 'b'] },
      late: 'set: { codes: ["a"] }',
      unseen: 'add: { codes: ["u"] }',
      job: { keys: isSetKnown ? ['a', 'u'] : ['a', 'b', 'u'] },
      warns: !isSetKnown,
    },
    'an empty text clears a field, or the log warns': {
      stored,
      late: 'set: { phone: "" }',
      job: { number: isNullKnown ? null : '1' },
      warns: !isNullKnown,
    },
    'an addition merges': {
      stored: { codes: ['a'] },
      late: 'add: { codes: ["b"] }',
      job: { keys: ['a'] },
      migrated: { keys: ['a', 'b'] },
    },
    'increments add up': {
      stored: { hours: 5, extra: 5 },
      unseen: 'increment: { hours: 2, extra: 2 }',
      late: 'increment: { hours: 1, extra: 1 }',
      job: { total: 7, sum: 7 },
      migrated: { total: 8, sum: 8, conflicts: [] },
    },
    'the parts of a writer who saw the old fields empty merge': {
      stored: { hours: 5, codes: ['a'] },
      informed: ['increment: { hours: 5 }, add: { codes: ["b"] }'],
      job: { total: 5 },
      migrated: { total: 10, keys: ['a', 'b'] },
    },
    'a respelled member goes': {
      stored: { tags: ['a ', 'b '] },
      late: 'discard: { tags: ["a "] }',
      job: { tags: ['b'] },
    },
    'a moved member goes': { stored: { labels: ['a', 'b'] }, late: 'discard: { labels: ["a"] }', job: { tags: ['b'] } },
    'the log warns of a joined value': {
      stored: { street: 's', town: 't' },
      late: 'remove: [town]',
      job: { line: 's, t' },
      warns: true,
    },
    'a writer who saw the old field empty clears nothing': {
      stored,
      informed: [`set: { note: "n" }, ${late}`, late, 'set: { phone: null }'],
      job: { number: '1' },
    },
  });

/** A device sends only typed mutations. */
const genericStories = Object.entries<Story>({
  'a 0 resets a counter': { stored: { hours: 5 }, late: set('hours', '0'), job: { total: 0 } },
  'the log warns of a reset that has missed a count': {
    stored: { hours: 5 },
    late: set('hours', '0'),
    unseen: 'increment: { hours: 2 }',
    job: { total: 7 },
    warns: true,
  },
  'a number replaces a counter': {
    stored: { hours: 5 },
    late: set('hours', '2'),
    job: { total: 5 },
    migrated: { total: 2 },
  },
  'a part of a joined value makes a conflict': {
    stored: { person: { first: 'A', last: 'B' } },
    late: set('person.first', '"C"'),
    job: { name: 'A B' },
    migrated: { conflicts: [{ path: 'name' }] },
  },
});

const cases = ['spoke', 'replica', 'device', 'device after a restart'].flatMap((writer) =>
  [true, false].map((hasHistory) => ({ writer, hasHistory })),
);

describe.each(cases)('D43: a late $writer (history: $hasHistory)', ({ writer, hasHistory }) => {
  const options = { spokes: { shop: { jobs: { write: true } } }, ...(hasHistory && { history: { days: 1 } }) };
  const release = (jobs: typeof moving) => t.defineCollections({ jobs }, options);
  const stories = storiesWith(hasHistory || writer === 'device', hasHistory || writer !== 'device after a restart');
  if (!writer.startsWith('device')) stories.push(...genericStories);
  const finals = new Map<string, unknown>();
  const results = new Map<string, unknown>();
  let warned: readonly unknown[];

  beforeAll(async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: release(plain), settings, replicas: writer === 'spoke' ? 1 : 2 });
    const near = site.at(0);
    for (const [_id, story] of stories) await asAdmin(near, creation, { job: { _id, ...story.stored } });
    const spoke = writer === 'spoke' ? await site.openSpoke('shop', { kind: 'shop' }) : undefined;
    const far = spoke?.at(0) ?? site.at(1);
    const token = await tokenOf({ sub: 'ann' });
    const device = writer.startsWith('device')
      ? await world.openDevice({ name: 'ann', token, server: far })
      : undefined;
    const client = device?.openTab({ sync: [{ collection: 'jobs' }] }).client;
    const write = (changes: string, id: string) =>
      client?.execute(edit(changes), { id }) ?? asAdmin(far, edit(changes), { id });
    await world.settled(10_000);
    const line = (device ?? spoke)?.line;
    if (line) line.cut();
    else far.cutFromRedis();
    for (const [id, story] of stories) {
      if (story.late) await write(story.late, id);
      if (story.unseen) await asAdmin(near, edit(story.unseen), { id });
    }

    await near.restart({ collections: release(moving) });
    await asAdmin(near, migrating, { ids: stories.map(([id]) => id) });
    await world.pass(1_000);
    if (writer === 'device after a restart') {
      await world.settled(10_000);
      // A restart empties the memory of recent states.
      await far.restart({ collections: release(plain) });
    }
    if (line) line.heal();
    else far.healRedis();
    await world.settled(60_000);
    for (const [id, { informed = [] }] of stories) for (const changes of informed) await write(changes, id);
    await world.settled(10_000);

    for (const [id] of stories) results.set(id, await asAdmin(far, reading, { id }));
    await asAdmin(near, migrating, { ids: stories.map(([id]) => id) });
    for (const [id] of stories) finals.set(id, await asAdmin(near, reading, { id }));
    const warnings = near.log.filter(({ message }) => message.includes('migrate has moved'));
    warned = warnings.map((warning) => 'id' in warning.fields && warning.fields.id);
    expect(world.errors).toEqual([]);
  }, 60_000);

  it.each(stories)('%s', (id, { job, migrated = job, warns = false }) => {
    expect(results.get(id)).toEqual({ job: expect.objectContaining(job) });
    expect(finals.get(id)).toEqual({ job: expect.objectContaining(migrated) });
    expect(warned.includes(id)).toBe(warns);
  });
});
