/** Downloads by signed URL, from servers with rules. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { temporaryFolder } from '../replica/replicas.ts';
import { textAt } from '../schema/api.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer, type TestServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { type Person, person, personWith } from './people.ts';

const keys = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

let server: EmbeddedServer;
let ada: Person;
let bob: Person;
let admin: Person;
beforeAll(async () => {
  server = await openServer(keys);
  [ada, bob] = await Promise.all([person(server, 'ada'), person(server, 'bob')]);
  admin = personWith(server, bearer(adminSecret));
});
afterAll(() => server[Symbol.asyncDispose]());

const upsertCar = `mutation ($id: ID!, $owner: String!, $photo: ID) {
  upsertCar(car: { _id: $id, owner: $owner, photo: $photo }) { car { photo { url } } }
}`;

/** @returns the URL of the photo of a car that its owner has just uploaded */
async function photoOf(owner: Person, name: string, id: string, content: string): Promise<string> {
  const photo = await owner.uploaded(content);
  const { data } = await owner.ask(upsertCar, { id, owner: name, photo });
  return textAt(data, 'upsertCar.car.photo.url');
}

/** Like the request of an `<img>`: without a token. */
const get = (url: string, headers: Readonly<Record<string, string>> = {}, from: TestServer = server) =>
  fetch(`${from.url}${url}`, { headers });

const codeOf = async (response: Response) => {
  const { errors } = await response.json();
  return [response.status, errors[0].extensions.code];
};

describe('a signed URL', () => {
  it('needs no token, for whole files, ranges and revalidation', async () => {
    const url = await photoOf(ada, 'ada', 'shown', 'a photo');
    const whole = await get(url);
    expect([whole.status, await whole.text()]).toEqual([200, 'a photo']);
    expect(whole.headers.get('cache-control')).toBe('private, no-cache');
    const part = await get(url, { range: 'bytes=2-4' });
    expect([part.status, await part.text()]).toEqual([206, 'pho']);
    const again = await get(url, { 'if-none-match': whole.headers.get('etag') ?? '' });
    expect(again.status).toBe(304);
  });

  it('works for a reader who is not signed in, if the rules let everybody read the document', async () => {
    const flagImage = await admin.uploaded('a flag');
    await admin.ask(
      `mutation { upsertCountry(country: { _id: "ISL", flagImage: "${flagImage}" }) { country { _id } } }`,
    );
    const { data } = await server.ask('{ country(id: "ISL") { flagImage { url } } }');
    expect(await (await get(textAt(data, 'country.flagImage.url'))).text()).toBe('a flag');
    expect((await get(`/attachments/${flagImage}`)).status).toBe(200);
  });

  it('of an upload works for its uploader, too', async () => {
    const response = await ada.upload('not in a document yet');
    const location = response.headers.get('location') ?? '';
    expect(await (await get(location)).text()).toBe('not in a document yet');
  });

  it('attack: cannot be altered, nor used for another attachment', async () => {
    const [url, other] = [await photoOf(ada, 'ada', 'one', 'one'), await photoOf(bob, 'bob', 'two', 'two')];
    const [path, signature = ''] = url.split('access=');
    const middle = signature.length / 2;
    const letter = signature[middle] === 'A' ? 'B' : 'A';
    const altered = `${path}access=${signature.slice(0, middle)}${letter}${signature.slice(middle + 1)}`;
    expect(await codeOf(await get(altered))).toEqual([403, 'FORBIDDEN']);
    expect(await codeOf(await get(`${other.split('?')[0]}?access=${signature}`))).toEqual([403, 'FORBIDDEN']);
    expect(await codeOf(await get(`${path}access=`))).toEqual([403, 'FORBIDDEN']);
  });

  it('attack: without its signature needs a token that may read the attachment', async () => {
    const [plain = ''] = (await photoOf(ada, 'ada', 'plain', 'plain')).split('?');
    expect(await codeOf(await get(plain))).toEqual([404, 'ATTACHMENT_NOT_FOUND']);
    expect(await codeOf(await get(plain, bob.headers))).toEqual([404, 'ATTACHMENT_NOT_FOUND']);
    expect((await get(plain, ada.headers)).status).toBe(200);
    expect((await get(plain, admin.headers)).status).toBe(200);
    // A token in a URL would be in the history of the browser, and in logs.
    const token = await tokenOf({ sub: 'ada' });
    expect((await get(`${plain}?access=${token}`)).status).toBe(403);
    expect((await get(`${plain}?authorization=Bearer%20${token}`)).status).toBe(404);
  });

  it('attack: ends with the right to read the document, even for its uploader and in the cache of a browser', async () => {
    const url = await photoOf(ada, 'ada', 'sold', 'sold');
    const etag = (await get(url)).headers.get('etag') ?? '';
    await admin.ask('mutation { updateCar(id: "sold", set: { owner: "bob" }) { car { _id } } }');
    expect(await codeOf(await get(url))).toEqual([404, 'ATTACHMENT_NOT_FOUND']);
    expect((await get(url, { 'if-none-match': etag })).status).toBe(404);
    const { data } = await bob.ask('{ car(id: "sold") { photo { url } } }');
    expect((await get(textAt(data, 'car.photo.url'))).status).toBe(200);

    await bob.ask('mutation { updateCar(id: "sold", remove: [photo]) { car { _id } } }');
    expect((await get(textAt(data, 'car.photo.url'))).status).toBe(404);
  });
});

