/** The app's token endpoint fails: `accessToken` throws, hangs, or gives no token. */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Client } from '../../../clients/client/api/types.ts';
import type { ConnectionOptions } from '../../../clients/connection/connection.ts';
import { syncLimits } from '../../../common/limits/devices.ts';
import { root } from '../../tidy/source-files.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, closedSite, type Member } from '../adapters/members.ts';
import { Device, newMember } from './site.ts';

const addNote = 'mutation ($text: String) { upsertNote(note: { text: $text }) { note { _id } } }';
const addTask = 'mutation ($text: String) { upsertTask(task: { text: $text }) { task { _id } } }';
const greet = 'mutation ($text: String) { upsertGreeting(greeting: { text: $text }) { greeting { _id } } }';
const sync = [{ collection: 'notes' }, { collection: 'tasks' }, { collection: 'greetings' }];

const throws = () => Promise.reject(new Error('503'));
const hangs = () => new Promise<never>(() => {});
const givesNone = () => undefined;

let world: World;
let server: WorldServer;
let device: Device;
let client: Client;
let ann: Member;
let bob: Member;
let text: string;
let endpoint: NonNullable<ConnectionOptions['accessToken']>;
beforeAll(async () => {
  world = await World.open();
  server = await world.openServer({
    ...closedSite,
    COLLECTIONS: join(root, 'test/clients/device/token-collections.ts'),
  });
});
afterAll(() => world[Symbol.asyncDispose]());
beforeEach(async () => {
  ann = await newMember('ann');
  bob = await newMember('bob');
  text = `by ${ann.name}`;
  device = await Device.open(ann, server);
  endpoint = () => ann.token;
  start();
  await client.synced();
});
afterEach(() => device[Symbol.asyncDispose]());

function start(): void {
  client = device.tab({ sync, optimistic: {}, accessToken: () => endpoint() });
}

async function restart(): Promise<void> {
  await client.close();
  start();
}

async function signIn(member: Member | undefined): Promise<void> {
  endpoint = () => member?.token;
  await client.connection.user();
  device.goOnline();
  await client.synced();
}

const listed = () => client.status.get().refused.map(({ variables }) => variables.text);
const stored = async () => JSON.stringify([...(await device.storage.read(''))]);
const committed = (collection: string, field = 'text') =>
  asAdmin(server, `{ all: ${collection}(where: { text: { eq: "${text}" } }) { nodes { ${field} } } }`);
const only = (...nodes: readonly object[]) => ({ all: { nodes } });

describe('a token function that fails', () => {
  it('leaves the client its last token', async () => {
    endpoint = throws;

    await client.execute(addNote, { text });

    await world.settled();
    expect(await committed('notes', 'owner')).toEqual(only({ owner: ann.name }));
  });

  it('holds no write up once it answers again, although earlier calls never end', async () => {
    let calls = 0;
    endpoint = () => {
      calls += 1;
      return hangs();
    };
    await client.execute(addNote, { text });
    // The mutation, the regular look and the sender.
    await world.settled();
    expect(calls).toBeGreaterThanOrEqual(3);

    endpoint = () => ann.token;

    await world.pass(20_000);
    expect(await committed('notes', 'owner')).toEqual(only({ owner: ann.name }));
  });

  it("does not make the next user's write the former user's", async () => {
    endpoint = throws;
    await client.execute('{ notes { totalCount } }');

    endpoint = () => fetch(`${server.url}/health`).then(() => bob.token);
    await client.execute(addNote, { text });
    await signIn(bob);
    await signIn(ann);

    expect(await committed('notes', 'owner')).toEqual(only({ owner: bob.name }));
  });

  it("does not make the former user's request the next user's", async () => {
    endpoint = throws;
    const request = client.connection.request(addNote, { text });
    await new Promise(setImmediate);

    endpoint = () => bob.token;

    await expect(request).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
    expect(await committed('notes')).toEqual(only());
  });
});

