/** Data keeps opening: the migrated sites and the devices that each release has stored since 0.2.0. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { temporaryFolder } from '../replica/replicas.ts';
import { bearer } from '../server/identity/tokens.ts';
import { startProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { answerOf } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { hasFixture, readDevice, readSite, releases, sitesOf, writeFiles } from './fixtures.ts';
import { annsToken, openJobsClient, photo, type StorageKind, screen, storageKinds } from './jobs.ts';
import { closedLater, expectAnswers, openSite } from './open-site.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
afterAll(() => redis[Symbol.asyncDispose]());

const migratedSites = releases().flatMap((release) =>
  sitesOf(release).flatMap((name) => (name.startsWith('migrated-') ? { release, name } : [])),
);

it.each(migratedSites)('$name of $release opens whole, and knows what was migrated', async ({ release, name }) => {
  const site = readSite(release, name);
  await using stored = await openSite(release, site, redis);
  await using server = await stored.serve();
  expect(server.tideline.replica.siteFormat).toBe(name.endsWith('embedded') ? 7 : 6);
  await expectAnswers(server, site);

  // An offline edit has seen neither the migration nor this write. It conflicts only with the write.
  await server.run('mutation { updateJob(id: "pump", set: { last: "Byron" }) { __typename } }');
  const body = JSON.stringify({
    query: 'mutation { updateJob(id: "pump", set: { first: "Augusta", last: "King" }) { __typename } }',
    extensions: { causality: { basedOn: site.beforeMigration } },
  });
  const headers = { 'content-type': 'application/json' };
  const { errors } = await answerOf(await fetch(`${server.url}/graphql`, { method: 'POST', headers, body }));

  expect(errors).toEqual([]);
  expect(await server.run('{ document(collection: "jobs", id: "pump") { value conflicts { path } } }')).toMatchObject({
    document: { value: { first: 'Augusta' }, conflicts: [{ path: 'last' }] },
  });
});

/** Opens the stored device with today's client, offline and on the day on which it was stored. */
async function openDevice(release: string, kind: StorageKind) {
  const { site, folder: files } = readDevice(release, kind);
  vi.useFakeTimers({ toFake: ['Date'], now: site.madeAt, shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  const server = closedLater(await closedLater(await openSite(release, site)).serve());
  const link = closedLater(await startProxy({ port: Number(new URL(server.url).port) }));
  link.cut();
  const folder = closedLater(await temporaryFolder()).path;
  await writeFiles(folder, files);
  const client = await openJobsClient({ source: root, folder, kind, url: `http://127.0.0.1:${link.port}` });
  onTestFinished(() => client.close());
  return { server, link, client };
}

const edited = {
  jobs: {
    nodes: [
      { _id: 'pump', contact: 'Ada Lovelace', visits: 11, loud: 'ADA LOVELACE' },
      { _id: 'roof', contact: 'Charles Babbage', visits: 0, loud: 'CHARLES BABBAGE' },
    ],
  },
};

const devices = releases().flatMap((release) =>
  storageKinds.flatMap((kind) => (hasFixture(release, `device-${kind}`) ? { release, kind } : [])),
);

describe.each(devices)('the $kind device of $release', ({ release, kind }) => {
  it("shows its rows and its unsent writes, with the server's values if it kept them", async () => {
    const { client } = await openDevice(release, kind);
    const isScoped = kind === 'scoped';

    const { data, errors } = await client.execute(isScoped ? screen.replace(' loud', '') : screen);

    const nodes = edited.jobs.nodes.map(({ loud, ...row }) => (isScoped ? row : { ...row, loud }));
    expect({ data, errors }).toEqual({ data: { jobs: { nodes } }, errors: undefined });
    expect(client.status.get()).toMatchObject({ waiting: 4, refused: [] });
  });

  it('sends each write once with its file, and keeps its rows in sync', async () => {
    const { server, link, client } = await openDevice(release, kind);
    const asAnn = bearer(await annsToken());
    await server.ask('mutation { createJob(job: { _id: "tap", contact: "Grace Hopper" }) { __typename } }', {}, asAnn);

    link.heal();
    await client.synced();

    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
    const added = { _id: 'tap', contact: 'Grace Hopper', visits: 0, loud: 'GRACE HOPPER' };
    expect((await server.ask(screen, {}, asAnn)).data).toEqual({ jobs: { nodes: [...edited.jobs.nodes, added] } });
    const { data } = await server.ask('{ job(id: "roof") { photo { url } } }', {}, asAnn);
    const url = new URL(JSON.parse(JSON.stringify(data)).job.photo.url, server.url);
    expect(await (await fetch(url, { headers: asAnn })).text()).toBe(photo);

    // The app has run no query since its start, so only a kept query or a scope can have brought the new row.
    link.cut();
    const shown = await client.execute('{ jobs(orderBy: { _id: ASC }) { nodes { _id } } }');
    expect(shown.data).toEqual({ jobs: { nodes: [{ _id: 'pump' }, { _id: 'roof' }, { _id: 'tap' }] } });
  });
});
