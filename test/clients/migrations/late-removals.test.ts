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
};
const access = { read: t.signedIn, update: t.signedIn };
const plain = t.collection('Job', fields, { access });
const moving = t.collection('Job', fields, {
  access,
  migrate({ phone, street, town, labels, tags }) {
    if (phone !== null) return { number: phone, phone: null };
    if (street || town) return { line: [street, town].filter(Boolean).join(', '), street: null, town: null };
    if (labels.length > 0) return { tags: labels, labels: null };
    return { tags: tags.map((tag) => tag.trim()) };
  },
});

const edit = (changes: string) => `mutation ($id: ID!) { updateJob(id: $id, ${changes}) { __typename } }`;
const creation = 'mutation ($job: JSON!) { upsert(collection: "jobs", document: $job) { __typename } }';
const reading = 'query ($id: ID!) { job(id: $id) { number line tags } }';

interface Story {
  readonly stored: object;
  readonly late?: string;
  readonly unseen?: string;
  /** Edits by a writer who has seen the move. */
  readonly informed?: readonly string[];
  readonly job: object;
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
    'an edit of the old field is no removal': { stored, late: 'set: { phone: "2" }', job: { number: '1' } },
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

const cases = ['spoke', 'replica', 'device', 'device after a restart'].flatMap((writer) =>
  [true, false].map((hasHistory) => ({ writer, hasHistory })),
);

describe.each(cases)('D43: a late $writer (history: $hasHistory)', ({ writer, hasHistory }) => {
  const options = { spokes: { shop: { jobs: { write: true } } }, ...(hasHistory && { history: { days: 1 } }) };
  const release = (jobs: typeof moving) => t.defineCollections({ jobs }, options);
  const stories = storiesWith(hasHistory || writer === 'device', hasHistory || writer !== 'device after a restart');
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
    const warnings = near.log.filter(({ message }) => message.includes('migrate has moved'));
    warned = warnings.map((warning) => 'id' in warning.fields && warning.fields.id);
    expect(world.errors).toEqual([]);
  }, 60_000);

  it.each(stories)('%s', (id, { job, warns = false }) => {
    expect(results.get(id)).toEqual({ job: expect.objectContaining(job) });
    expect(warned.includes(id)).toBe(warns);
  });
});