describe('a mutation without a token', () => {
  it.each([
    'mutation ($text: ID!) { removeNote(id: $text) { ids } }',
    'mutation ($text: String) { gone: removeNotes(where: { text: { eq: $text } }) { __typename } }',
    'mutation ($text: String) { updateNotes(where: { text: { eq: $text } }, set: { text: "" }) { notes { _id } } }',
  ])("is listed if it finds none of the user's documents: %s", async (mutation) => {
    await client.execute(`mutation { upsertNote(note: { _id: "${text}", text: "${text}" }) { __typename } }`);
    await client.synced();
    await signIn(undefined);
    expect((await client.execute(mutation, { text })).errors).toBeUndefined();
    await restart();

    await signIn(ann);
    expect([listed(), await committed('notes')]).toEqual([[text], only({ text })]);
    await client.status.get().refused[0]?.retry();
    await client.synced();

    expect([listed(), await committed('notes')]).toEqual([[], only()]);
  });

  it('is not listed if it removes what a visitor may remove', async () => {
    await signIn(undefined);
    await client.execute(greet, { text });
    await client.execute(`mutation { removeGreetings(where: { text: { eq: "${text}" } }) { ids } }`);

    await signIn(ann);

    expect([listed(), await committed('greetings')]).toEqual([[], only()]);
  });

  it.each(['refused', 'unsent'])('is listed only for the former user, if it is %s at a restart', async (state) => {
    await signIn(undefined);
    if (state === 'unsent') device.goOffline();
    expect((await client.execute(addTask, { text }, { waitFor: 'device' })).errors).toBeUndefined();
    if (state === 'refused') await client.synced();
    await restart();

    await signIn(bob);
    expect(listed()).toEqual([]);
    await signIn(ann);
    expect([listed(), await committed('tasks')]).toEqual([[text], only()]);
    await restart();
    await client.synced();
    await client.status.get().refused[0]?.retry();
    await client.synced();

    expect([listed(), await committed('tasks')]).toEqual([[], only({ text })]);
    await signIn(undefined);
    expect(listed()).toEqual([]);
  });

  it.each([
    { why: 'its owner field has no claim', fails: givesNone, before: () => undefined },
    { why: 'the device is offline', fails: givesNone, before: () => device.goOffline() },
    { why: 'the app starts without a token', fails: givesNone, before: restart },
    { why: 'the app starts while accessToken throws', fails: throws, before: restart },
  ])('is listed if it fails at once, as $why', async ({ fails, before }) => {
    endpoint = fails;
    await before();
    expect((await client.execute(addNote, { text })).errors).toHaveLength(1);
    await restart();

    await signIn(ann);
    expect(listed()).toEqual([text]);
    await client.status.get().refused[0]?.retry();
    await client.synced();

    expect(await committed('notes', 'owner')).toEqual(only({ owner: ann.name }));
  });

  it('is listed if it edits a row that only the user sees, and shows nothing of that row', async () => {
    await client.execute('mutation { upsertNote(note: { _id: "own", text: "secret" }) { __typename } }');
    await client.synced();
    endpoint = givesNone;

    await client.execute('mutation ($text: String) { updateNote(id: "own", set: { text: $text }) { note { text } } }', {
      text,
    });

    expect((await client.execute('{ note(id: "own") { text } }')).data).toEqual({ note: null });
    await signIn(ann);
    expect(listed()).toEqual([text]);
  });

  it('counts once if anyone may make it', async () => {
    await signIn(undefined);
    device.goOffline();
    await client.execute(greet, { text });

    await signIn(ann);
    expect([listed(), await committed('greetings')]).toEqual([[], only({ text })]);
    await signIn(undefined);

    expect(await committed('greetings')).toEqual(only({ text }));
  });

  it('brings its file along', async () => {
    await signIn(undefined);
    device.goOffline();
    const { id } = await client.files.add(new Uint8Array([1, 2, 3]));
    const task = { text, photo: id };
    await client.execute('mutation ($task: TaskInput!) { upsertTask(task: $task) { __typename } }', { task });

    await signIn(ann);
    await client.status.get().refused[0]?.retry();
    await client.synced();

    expect(await committed('tasks', 'photo { size }')).toEqual(only({ photo: { size: 3 } }));
  });

  it('is kept only up to a limit', async () => {
    endpoint = givesNone;

    for (let count = 0; count <= syncLimits.tokenlessFailures; count += 1) await client.execute(addNote, { text });

    await signIn(ann);
    expect(listed()).toHaveLength(syncLimits.tokenlessFailures);
  });

  it('is not stored if only the server runs it', async () => {
    endpoint = givesNone;
    device.goOffline();

    await client.execute('mutation { signIn(password: "hunter2") }');

    expect(await stored()).not.toContain('hunter2');
  });

  it.each(['another user signs in', 'the app clears the device'])('is dropped if it failed, and %s', async (next) => {
    endpoint = givesNone;
    await client.execute(addNote, { text });
    expect(await stored()).toContain(text);

    await (next === 'another user signs in' ? signIn(bob) : client.clear());

    expect(await stored()).not.toContain(text);
  });
});
