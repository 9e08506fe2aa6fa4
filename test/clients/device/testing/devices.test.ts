/** The devices of a test site. */
import { expect, it } from 'vitest';
import {
  attachment,
  collection,
  counter,
  dateTime,
  defineCollections,
  now,
  signedIn,
  sink,
  string,
} from '../../../../definitions/language.ts';
import { createTestSite } from '../../../../testing/testing.ts';

const access = { read: signedIn, create: signedIn, update: signedIn };
const jobs = collection(
  'Job',
  { title: string(), hours: counter(), photo: attachment(), at: dateTime({ onWrite: now }) },
  { access },
);
const collections = defineCollections(
  { jobs },
  {
    extend(builder, { transaction }) {
      builder.mutationField('finish', (t) =>
        t.field({
          type: 'Job',
          resolve: (_, __, context) =>
            transaction(context, ({ update }) => update('jobs', 'j', { set: { title: 'done' } })),
        }),
      );
    },
  },
);
const sync = [{ collection: 'jobs' }] as const;
const create = 'mutation { upsertJob(job: { _id: "j", title: "new" }) { __typename } }';
const edit =
  'mutation ($title: String) { updateJob(id: "j", set: { title: $title }, increment: { hours: 1 }) { __typename } }';
const read = '{ job(id: "j") { title hours } }';

it.each([0, 1])(
  'merges what two devices did offline, and the later title wins if number %i returns first',
  async (first) => {
    await using site = await createTestSite({ collections });
    await site.admin.execute(create);
    const devices = [await site.user('ann').device({ sync }), await site.user('bob').device({ sync })];

    for (const [index, device] of devices.entries()) {
      await device.goOffline();
      expect(device.client.status.get().isConnected).toBe(false);
      await device.execute(edit, { title: `by ${index}` });
    }
    await site.settled();
    expect((await site.admin.execute(read)).data).toEqual({ job: { title: 'new', hours: 0 } });
    await devices[first]?.goOnline();
    await devices[1 - first]?.goOnline();
    await site.settled();

    for (const device of devices)
      expect(await device.execute(read)).toEqual({
        data: { job: { title: 'by 1', hours: 2 } },
        extensions: { source: 'device' },
      });
  },
);

it('restarts offline with its rows and its outbox, and says that it cannot sync', async () => {
  await using site = await createTestSite({ collections });
  await site.admin.execute(create);
  const phone = await site
    .user('ann')
    .device({ sync, optimistic: { finish: (_, { update }) => void update('jobs', 'j', { set: { title: 'soon' } }) } });
  await phone.goOffline();
  await phone.execute('mutation { finish { _id } }');

  await phone.restart();

  expect((await phone.execute(read)).data).toEqual({ job: { title: 'soon', hours: 0 } });
  expect((await phone.execute('{ attachment(id: "none") { size } }')).errors?.[0]?.extensions?.code).toBe('NOT_SYNCED');
  await expect(phone.synced()).rejects.toThrow('call goOnline()');
  await phone.goOnline();
  expect((await phone.execute(read)).data).toEqual({ job: { title: 'done', hours: 0 } });
});

it.each(['2001', '2101'])('dates its writes by the clock of the site, in %s', async (year) => {
  await using site = await createTestSite({ collections, now: `${year}-01-01` });
  const phone = await site.user('ann').device({ sync });
  await phone.execute(create);
  await site.clock.set(`${year}-02-01`);
  await phone.goOffline();
  await phone.execute(edit, { title: 'February' });
  expect((await phone.execute('{ job(id: "j") { at } }')).data).toEqual({ job: { at: `${year}-02-01T00:00:00.000Z` } });

  await site.clock.set(`${year}-03-01`);
  await site.admin.execute(edit, { title: 'March' });
  await site.clock.set(`${year}-04-01`);
  await phone.goOnline();

  expect(phone.client.status.get().refused).toEqual([]);
  expect((await phone.execute(read)).data).toEqual({ job: { title: 'March', hours: 2 } });
});

it('sends the writes of a former release after a deploy, whose sinks get them', async () => {
  await using site = await createTestSite({ collections });
  const [phone, tablet] = [await site.user('ann').device({ sync }), await site.user('ann').device({ sync })];
  await phone.goOffline();
  await phone.execute(create);
  const ids: string[] = [];
  const log = sink({ collections: ['jobs'], handle: ({ changes }) => void ids.push(...changes.map(({ id }) => id)) });

  await site.deploy(
    defineCollections(
      { jobs: collection('Job', { title: string(), place: string({ default: 'here' }) }, { access }) },
      { sinks: { log } },
    ),
  );
  await phone.goOnline();
  await site.settled();

  expect(ids).toEqual(['j']);
  expect((await tablet.execute('{ job(id: "j") { place } }')).data).toEqual({ job: { place: 'here' } });
});

it('rejects, and does not wait, if its token is refused', async () => {
  await using site = await createTestSite({ collections });

  await expect(site.withToken('wrong').device({ sync })).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  await site.settled();
});

it('is left out of settled once its client is closed', async () => {
  await using site = await createTestSite({ collections });
  const phone = await site.admin.device({ sync });

  await phone.client.close();

  await site.settled();
});

it('carries binary uploads and ranges, but not offline', async () => {
  await using site = await createTestSite({ collections });
  const ann = site.user('ann');
  const bytes = Uint8Array.from({ length: 300_000 }, (_, index) => index % 251);
  const body = new FormData();
  body.set('file', new Blob([bytes]), 'photo.bin');
  const { id } = await (await ann.fetch('/attachments', { method: 'POST', body })).json();
  type Data = { upsertJob: { job: { photo: { url: string } } } };
  const { data } = await ann.execute<Data>(
    'mutation ($id: ID) { upsertJob(job: { photo: $id }) { job { photo { url } } } }',
    { id },
  );
  const phone = await ann.device();
  const download = () =>
    phone.client.connection.fetch(data?.upsertJob.job.photo.url ?? '', { headers: { range: 'bytes=1000-199999' } });

  const response = await download();

  expect(response.status).toBe(206);
  expect(new Uint8Array(await response.arrayBuffer())).toEqual(bytes.slice(1_000, 200_000));
  await phone.goOffline();
  await expect(download()).rejects.toThrow('the device is offline');
});

it('fails two attempts of a request offline, and sends the third once it is online', async () => {
  await using site = await createTestSite({ collections });
  const phone = await site.user('ann').device();
  const init = { headers: { 'idempotency-key': 'k' } };
  const attempt = () => phone.client.connection.fetch('/health/live', init);
  await phone.goOffline();

  await expect(attempt()).rejects.toThrow('offline');
  await expect(attempt()).rejects.toThrow('offline');
  const third = attempt();
  await phone.goOnline();

  expect((await third).status).toBe(200);
});
