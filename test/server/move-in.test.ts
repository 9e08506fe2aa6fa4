/** An embedded site whose server restarts with REDIS_URL moves into that Redis, if it is empty. */
import { cp } from 'node:fs/promises';
import { describe, it } from 'vitest';
import { ConfigurationError } from '../../common/errors.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { freePort } from '../servers/free-port.ts';
import { startRedis } from '../servers/redis.ts';
import { openServer } from '../servers/tideline.ts';

const write = `mutation {
  upsert(collection: "cars", document: { _id: "vw", make: "VW", extras: { radio: true } }) { document { _id } }
  upsertPerson(person: { _id: "ann", name: "Ann" }) { person { _id } }
  update(collection: "cars", id: "vw", operations: [{ replaceWithCounter: { path: "seen" } }, { increment: { path: "seen", by: 3 } }]) { document { _id } }
  removed: upsert(collection: "cars", document: { _id: "gone" }) { document { _id } }
}`;
const remove = 'mutation { remove(collection: "cars", id: "gone") { ids } }';
const all = '{ cars: documents(collection: "cars") { nodes { value } } people { nodes { name } } }';

/** @returns the data folder of a closed embedded site, its documents, and the id of its attachment */
async function embeddedSite() {
  const parent = await temporaryFolder();
  const site = await openServer({ DATA_DIR: `${parent.path}/site` });
  await site.run(write);
  await site.run(remove);
  const form = new FormData();
  form.set('file', new Blob(['a flag']), 'flag.txt');
  const headers = { 'x-graphql-yoga-csrf': '1' };
  const uploaded = await fetch(`${site.url}/attachments`, { method: 'POST', body: form, headers });
  const shown = await site.run(all);
  const { id: attachment } = JSON.parse(await uploaded.text());
  await site[Symbol.asyncDispose]();
  return { ...parent, folder: site.dataFolder, shown, attachment };
}

describe.concurrent('an embedded site moves into an empty Redis', () => {
  it('unchanged, and other replicas can join it there', async ({ expect }) => {
    await using embedded = await embeddedSite();
    const { folder, shown, attachment } = embedded;
    await using redis = await startRedis();
    const REDIS_URL = redis.url;

    await using moved = await openServer({ REDIS_URL, DATA_DIR: folder, REPLICA_ID: 'moved' });
    expect(await moved.run(all)).toEqual(shown);
    const connected = () => moved.run('{ replica { connected storage unsent } }');
    await expect.poll(connected).toEqual({ replica: { connected: true, storage: 'REDIS', unsent: 0 } });
    await using joined = await openServer({ REDIS_URL, REPLICA_ID: 'joined' });
    expect(await joined.run(all)).toEqual(shown);

    // The counter continues from its former value, also through another replica.
    const increment =
      'mutation { update(collection: "cars", id: "vw", operations: [{ increment: { path: "seen", by: 2 } }]) { document { at(path: "seen") } } }';
    expect(await joined.run(increment)).toEqual({ update: { document: { at: 5 } } });
    expect(await (await fetch(`${moved.url}/attachments/${attachment}`)).text()).toBe('a flag');
  });

  it('for good: its folder can no longer be opened as an embedded site', async ({ expect }) => {
    await using embedded = await embeddedSite();
    const { folder } = embedded;
    await using redis = await startRedis();
    const REDIS_URL = redis.url;
    const moved = await openServer({ REDIS_URL, DATA_DIR: folder });
    await moved[Symbol.asyncDispose]();

    await expect(openServer({ DATA_DIR: folder })).rejects.toThrow(ConfigurationError);
    await using again = await openServer({ REDIS_URL, DATA_DIR: folder });
    expect(await again.run('{ documents(collection: "cars") { totalCount } }')).toEqual({
      documents: { totalCount: 1 },
    });
  });

  it('only if no other site is there: otherwise it says what to do, and changes nothing', async ({ expect }) => {
    await using embedded = await embeddedSite();
    const { folder, shown } = embedded;
    await using redis = await startRedis();
    const REDIS_URL = redis.url;
    await using _other = await openServer({ REDIS_URL, REPLICA_ID: 'other' });

    const moving = openServer({ REDIS_URL, DATA_DIR: folder });

    await expect(moving).rejects.toThrow(ConfigurationError);
    await expect(moving).rejects.toThrow(/npx tideline export.*npx tideline import/);
    await using site = await openServer({ DATA_DIR: folder });
    expect(await site.run(all)).toEqual(shown);
  });

  it('only if Redis can be reached, because it must check for another site', async ({ expect }) => {
    await using embedded = await embeddedSite();
    const { folder, shown } = embedded;

    await expect(openServer({ REDIS_URL: `redis://127.0.0.1:${await freePort()}`, DATA_DIR: folder })).rejects.toThrow(
      /start Redis first/,
    );

    await using site = await openServer({ DATA_DIR: folder });
    expect(await site.run(all)).toEqual(shown);
  });

  it('an older copy of a folder that has moved loads the present state of the site', async ({ expect }) => {
    await using embedded = await embeddedSite();
    const { folder, shown } = embedded;
    await cp(folder, `${folder}-copy`, { recursive: true });
    await using redis = await startRedis();
    const REDIS_URL = redis.url;
    await using moved = await openServer({ REDIS_URL, DATA_DIR: folder, REPLICA_ID: 'moved' });
    await expect.poll(() => moved.run('{ replica { connected } }')).toEqual({ replica: { connected: true } });
    await moved.run('mutation { upsert(collection: "cars", document: { _id: "new" }) { document { _id } } }');

    await using copy = await openServer({ REDIS_URL, DATA_DIR: `${folder}-copy`, REPLICA_ID: 'copy' });

    await expect.poll(() => copy.run(all)).toEqual(await moved.run(all));
    expect(await copy.run(all)).not.toEqual(shown);
  });
});
