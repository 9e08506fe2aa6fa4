/** A server without the function removes a value that another server has moved meanwhile. */
import { beforeAll, describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { creation, edit, mapClearings, moving, newDirt, plain, reading } from './moved-jobs.ts';
import { asAdmin, migrating, settings } from './releases.ts';

const set = (path: string, value: string) => `operations: [{ set: { path: "${path}", value: ${value} } }]`;

interface Story {
  readonly stored: object;
  /** An edit that the writer has seen. */
  readonly seen?: string;
  readonly late?: string | readonly string[];
  readonly unseen?: string;
  /** An unseen edit at the server with the function. */
  readonly afterMove?: string;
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

const edited = { stored, seen: 'set: { phone: "9" }' };
const sum = { stored: { extra: 5 }, seen: 'increment: { sum: 1 }' };
const vacatedStoriesWith = (hasHistory: boolean, isRemovalKnown: boolean, isSequenceKnown: boolean) =>
  Object.entries<Story>({
    'a replaced value goes with its successor': {
      ...edited,
      late: ['set: { phone: "2" }', 'set: { phone: "3" }', late],
      job: { number: null },
    },
    'a replaced value goes with a successor that is cleared after a sync': {
      ...edited,
      late: 'set: { phone: "2" }',
      informed: ['set: { phone: null }'],
      job: { number: null },
    },
    'the move of an equal successor is no removal': {
      stored,
      late: 'set: { phone: "1" }',
      job: { number: '1' },
    },
    'a value that the successor had not seen stays': {
      stored,
      unseen: 'set: { phone: "9" }',
      late: ['set: { phone: "2" }', late],
      job: { number: '9' },
    },
    'an edit of the new field outlives the successor': {
      stored,
      afterMove: 'set: { number: "9" }',
      late: ['set: { phone: "2" }', late],
      job: { number: '9' },
    },
    'a set goes after an addition, or the log warns': {
      stored: { codes: ['a'] },
      late: ['add: { codes: ["b"] }', 'remove: [codes]'],
      job: { keys: isSequenceKnown ? [] : ['a'] },
      warns: !isSequenceKnown,
    },
    'a set goes beside a member that moved at its arrival, or the log warns': {
      stored: { codes: ['a'] },
      afterMove: 'add: { codes: ["u"] }',
      late: 'remove: [codes]',
      job: { keys: isRemovalKnown ? ['u'] : ['a', 'u'] },
      warns: !isRemovalKnown,
    },
    'a counter goes after an increment, or the log warns': {
      stored: { hours: 5 },
      late: ['increment: { hours: 1 }', 'remove: [hours]'],
      job: { total: isSequenceKnown ? 0 : 5 },
      warns: !isSequenceKnown,
    },
    'a value leaves its sum, or the log warns': {
      ...sum,
      late: 'remove: [extra]',
      job: { sum: hasHistory ? 1 : 6 },
      warns: !hasHistory,
    },
    'the log warns of a sum that has changed': {
      ...sum,
      afterMove: 'increment: { sum: 2 }',
      late: 'remove: [extra]',
      job: { sum: 8 },
      warns: true,
    },
    'the log warns of a sum with an unseen count': {
      ...sum,
      unseen: 'increment: { extra: 2 }',
      late: 'remove: [extra]',
      job: { sum: 8 },
      warns: true,
    },
    'a writer who saw the old field empty leaves the sum': {
      ...sum,
      informed: ['remove: [extra]'],
      job: { sum: 6 },
    },
    'a writer who saw the old fields empty takes only its own parts': {
      stored: { hours: 5, codes: ['a'] },
      informed: ['increment: { hours: 1 }, add: { codes: ["b"] }', 'remove: [hours, codes]'],
      job: { total: 5, keys: ['a'] },
    },
  });

const plot = { plot: { dirt: 'clay', side: 'N' } };
const memberStoriesWith = (isKnown: boolean, isRelayed: boolean): [string, Story][] => [
  ...mapClearings.flatMap((clearing) =>
    Object.entries<Story>({
      [`${clearing} takes a moved member, or the log warns`]: {
        stored: plot,
        late: clearing,
        job: { soil: isKnown ? null : 'clay' },
        warns: !isKnown,
      },
      [`${clearing} takes a replaced member`]: {
        stored: plot,
        late: newDirt,
        informed: [clearing],
        job: { soil: null },
      },
    }),
  ),
  ...Object.entries<Story>({
    'a writer who saw the map without the member clears nothing': {
      stored: plot,
      informed: ['set: { plot: { side: "S" } }'],
      job: { soil: 'clay' },
      // The hub gets the same operations from a spoke that has not seen the move.
      warns: isRelayed,
    },
    'a member that is given again stays': {
      stored: plot,
      late: 'set: { plot: { dirt: "clay", side: "S" } }',
      job: { soil: 'clay' },
    },
    'a late member conflicts with an edit of its new field': {
      stored: plot,
      afterMove: 'set: { soil: "loam" }',
      late: newDirt,
      job: { soil: 'loam' },
      migrated: { conflicts: [{ path: 'soil' }] },
    },
    'an edit of the new field outlives an older member': {
      stored: plot,
      seen: 'set: { soil: "loam" }',
      job: { soil: 'loam', conflicts: [] },
    },
  }),
];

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

const cases = ['spoke', 'replica', 'device', 'device after a restart', 'device at a spoke'].flatMap((writer) =>
  [true, false].map((hasHistory) => ({ writer, hasHistory })),
);

describe.each(cases)('D43: a late $writer (history: $hasHistory)', ({ writer, hasHistory }) => {
  const options = { spokes: { shop: { jobs: { write: true } } }, ...(hasHistory && { history: { days: 1 } }) };
  const release = (jobs: typeof moving) => t.defineCollections({ jobs }, options);
  const stories = storiesWith(
    hasHistory || ['device', 'device at a spoke'].includes(writer),
    hasHistory || writer !== 'device after a restart',
  );
  const isRelayed = writer === 'device at a spoke';
  stories.push(...memberStoriesWith(hasHistory || isRelayed || writer === 'device', isRelayed));
  const isRemovalKnown = hasHistory || writer.startsWith('device');
  // A spoke's second write does not tell which state the spoke had after its first.
  stories.push(...vacatedStoriesWith(hasHistory, isRemovalKnown, isRemovalKnown && writer !== 'spoke'));
  if (!writer.startsWith('device')) stories.push(...genericStories);
  const hasSpoke = writer.endsWith('spoke');
  const finals = new Map<string, unknown>();
  const results = new Map<string, unknown>();
  let warned: readonly unknown[];

  beforeAll(async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: release(plain), settings, replicas: hasSpoke ? 1 : 2 });
    const near = site.at(0);
    for (const [_id, story] of stories) await asAdmin(near, creation, { job: { _id, ...story.stored } });
    for (const [id, { seen }] of stories) if (seen) await asAdmin(near, edit(seen), { id });
    const spoke = hasSpoke ? await site.openSpoke('shop', { kind: 'shop' }) : undefined;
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
      for (const changes of [story.late ?? []].flat()) await write(changes, id);
      if (story.unseen) await asAdmin(near, edit(story.unseen), { id });
    }

    await near.restart({ collections: release(moving) });
    await asAdmin(near, migrating, { ids: stories.map(([id]) => id) });
    for (const [id, { afterMove }] of stories) if (afterMove) await asAdmin(near, edit(afterMove), { id });
    await world.pass(1_000);
    if (writer === 'device at a spoke') await world.pass(60_000);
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
    await world.settled(10_000);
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
