/// <reference path="../../apollo-upload-client.d.ts" />
/** Files as variables through the adapters of GraphQL libraries, and from clients without a device. */
import { join } from 'node:path';
import { ApolloClient, gql, InMemoryCache } from '@apollo/client';
import { Client as Urql } from '@urql/core';
import UploadHttpLink from 'apollo-upload-client/UploadHttpLink.mjs';
import relay from 'relay-runtime';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import type { Client } from '../../../../clients/client/api/types.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { attachmentLimits } from '../../../../common/limits/attachments.ts';
import { attachmentIdsIn } from '../../../../uploads/records/attachments.ts';
import { bearer } from '../../../server/identity/tokens.ts';
import { allowLoggedError } from '../../../servers/failure-guard.ts';
import { openServer } from '../../../servers/tideline.ts';
import { root } from '../../../tidy/source-files.ts';
import { asAdmin, closedSite, type Member } from '../../adapters/members.ts';
import { compileRelay } from '../../relay-artefacts.ts';
import { schemaOf } from '../libraries/schema.ts';
import { Device, newMember } from '../site.ts';
import { pictureOf, shownBy } from './blog.ts';
import { createPost, feed, publish, resolvers } from './resolvers.ts';

const server = await openServer({
  ...closedSite,
  COLLECTIONS: join(root, 'test/clients/device/file-variables/collections.ts'),
});
const artefacts = await compileRelay('App', await schemaOf(server), [createPost]);
afterAll(async () => {
  for (const opened of [server, artefacts]) await opened[Symbol.asyncDispose]();
});

const app = { sync: undefined, optimistic: undefined, autoSync: true, resolvers };

async function openDevice() {
  const member = await newMember('ann');
  const device = await Device.open(member, server);
  onTestFinished(() => device[Symbol.asyncDispose]());
  const client = device.tab(app);
  await client.preload(feed);
  return { member, device, client };
}

async function download(url: unknown): Promise<string | number> {
  const response = await fetch(new URL(String(url), server.url));
  return response.ok ? (await response.blob()).slice(20).text() : response.status;
}

async function picturesOf({ name }: Member): Promise<unknown[]> {
  const query = 'query ($name: String) { posts(where: { author: { eq: $name } }) { nodes { image } } }';
  const { nodes } = Object(await asAdmin(server, query, { name })).posts;
  return await Promise.all(nodes.map(({ image }: { image: string }) => download(image)));
}

const urqlOf = (client: Client) => new Urql({ url: '/graphql', exchanges: [tidelineExchange(client)] });

const throughRelay = (client: Client, more: Pick<relay.MutationConfig<never>, 'uploadables'>, image: File | null) =>
  new Promise((onCompleted, onError) => {
    const variables = { input: { title: 'trip', image } };
    const config = { mutation: artefacts.request('AppCreateMutation'), variables, onCompleted, onError, ...more };
    relay.commitMutation(createRelayEnvironment(client), config);
  });

const variablesOf = (image: unknown, title = 'trip') => ({ input: { title, image } });

it.each<[string, (client: Client, file: File) => Promise<unknown>]>([
  [
    'Apollo',
    async (client, file) =>
      (await createApolloClient(client).mutate({ mutation: gql(createPost), variables: variablesOf(file) })).data,
  ],
  ['urql', async (client, file) => (await urqlOf(client).mutation(createPost, variablesOf(file))).data],
  ['Relay', (client, file) => throughRelay(client, {}, file)],
  ['Relay with uploadables', (client, file) => throughRelay(client, { uploadables: { 'input.image': file } }, null)],
])('%s queues a file offline, and the next page sends it', async (_, post) => {
  const { member, device, client } = await openDevice();
  device.goOffline();

  const data = await post(client, pictureOf('sea'));

  expect(await shownBy(Object(data).createPost.image)).toBe('sea');
  await client.close();
  device.goOnline();
  await device.syncedTab(app);
  expect(await picturesOf(member)).toEqual(['sea']);
});

it("urql still sends the bytes to an app's own scalar, which takes no id", async () => {
  allowLoggedError('send a part');
  const { client } = await openDevice();

  const { data } = await urqlOf(client).mutation('mutation ($part: Part) { measure(part: $part) }', {
    part: new File(['hello'], 'hello.txt'),
  });

  expect(data).toEqual({ measure: 5 });
});

