/** A file waits on a device for a document that is erased meanwhile. */
import { expect, it, onTestFinished } from 'vitest';
import { openBoard, removeJob, setJob, sync } from './board.ts';

async function offlineWithPhoto() {
  const site = await openBoard();
  onTestFinished(async () => await site[Symbol.asyncDispose]());
  const ann = await site.user('ann').device({ sync });
  await ann.goOffline();
  const { id } = await ann.client.files.add(new Blob(['wound']), { filename: 'wound.txt' });
  async function returnAfterErasure() {
    await site.admin.execute('mutation { erase(collection: "jobs", id: "j") { state } }').then(site.settled);
    await ann.goOnline();
  }
  /** What the server and the device have of the file. */
  async function copies() {
    await ann.synced();
    await site.settled();
    const { data } = await site.admin.execute(`{ attachment(id: "${id}") { size } }`);
    return [data, await ann.client.files.state(id)];
  }
  return { site, ann, id, returnAfterErasure, copies };
}

const gone = [{ attachment: null }, 'NONE'];
const kept = [{ attachment: { size: 5 } }, 'SYNCED'];
const newJob = (cover: string) => `mutation { upsertJob(job: { board: "b", cover: "${cover}" }) { __typename } }`;
const newPhoto = (image: string) => `mutation { upsertPhoto(photo: { job: "j", image: "${image}" }) { __typename } }`;

it('the file goes with the values of a refused update', async () => {
  const { ann, id, returnAfterErasure, copies } = await offlineWithPhoto();
  await ann.execute(setJob(`cover: "${id}"`));

  await returnAfterErasure();

  await expect.poll(copies).toEqual(gone);
});

it('the file of a write that keeps its values goes at the dismissal, also offline and over a restart', async () => {
  const { ann, id, returnAfterErasure, copies } = await offlineWithPhoto();
  await ann.execute(newPhoto(id));
  await returnAfterErasure();
  expect(await copies()).toEqual(kept);
  await ann.goOffline();

  await ann.client.status.get().refused[0]?.dismiss();
  await ann.restart();
  await ann.goOnline();

  await expect.poll(copies).toEqual(gone);
});

it.for(['earlier write', 'later write', 'retry'])('the file stays for another document: %s', async (use) => {
  const { ann, id, returnAfterErasure, copies } = await offlineWithPhoto();
  if (use === 'earlier write') await ann.execute(newJob(id));
  await ann.execute(use === 'retry' ? newPhoto(id) : setJob(`cover: "${id}"`));
  if (use === 'later write') await ann.execute(newJob(id));

  await returnAfterErasure();
  if (use === 'retry') await ann.client.status.get().refused[0]?.retry({}, newJob(id));

  await expect.poll(copies).toEqual(kept);
  expect(ann.client.status.get().refused).toHaveLength(use === 'retry' ? 0 : 1);
});

it.for(['b', 'hidden'])('the file goes although the id has a new document on the board %s', async (board) => {
  const { site, ann, id, copies } = await offlineWithPhoto();
  await ann.execute(setJob(`cover: "${id}"`));
  await site.admin.execute('mutation { erase(collection: "jobs", id: "j") { state } }').then(site.settled);
  await site.admin.execute(`mutation { upsertJob(job: { _id: "j", board: "${board}" }) { __typename } }`);

  await ann.goOnline();
  await ann.client.status.get().refused[0]?.dismiss();

  await expect.poll(async () => (await copies())[0]).toEqual({ attachment: null });
  await ann.restart();
  await expect.poll(copies).toEqual(gone);
});

it('the file stays if its document was only removed', async () => {
  const { site, ann, id, copies } = await offlineWithPhoto();
  await ann.execute(newPhoto(id));
  await site.admin.execute(removeJob);
  await ann.goOnline();
  const { refused } = ann.client.status.get();
  expect(refused).toHaveLength(1);

  await refused[0]?.dismiss();

  expect(await copies()).toEqual(kept);
});
