/** Sinks at two replicas of one site. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { defineCollections, webhook } from '../../../definitions/language.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { startRedis } from '../../servers/redis.ts';
import { startServer } from '../../servers/tideline.ts';
import { admin, endpoint, openReceiver, openSite, sources } from './site.ts';

const hooked = defineCollections(sources, { sinks: { crm: webhook({ collections: ['notes'], ...endpoint }) } });
const isDelivering = { here: { isDelivering: true } };

it('O5: delivers the writes of all replicas from one, and from another after its stop, each once', async () => {
  await using redis = await startRedis();
  const receiver = await openReceiver();
  const variables = { ...receiver.variables, REDIS_URL: redis.url };
  const a = await openSite(hooked, variables);
  await expect.poll(a.status).toMatchObject(isDelivering);
  const b = await openSite(hooked, variables);
  await a.write('1');
  await b.write('2');
  await a.write('3');
  await expect.poll(a.status).toMatchObject({ here: { delivered: 3 } });
  const pulled = async ({ url }: { url: string }) => (await fetch(`${url}/events/crm`, { headers: admin })).text();
  await expect.poll(() => pulled(b)).toBe(await pulled(a));
  await expect.poll(b.status).toMatchObject({ waiting: 0 });

  await a.close();
  await b.write('4');

  await expect.poll(receiver.ids).toEqual(['1', '2', '3', '4']);
  await expect.poll(b.status).toMatchObject({ here: { delivered: 1 } });
});

it('O8: shows a failure at the other replica, and takes commands there', async () => {
  await using redis = await startRedis();
  const receiver = await openReceiver((response, _, count) =>
    response.writeHead(count === 1 ? 503 : 200, { 'retry-after': '3600' }).end(),
  );
  const variables = { ...receiver.variables, REDIS_URL: redis.url };
  const a = await openSite(hooked, variables);
  await expect.poll(a.status).toMatchObject(isDelivering);
  const b = await openSite(hooked, variables);
  await b.write('1');
  await expect.poll(b.status).toMatchObject({ state: 'failing', attempts: 1, waiting: 1 });

  await b.steer('/crm/resume');
  await expect.poll(receiver.ids).toEqual(['1', '1']);
  await b.steer('/crm/replay');

  await expect.poll(receiver.ids).toEqual(['1', '1', '1']);
});

it('O30: delivers from another replica the event that a killed one was sending', async () => {
  await using redis = await startRedis();
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import { collection, defineCollections, int64, string, webhook } from 'tideline';
    export default defineCollections(
      { notes: collection('Note', { text: string(), views: int64() }) },
      { sinks: { crm: webhook({ collections: ['notes'], ...${JSON.stringify(endpoint)} }) } },
    );`,
  );
  const receiver = await openReceiver((response, _, count) => count > 1 && response.end());
  const variables = { ...receiver.variables, REDIS_URL: redis.url };
  await using a = await startServer({ ...variables, COLLECTIONS });
  await a.run('mutation { upsertNote(note: { _id: "1" }) { __typename } }');
  await expect.poll(receiver.ids).toEqual(['1']);
  const b = await openSite(hooked, variables);
  await b.write('2');

  await a.kill();

  await expect.poll(receiver.ids).toEqual(['1', '1', '2']);
  const [sent, again] = receiver.requests;
  expect(again?.body).toBe(sent?.body);
});