describe('without a device', () => {
  async function send(member: Member, mutation: string, variables: object, headers = {}) {
    const link = new UploadHttpLink({ uri: `${server.url}/graphql` });
    const apollo = new ApolloClient({ link, cache: new InMemoryCache() });
    onTestFinished(() => apollo.stop());
    const context = { headers: { ...bearer(member.token), ...headers } };
    const { data } = await apollo.mutate({ mutation: gql(mutation), variables, context });
    return Object(Object.values(data ?? {})[0]);
  }

  it.each([
    ['shared', createPost],
    ['server-only', publish],
  ])('apollo-upload-client sends a file to a %s resolver, once for one key', async (_, mutation) => {
    const ann = await newMember('ann');
    const title = `by ${ann.name}`;
    const post = () => send(ann, mutation, variablesOf(pictureOf(ann.name), title), { 'idempotency-key': 'one' });

    const answers = [await post(), await post()];

    for (const { image } of answers) expect(await download(image)).toBe(ann.name);
    const query = 'query ($title: String) { posts(where: { title: { eq: $title } }) { totalCount } }';
    expect(await asAdmin(server, query, { title })).toEqual({ posts: { totalCount: 1 } });
  });

  it('takes a list of files', async () => {
    const ann = await newMember('ann');
    const mutation = 'mutation ($input: NewPost!) { createPost(input: $input) { extras { filename } } }';

    const { extras } = await send(ann, mutation, { input: { title: 'a', extras: [pictureOf('b'), pictureOf('c')] } });

    expect(extras).toMatchObject([{ filename: 'b.png' }, { filename: 'c.png' }]);
  });

  it("gives no URL for another user's hidden file, and takes no id of it, even for a write as the admin", async () => {
    const ann = await newMember('ann');
    const bob = await newMember('bob');
    const { image } = await send(ann, createPost, variablesOf(pictureOf('diary'), 'private'));
    const [id] = attachmentIdsIn(image);

    const { data } = await server.ask('query ($id: ID) { urlOf(id: $id) }', { id }, bearer(bob.token));
    const { errors } = await server.ask(publish, variablesOf(id), bearer(bob.token));

    expect(data).toEqual({ urlOf: null });
    expect(errors).toMatchObject([{ extensions: { code: 'ATTACHMENT_NOT_FOUND' } }]);
  });

  it('ends a URL with the right to its file', async () => {
    const ann = await newMember('ann');
    const bob = await newMember('bob');
    const { id } = await send(ann, createPost, variablesOf(pictureOf('note')));
    const { data } = await server.ask('query ($id: ID!) { post(id: $id) { image } }', { id }, bearer(bob.token));
    expect(await download(Object(data).post.image)).toBe('note');

    await asAdmin(server, 'mutation ($id: ID!) { updatePost(id: $id, set: { title: "private" }) { __typename } }', {
      id,
    });

    expect(await download(Object(data).post.image)).toBe(404);
  });

  it('gives each post the URL of a picture that many hidden posts have too', async () => {
    const ann = await newMember('ann');
    const [id] = attachmentIdsIn((await send(ann, createPost, variablesOf(pictureOf('logo'), 'private'))).image);
    const count = Math.ceil(Math.sqrt(attachmentLimits.documentsSearchedForAttachments)) + 10;
    const upsert =
      'mutation ($documents: [JSON!]!) { upsertMany(collection: "posts", documents: $documents) { __typename } }';
    for (const title of ['private', 'with logo']) {
      const image = { $attachment: id };
      await asAdmin(server, upsert, {
        documents: Array.from({ length: count }, (_, n) => ({ _id: title + n, title, image })),
      });
    }

    const query = '{ posts(first: 1000, where: { title: { eq: "with logo" } }) { nodes { image } } }';
    const { data } = await server.ask(query, {}, bearer((await newMember('bob')).token));

    expect(Object(data).posts.nodes).toEqual(Array(count).fill({ image: expect.stringContaining(String(id)) }));
  });

  it.each([
    [publish, variablesOf('photo.png'), 'pass a File to the device client'],
    ['query ($id: ID) { urlOf(id: $id) }', { id: 'photo.png' }, 'fileUrl: pass the value of an attachment() field'],
  ])('refuses a text that is no id of an attachment', async (operation, variables, message) => {
    const { errors } = await server.ask(operation, variables, bearer((await newMember('ann')).token));

    expect(errors[0]?.message).toContain(message);
  });
});
