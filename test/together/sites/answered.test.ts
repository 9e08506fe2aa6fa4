/** Members' writes at a shop stay, whatever the head office has done meanwhile. Both sites have two replicas. */
import { beforeEach, expect, it } from 'vitest';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { timers } from '../../../replica/store/machine.ts';
import { neverLinked, statusOf } from '../../../server/inspection/link-records.ts';
import { dropOldDepartures } from '../../../server/sites/departure-sweep.ts';
import { lowered } from '../../simulation/sites/limits.ts';
import type { FirstReplica } from '../../world/hub.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { edit, openHeadOffice, task, team, withPeople } from './shops.ts';

beforeEach(openWorld);

const comment = (id: string, of: string, store = 'east') =>
  `${id}: upsertComment(comment: { _id: "${id}", store: "${store}", task: "${of}" }) { __typename }`;

function idsAt({ tideline }: FirstReplica, collection: string) {
  using view = tideline.replica.read();
  return Array.from(view.all(collection), ({ id }) => id).sort();
}

it('S7: a sale stays although its booking has expired, was removed or has gone to another store', async () => {
  const two = { replicas: 2 };
  const hub = await openHeadOffice(two);
  const bookings = ['expired', 'moved', 'removed'];
  await hub.admin.write(`${team('red', 'east')} ${bookings.map((id) => task(id)).join(' ')}`);
  const spoke = await withPeople(await hub.openSpoke('east', { ...two, at: 1 }));
  await spoke.ann.write(task('first'));
  spoke.line.cut();

  let token = '';
  for (const id of bookings) {
    await spoke.ann.write(`${task(`${id}Sale`)} ${edit(id, 'set: { until: null }')}`);
    token = await spoke.ann.write(`${comment(`${id}Line`, `${id}Sale`)} ${edit(id, 'increment: { votes: 1 }')}`);
  }
  await hub.admin.write(`a: ${edit('expired', 'set: { until: "2001-01-01T00:00:00Z" }')} b: ${edit('moved', 'set: { store: "west" }')}
    removeTask(id: "removed") { __typename }`);
  await pass(15_000);
  expect(idsAt(hub, 'tasks')).not.toContain('expired');
  spoke.line.heal();

  for (const id of bookings) {
    expect(await hub.ann.read('tasks', `${id}Sale`, token)).toMatchObject({ createdBy: 'ann' });
    expect(await hub.admin.read('tasks', id, token)).toMatchObject({ votes: 1 });
  }
  await settled();
  expect(idsAt(spoke, 'tasks')).toEqual(['expiredSale', 'first', 'movedSale', 'removedSale']);
  expect([await hub.admin.refused(), idsAt(hub, 'comments')]).toEqual([[], bookings.map((id) => `${id}Line`)]);
});

it('the hub removes the dependents that a spoke lacked, in parts, and keeps one that was written later', async () => {
  using _ = lowered({ cascadeDocuments: 2 });
  const hub = await openHeadOffice({ replicas: 2 });
  const far = ['a', 'b', 'c', 'd', 'e'].map((id) => comment(id, 't', 'west')).join(' ');
  await hub.admin.write(`${team('red', 'east')} ${task('t')} ${task('u')} ${far} ${comment('other', 'u', 'west')}`);
  await settled();
  const east = await withPeople(await hub.openSpoke('east', { at: 1 }));
  const west = await hub.openSpoke('west');
  east.line.cut();

  await east.ann.write('removeTask(id: "t") { __typename }');
  await hub.ann.write(comment('later', 't', 'west'));
  east.line.heal();

  await settled();
  expect([idsAt(west, 'comments'), idsAt(hub, '__cascades')]).toEqual([['later', 'other'], []]);
});

it('the hub forgets a departure a week after its slowest spoke has heard of it', async () => {
  const hub = await openHeadOffice();
  await hub.admin.write(`${team('red', 'east')} ${task('t')} ${task('u')}`);
  await hub.admin.write(`a: ${edit('t', 'set: { store: "west" }')} b: ${edit('u', 'set: { text: "stays" }')}`);
  const now = timers.now() + 2 * siteLimits.departureMilliseconds;
  const leftIfAwaySince = async (since: number) => {
    const links = { spokes: () => [statusOf('east', neverLinked(since), now)] };
    await dropOldDepartures(
      { replica: hub.tideline.replica, links, timers: { ...timers, now: () => now } },
      new AbortController().signal,
    );
    return idsAt(hub, '__departures').length;
  };

  expect([await leftIfAwaySince(timers.now()), await leftIfAwaySince(now)]).toEqual([1, 0]);
});
