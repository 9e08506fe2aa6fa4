/** A device is offline while Bob edits, the site gets a `migrate`, and the documents are migrated. */

import { beforeAll, describe, expect, it } from 'vitest';
import { createTestSite } from '../../../testing/testing.ts';
import { dataOf } from '../defaults/releases.ts';
import { migrating, release } from './releases.ts';

interface Story {
  /** Bob's edit before the device goes offline. */
  readonly seen?: string;
  /** The arguments of the device's update. Without them, the device removes the job. */
  readonly queued?: string;
  /** Bob's later edit. */
  readonly unseen?: string;
  /** The fields of Bob's later upsert, which leaves the other members of a map. */
  readonly merged?: string;
  readonly job: object | null;
}

const conflict = (path: string, value: string) => [{ path, retained: [{ value }] }];

const stories: Readonly<Record<string, Story>> = {
  'a newer edit wins, and the older edit is its conflict': {
    queued: 'set: { title: "offline" }',
    unseen: 'set: { title: "colleague " }',
    job: { title: 'colleague', conflicts: conflict('title', 'offline') },
  },
  'an edit that had seen the original replaces it': {
    seen: 'set: { title: "colleague ", phone: "1" }',
    queued: 'set: { title: "offline", phone: "2" }',
    job: { title: 'offline', number: '2', conflicts: [] },
  },
  'a newer edit that the function clears merges like a removal': {
    queued: 'set: { title: "offline" }',
    unseen: 'set: { title: " " }',
    job: { title: 'offline', conflicts: [] },
  },
  'a moved value wins over an older edit of the old field': {
    queued: 'set: { phone: "offline" }',
    unseen: 'set: { phone: "colleague" }',
    job: { number: 'colleague', conflicts: conflict('number', 'offline') },
  },
  'a copied value wins over an older edit of the new field': {
    queued: 'set: { name: "offline" }',
    unseen: 'set: { contact: "colleague" }',
    job: { name: 'colleague', conflicts: conflict('name', 'offline') },
  },
  'each member of a map keeps its own stamp': {
    seen: 'set: { place: { room: "r ", shelf: "s " } }',
    queued: 'set: { place: { room: "offline", shelf: "offline" } }',
    merged: 'place: { room: "colleague " }',
    job: { place: { room: 'colleague', shelf: 'offline' }, conflicts: conflict('place.room', 'offline') },
  },
  'the replacement of a set takes only the members that it had seen': {
    seen: 'add: { tags: ["seen "] }',
    queued: 'set: { tags: ["offline"] }',
    unseen: 'add: { tags: ["unseen "] }',
    job: { tags: ['offline', 'unseen'], conflicts: [] },
  },
  'a discard in the former spelling takes the member, unless somebody has added it again': {
    seen: 'add: { tags: ["gone ", "again ", "kept "] }',
    queued: 'discard: { tags: ["gone ", "again "] }',
    unseen: 'add: { tags: ["again "] }',
    job: { tags: ['again', 'kept'], conflicts: [] },
  },
  'each member of a moved map keeps its own stamp': {
    seen: 'set: { address: { room: "r", shelf: "s" } }',
    queued: 'set: { location: { room: "offline", shelf: "offline" } }',
    merged: 'address: { room: "colleague" }',
    job: { location: { room: 'colleague', shelf: 'offline' }, conflicts: conflict('location.room', 'offline') },
  },
  'a constant loses without a conflict': {
    queued: 'set: { state: "done" }',
    unseen: 'set: { title: "colleague " }',
    job: { state: 'done', conflicts: [] },
  },
};

/** The device's write is the first to migrate the field. */
const firsts: Readonly<Record<string, Story>> = {
  'an unseen member of a map gets no conflict with its own spelling': {
    queued: 'set: { place: { shelf: "offline " } }',
    merged: 'place: { room: "colleague " }',
    job: { place: { room: 'colleague', shelf: 'offline' }, conflicts: [] },
  },
  'an unseen member of a set stays once': {
    queued: 'set: { tags: ["offline "] }',
    unseen: 'add: { tags: ["unseen "] }',
    job: { tags: ['offline', 'unseen'], conflicts: [] },
  },
  'a moved value wins over an older edit of the new field': {
    queued: 'set: { number: "offline" }',
    unseen: 'set: { phone: "colleague" }',
    job: { number: 'colleague', conflicts: conflict('number', 'offline') },
  },
};

const removals: Readonly<Record<string, Story>> = {
  'a removal that had seen all counts': { seen: 'set: { title: "t ", phone: "1", tags: ["a "] }', job: null },
  'a tidied edit holds up a removal': { unseen: 'set: { title: "t " }', job: { team: 'a', title: 't' } },
  'a moved edit holds up a removal': { unseen: 'set: { phone: "1" }', job: { team: 'a', number: '1' } },
};

const update = (edit: string) => `mutation ($id: ID!) { updateJob(id: $id, ${edit}) { __typename } }`;
const upsert = (fields: string) => `mutation ($id: ID!) { upsertJob(job: { _id: $id, ${fields} }) { __typename } }`;
const removal = 'mutation ($id: ID!) { removeJob(id: $id) { ids } }';
const reading = `query ($id: ID!) { job(id: $id) {
  team title state name number tags place { room shelf } location { room shelf } conflicts { path retained { value } } } }`;

describe.each([
  { way: 'the command', told: Object.entries({ ...stories, ...removals }), refusals: 2 },
  { way: 'a write of another field', told: Object.entries(stories), refusals: 0 },
  { way: 'the queued write', told: Object.entries(firsts), refusals: 0 },
])('M39: after a migration by $way', ({ way, told, refusals }) => {
  const results = new Map<string, unknown>();
  let refused: readonly unknown[];

  beforeAll(async () => {
    await using site = await createTestSite({ collections: release(false) });
    const bob = site.user('bob');
    const ids = told.map(([id]) => id);
    for (const [id, { seen }] of told) {
      await dataOf(bob.execute(upsert('team: "a"'), { id }));
      if (seen) await dataOf(bob.execute(update(seen), { id }));
    }
    const device = await site.user('ann').device({ sync: [{ collection: 'jobs' }] });
    await device.goOffline();
    for (const [id, { queued, unseen, merged }] of told) {
      await dataOf(device.execute(queued ? update(queued) : removal, { id }));
      if (unseen) await dataOf(bob.execute(update(unseen), { id }));
      if (merged) await dataOf(bob.execute(upsert(merged), { id }));
    }

    await site.deploy(release(true));
    if (way === 'the command') await dataOf(site.admin.execute(migrating, { ids }));
    if (way === 'a write of another field')
      for (const id of ids) await dataOf(bob.execute(update('set: { note: "n" }'), { id }));
    await device.goOnline();

    for (const id of ids) results.set(id, await dataOf(device.execute(reading, { id })));
    refused = device.client.status.get().refused;
  });

  it.each(told)('%s', (id, { job }) => {
    expect(results.get(id)).toMatchObject({ job });
  });

  it('the device lists only the removals that were held up as refused', () => {
    expect(refused).toHaveLength(refusals);
  });
});
