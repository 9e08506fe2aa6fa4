/** The server erases the file of a refused write although the device never asks, as with a client of 0.2.0. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { openBoard, setJob, sync } from './board.ts';

vi.mock(import('../../../../clients/client/queue/erased-operation.ts'), async (original) => ({
  ...(await original()),
  suspectsOf: () => [],
}));

const newJob = (cover: string) => `mutation { upsertJob(job: { board: "b", cover: "${cover}" }) { __typename } }`;
const writes = {
  update: (id: string) => setJob(`cover: "${id}"`),
  dependent: (id: string) => `mutation { upsertPhoto(photo: { job: "j", image: "${id}" }) { __typename } }`,
  filter: (id: string) =>
    `mutation { updateJobs(where: { title: { eq: "Pump" } }, set: { cover: "${id}" }) { __typename } }`,
};

async function refused(write: (id: string) => string) {
  const site = await openBoard();
  onTestFinished(() => site.close());
  const ann = await site.user('ann').device({ sync });
  await ann.goOffline();
  const { id } = await ann.client.files.add(new Blob(['wound']));
  await ann.execute(write(id));
  await site.admin.execute('mutation { erase(collection: "jobs", id: "j") { state } }').then(site.settled);
  await ann.goOnline();
  const atServer = async () => (await site.admin.execute(`{ attachment(id: "${id}") { size } }`)).data;
  return { site, ann, id, atServer };
}

it.for(Object.entries(writes))('the file of a refused %s goes after an hour', async ([, write]) => {
  const { site, atServer } = await refused(write);
  expect(await atServer()).toEqual({ attachment: { size: 5 } });

  await site.clock.advance({ minutes: 61 });

  await expect.poll(atServer).toEqual({ attachment: null });
});

it('a write that needs the file later uploads it again', async () => {
  const { site, ann, id, atServer } = await refused(writes.dependent);
  await site.clock.advance({ minutes: 61 });
  await expect.poll(atServer).toEqual({ attachment: null });

  await ann.client.status.get().refused[0]?.retry({}, newJob(id));
  await ann.synced();

  expect(ann.client.status.get().refused).toEqual([]);
  const bob = await site.user('bob').device({ sync });
  expect(await (await bob.client.files.get(id)).text()).toBe('wound');
});