describe('signed URLs on a server with one rule for all', () => {
  /** @param read who may read all documents */
  const open = async (folder: string, read: string) => {
    const COLLECTIONS = join(folder, `${read.length}.ts`);
    const access = `{ read: ${read}, create: signedIn, update: signedIn }`;
    await writeFile(
      COLLECTIONS,
      `import { defineCollections, role, signedIn } from 'tideline';
      export default defineCollections({}, { otherCollections: { access: ${access} } });`,
    );
    return openServer({ ...keys, COLLECTIONS, DATA_DIR: join(folder, 'data') });
  };
  const put = 'mutation ($photo: JSON!) { upsert(collection: "photos", document: $photo) { document { _id } } }';

  it('attack: are not shared by subscribers who see the same', async () => {
    await using folder = await temporaryFolder();
    await using shared = await open(folder.path, 'signedIn');
    const [eve, other] = await Promise.all([person(shared, 'eve'), person(shared, 'bob')]);
    const $attachment = await eve.uploaded('a portrait');
    await eve.ask(put, { photo: { _id: 'x', photo: { $attachment } } });
    const subscribe = async ({ headers }: Person) => {
      const client = createClient({ url: shared.socketUrl, webSocketImpl: WebSocket, connectionParams: headers });
      const query = `subscription { document(collection: "photos", id: "x") { document { attachment(path: "photo") { url } } } }`;
      const { value } = await client.iterate({ query }).next();
      return { client, url: textAt(value, 'data.document.document.attachment.url') };
    };
    const [eves, others] = [await subscribe(eve), await subscribe(other)];
    await personWith(shared, bearer(adminSecret)).ask('mutation { endSessions(subject: "eve") }');
    expect(await codeOf(await get(eves.url, {}, shared))).toEqual([403, 'FORBIDDEN']);
    expect((await get(others.url, {}, shared)).status).toBe(200);
    await others.client.dispose();
  });

  it('remain valid after a restart, under the current rules, and so do uploads', async () => {
    await using folder = await temporaryFolder();
    const first = await open(folder.path, 'signedIn');
    const [owner, other] = await Promise.all([person(first, 'ada'), person(first, 'bob')]);
    const $attachment = await owner.uploaded('kept');
    await owner.ask(put, { photo: { _id: 'x', photo: { $attachment } } });
    const { data } = await other.ask(
      `{ document(collection: "photos", id: "x") { attachment(path: "photo") { url } } }`,
    );
    const url = textAt(data, 'document.attachment.url');
    const unused = await owner.uploaded('not used yet');
    await first[Symbol.asyncDispose]();

    const second = await open(folder.path, 'signedIn');
    expect((await get(url, {}, second)).status).toBe(200);
    const late = { photo: { _id: 'y', photo: { $attachment: unused } } };
    expect((await (await person(second, 'bob')).ask(put, late)).errors).toHaveLength(1);
    expect((await (await person(second, 'ada')).ask(put, late)).errors).toEqual([]);
    await second[Symbol.asyncDispose]();

    await using third = await open(folder.path, "role('editor')");
    expect(await codeOf(await get(url, {}, third))).toEqual([404, 'ATTACHMENT_NOT_FOUND']);
  });
});

describe('on another replica of the site', () => {
  let redis: RedisServer;
  let a: EmbeddedServer;
  let b: EmbeddedServer;
  beforeAll(async () => {
    redis = await startRedisWithLog();
    a = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'a', ...keys });
    b = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'b', ...keys });
  });
  afterAll(async () => {
    for (const open of [a, b, redis]) await open?.[Symbol.asyncDispose]();
  });

  it('uploads and signed URLs are valid, and nobody can fetch attachments without the right to read them', async () => {
    const [here, there, stranger] = await Promise.all([person(a, 'ada'), person(b, 'ada'), person(b, 'bob')]);
    const uploaded = await here.upload('far away');
    const token = uploaded.headers.get('causality-token') ?? '';
    const { id } = await uploaded.json();
    const written = await there.ask(upsertCar, { id: 'far', owner: 'ada', photo: id }, token);
    expect(written.errors).toEqual([]);

    const fetchAll = `mutation { fetchAttachment(id: "${id}") { status } }`;
    expect((await stranger.ask(fetchAll)).errors).toMatchObject([{ extensions: { code: 'ATTACHMENT_NOT_FOUND' } }]);
    const progress = createClient({ url: b.socketUrl, webSocketImpl: WebSocket, connectionParams: stranger.headers });
    const query = `subscription { attachmentFetch(id: "${id}") { status } }`;
    const { value } = await progress.iterate({ query }).next();
    expect(value).toMatchObject({ errors: [{ extensions: { code: 'ATTACHMENT_NOT_FOUND' } }] });
    await progress.dispose();

    expect((await there.ask(fetchAll)).errors).toEqual([]);
    const url = textAt(written.data, 'upsertCar.car.photo.url');
    await eventually('the bytes are there', async () => (await get(url, {}, b)).status === 200);
    expect((await get(url, {}, a)).status).toBe(200);
  });
});
