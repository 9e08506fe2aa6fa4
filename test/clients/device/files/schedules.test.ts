/**
 * Random work with files, through cuts, restarts and changes of the replica. However the mutations pass each other, the
 * server must end as if it had got them in their order. With TEST_SEED, the schedule of that number runs first.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { scaled, seed } from '../../../seed.ts';
import { Random } from '../../../simulation/random.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { replicated } from '../site.ts';
import { app, crewSite, hashOf, newCrew, photoOf, setJob, storedBytes, Uplink, withFiles } from './crew.ts';

const runs = scaled(3);
let world: World;
let site: Site;
beforeAll(async () => {
  world = await World.open();
  site = await world.openSite({ settings: crewSite, replicas: 2 });
});
afterAll(() => world[Symbol.asyncDispose]());

interface Job {
  title: string;
  status: string;
  cover: string | null;
}

/** What the mutations leave if they run one after the other. */
class Model {
  readonly jobs = new Map<string, Job>();
  readonly photos = new Map<string, { job: string; image: string; caption: string | null }>();
  readonly files = new Map<string, Blob>();

  get expected() {
    const sorted = <Row>(rows: ReadonlyMap<string, Row>) => [...rows].sort(([one], [other]) => (one < other ? -1 : 1));
    return {
      jobs: { nodes: sorted(this.jobs).map(([_id, job]) => ({ _id, ...job, cover: job.cover && { id: job.cover } })) },
      photos: {
        nodes: sorted(this.photos).map(([_id, { job, image, caption }]) => ({
          _id,
          jobId: job,
          caption,
          image: { id: image },
        })),
      },
    };
  }
}

const everything = `query ($board: ID!, $jobs: [ID!]) {
  jobs(where: { boardId: { eq: $board } }) { nodes { _id title status cover { id } } }
  photos(where: { jobId: { in: $jobs } }) { nodes { _id jobId caption image { id } } }
}`;

async function work(client: Client, model: Model, random: Random, board: string, name: string): Promise<void> {
  const run = async (document: string, variables: object) =>
    expect((await client.execute(document, { ...variables })).errors).toBeUndefined();
  const addFile = async () => {
    const blob = photoOf(random.chance(0.4) ? 600_000 : 100);
    const { id } = await client.files.add(blob);
    model.files.set(id, blob);
    return id;
  };
  const [job, row] = random.pick([...model.jobs]);
  const [photo, shot] = [...model.photos][random.below(model.photos.size + 1)] ?? [];
  const set = async (fields: Partial<Job>) => {
    Object.assign(row, fields);
    await run(setJob, { job, set: fields });
  };
  const steps = [
    () => set({ title: name }),
    () => set({ status: row.status === 'OPEN' ? 'DONE' : 'OPEN' }),
    async () => await set({ cover: await addFile() }),
    async () => {
      const cover = random.chance(0.5) ? await addFile() : null;
      model.jobs.set(name, { title: 'new', status: 'OPEN', cover });
      const added = { _id: name, board, title: 'new', ...(cover && { cover }) };
      await run('mutation ($added: JobInput!) { upsertJob(job: $added) { __typename } }', { added });
    },
    ...Array(3).fill(async () => {
      if (row.status === 'DONE') return;
      const added = { job, image: await addFile() };
      model.photos.set(name, { ...added, caption: null });
      await run('mutation ($added: PhotoInput!) { upsertPhoto(photo: $added) { __typename } }', {
        added: { _id: name, ...added },
      });
    }),
    async () => {
      if (shot === undefined) return;
      shot.caption = name;
      await run(
        'mutation ($photo: ID!, $name: String) { updatePhoto(id: $photo, set: { caption: $name }) { __typename } }',
        { photo, name },
      );
    },
    async () => {
      if (model.photos.delete(photo ?? ''))
        await run('mutation ($photo: ID!) { removePhoto(id: $photo) { __typename } }', { photo });
    },
  ];
  await random.pick(steps)();
}

it(`ends as the mutations would in their order, with all files, in ${runs} schedules`, async () => {
  for (let run = seed; run < seed + runs; run += 1) {
    const [random, model, uplink] = [new Random(run), new Model(), new Uplink()];
    const { ann, bob, board, job, otherJob } = await newCrew(site);
    for (const id of [job, otherJob]) model.jobs.set(id, { title: 'new', status: 'OPEN', cover: null });
    const options = { ...app, fetch: uplink.fetch, fileCacheBytes: random.pick([0, 10_000_000]) };
    const variables = () => ({ board, jobs: [...model.jobs.keys()] });
    let client = await ann.syncedTab(options);
    uplink.isSlow = true;

    for (let step = 0; step < 30; step += 1) {
      await work(client, model, random, board, `${board}-${step}`);
      expect((await client.execute(everything, variables())).data, `seed ${run}, step ${step}`).toEqual(model.expected);
      // A round trip lets the outbox and the uploads go on.
      if (random.chance(0.5)) await asAdmin(site.at(0), '{ __typename }');
      if (random.chance(0.1)) uplink.isSlow = !uplink.isSlow;
      if (random.chance(0.05)) ann.goOffline();
      if (random.chance(0.15)) ann.goOnline(random.pick([0, 1]), random.pick([0, 1]));
      if (random.chance(0.07)) {
        await client.close();
        client = ann.tab(options);
      }
    }
    uplink.isSlow = false;
    ann.goOnline(random.pick([0, 1]));
    await world.settled();
    expect(client.status.get().waiting).toBe(0);
    await client.synced();
    await replicated(site);

    const other = await bob.syncedTab(withFiles);
    expect(client.status.get().refused, `seed ${run}`).toEqual([]);
    expect(await asAdmin(site.at(1), everything, variables()), `seed ${run}`).toEqual(model.expected);
    for (const one of [client, other])
      expect((await one.execute(everything, variables())).data).toEqual(model.expected);
    const images = [...model.photos.values()].map(
      ({ image }) => [image, model.files.get(image) ?? new Blob()] as const,
    );
    expect(await storedBytes(bob)).toBe(images.reduce((sum, [, { size }]) => sum + size, 0));
    for (const [id, blob] of images) expect(await hashOf(await other.files.get(id))).toBe(await hashOf(blob));
    for (const one of [client, other]) await one.close();
  }
});
