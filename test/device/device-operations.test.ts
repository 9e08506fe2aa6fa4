/** What a server does with the seed and the matches of a device. */
import { expect, it } from 'vitest';
import { DeviceOperation, type NewId } from '../../resolvers/device-operation.ts';
import { person } from '../access/rights.ts';
import { textAt } from '../schema/api.ts';
import { Device, openSite, operation } from './device.ts';
import { jobs } from './jobs.ts';

it('V15: makes the ids of the device in a custom resolver, also as the admin and beside other writes', async () => {
  await using site = await openSite(jobs);
  await site.store('jobs', [{ _id: 'a', title: 'Pump' }]);
  const device = new Device(site, [], {
    annotate: ({ job }, { upsert }) => [upsert('notes', { job }), upsert('notes', { job })],
  });
  const mutation = operation('mutation { one: annotate(job: "a") { _id } two: annotate(job: "a") { _id } }');

  const { result } = device.mutate(mutation);

  expect(await site.send(mutation)).toEqual(result);
  expect(new Set(JSON.stringify(result).match(/"[a-z2-7]{20}"/g)).size).toBe(4);
});

it('V15: overwrites nothing if a seed comes again, from the same user or another', async () => {
  await using site = await openSite(jobs);
  const mutation = operation('mutation { upsertNote(note: {}) { note { _id } } }');

  const results = [await site.send(mutation), await site.send(mutation), await site.send(mutation, person('bob'))];

  expect(new Set(results.map(({ data }) => textAt(data, 'upsertNote.note._id'))).size).toBe(3);
});

it('V15: gives a request the same ids in its run at commit, after other fields have run', () => {
  const device = new DeviceOperation({ seed: 's', subject: 'ann' });
  const requests = ['one', 'two'].map((key) => {
    device.enter(key);
    return device.seeding((_, newId: NewId) => [newId('jobs'), newId('jobs')]);
  });
  const run = () => requests.flatMap((request) => request({ isTaken: () => false }, () => ''));

  const first = run();

  expect(run()).toEqual(first);
  expect(new Set(first).size).toBe(4);
});

it('V15: lets a write by filter reach only what the device matched, and still matches', async () => {
  await using site = await openSite(jobs);
  await site.store('jobs', [
    { _id: 'a', rank: 1 },
    { _id: 'b', rank: 1 },
    { _id: 'c', rank: 2 },
  ]);
  const mutation = operation('mutation { gone: removeJobs(where: { rank: { eq: 1 } }) { ids } }');

  expect(await site.send({ ...mutation, matched: { gone: ['a', 'c'] } })).toEqual({ data: { gone: { ids: ['a'] } } });
});
