/** Watches of a client without scopes, which the server answers. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Client, Result } from '../../../clients/client/api/types.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { answerOf, type TestServer } from '../../servers/tideline.ts';
import type { WorldServer } from '../../world/server.ts';
import type { Site } from '../../world/site.ts';
import { World } from '../../world/world.ts';
import { upsert } from '../adapters/members.ts';
import { addBoard, admit, boardsSite, Device, expel, newMember, replicated } from './site.ts';
import { allVotes, customVote, vote, votesIn } from './site-app.ts';

let world: World;
let site: Site;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  site = await world.openSite({ settings: boardsSite, replicas: 2 });
  server = site.at(0);
});
afterAll(() => world[Symbol.asyncDispose]());

const titles = '{ cards { nodes { _id title } } }';
const retitle = (_id: string, title: string, at: TestServer = server) => upsert(at, 'cards', { _id, title });

/** A new member's device, and a card with the title `first`. */
async function open(...servers: readonly TestServer[]) {
  const [at = server, ...others] = servers;
  const member = await newMember('ann');
  const { board, card } = await addBoard(at, member);
  await retitle(card, 'first', at);
  const device = await Device.open(member, at, ...others);
  const tab = () => device.tab({ sync: [], optimistic: {} });
  return { member, board, card, device, tab, [Symbol.asyncDispose]: () => device[Symbol.asyncDispose]() };
}

/** Resolves with the first result. `seen` has the error's code or the first title of each. */
async function watch(client: Client, document = titles) {
  const results: Result[] = [];
  const stop = client.watch(document, {}, (result) => results.push(result));
  const seen = () =>
    results.map(({ data, errors }) => errors?.[0]?.extensions?.code ?? Object(data).cards.nodes[0]?.title);
  await world.settled();
  expect(results.length).toBeGreaterThan(0);
  return { results, seen, stop };
}

describe('a watch that no scope covers', () => {
  it('takes a few hundred bytes for a change of a long list, and keeps the other objects', async () => {
    await using ann = await open();
    const more = Array.from({ length: 50 }, (_, n) => ({
      _id: `${ann.card}${n}`,
      board: ann.board,
      title: 'long '.repeat(50),
    }));
    await Promise.all(more.map((card) => upsert(server, 'cards', card)));
    const client = ann.tab();
    await client.synced();
    const { results, seen } = await watch(client);
    let bytes = 0;
    ann.device.sockets.at(-1)?.on('message', (message) => {
      bytes += String(message).length;
    });

    await retitle(ann.card, 'second');

    await world.settled();
    expect(seen()).toEqual(['first', 'second']);
    const [before, after] = results.map(({ data }) => Object(data).cards.nodes[50]);
    expect(after).toBe(before);
    expect(results[1]?.extensions.source).toBe('server');
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThan(400);
  });

  it('is NOT_SYNCED offline, gets data online, and keeps it through an outage', async () => {
    await using ann = await open();
    ann.device.goOffline();
    const { seen } = await watch(ann.tab());

    ann.device.goOnline();
    await world.settled();
    expect(seen()).toEqual(['NOT_SYNCED', 'first']);
    ann.device.goOffline();
    await retitle(ann.card, 'second');
    ann.device.goOnline();
    await world.settled();
    expect(seen()).toContain('second');
    await retitle(ann.card, 'third');

    await world.settled();
    expect(seen()).toEqual(['NOT_SYNCED', 'first', 'second', 'third']);
  });

  it('repeats no result after a reconnect', async () => {
    await using ann = await open();
    const client = ann.tab();
    const { seen } = await watch(client);

    ann.device.goOnline();
    await world.settled();
    expect(ann.device.sockets.length).toBe(2);
    await client.connection.shown(server.tideline.replica.token);
    await retitle(ann.card, 'second');

    await world.settled();
    expect(seen()).toContain('second');
    expect(seen()).toEqual(['first', 'second']);
  });

  it('does not go back at a replica that is behind', async () => {
    await using ann = await open(...site.replicas);
    const { seen } = await watch(ann.tab());
    await replicated(site);
    site.at(1).cutFromRedis();
    await retitle(ann.card, 'second');
    await world.settled();
    expect(seen()).toContain('second');

    ann.device.goOnline(1);
    await world.settled();
    expect(ann.device.sockets[1]?.readyState).toBe(1);
    await watch(ann.tab());
    site.at(1).healRedis();
    await retitle(ann.card, 'third');

    await world.settled();
    expect(seen()).toContain('third');
    expect(seen()).toEqual(['first', 'second', 'third']);
  });

  it.each([
    ['generated', vote],
    ['custom', customVote],
  ])('shows a %s mutation before that resolves, also from another replica', async (_, mutation) => {
    await using ann = await open(...site.replicas);
    await replicated(site);
    ann.device.goOnline(0, 1);
    const client = ann.tab();
    const { results } = await watch(client, allVotes);

    for (let votes = 1; votes <= 5; votes += 1) {
      const { errors } = await client.execute(mutation, { card: ann.card });

      expect([errors, votesIn(results.at(-1)?.data)]).toEqual([undefined, { [ann.card]: votes }]);
    }
  });

  it('follows lost and regained access', async () => {
    await using ann = await open();
    const { seen } = await watch(ann.tab());

    await expel(server, ann.board, ann.member);
    await world.settled();
    expect(seen()).toEqual(['first', undefined]);
    await retitle(ann.card, 'hidden');
    await retitle(ann.card, 'second');
    await admit(server, ann.board, ann.member);

    await world.settled();
    expect(seen()).toEqual(['first', undefined, 'second']);
  });

  it("shows the next user's results, and no more of the former's", async () => {
    await using ann = await open();
    await using bob = await open();
    await retitle(bob.card, 'of bob');
    const { seen } = await watch(ann.tab());

    ann.device.token = bob.member.token;
    await world.settled();
    expect(seen()).toContain('of bob');
    await retitle(ann.card, 'of ann');
    await retitle(bob.card, 'still of bob');

    await world.settled();
    expect(seen()).toEqual(['first', 'of bob', 'still of bob']);
  });

  it('passes on the events of a subscription, also after a reconnect', async () => {
    await using ann = await open();
    const { seen } = await watch(ann.tab(), `subscription ${titles}`);

    await retitle(ann.card, 'second');
    await world.settled();
    expect(seen()).toContain('second');
    ann.device.goOffline();
    await retitle(ann.card, 'third');
    ann.device.goOnline();

    await world.settled();
    expect(seen()).toEqual(['first', 'second', 'third']);
  });

  it('ends a subscription that the server refuses', async () => {
    await using ann = await open();
    const told: unknown[] = [];
    const refused = 'subscription { documents(collection: "cards", first: -1) { totalCount } }';

    ann
      .tab()
      .watch(refused, {}, ({ errors }) => told.push(errors?.[0]?.extensions?.code), { onEnd: () => told.push('end') });

    await world.settled();
    expect(told.length).toBeGreaterThan(1);
    expect(told).toEqual(['BAD_USER_INPUT', 'end']);
  });

  it('ends a subscription that the server completes', async () => {
    await using own = await world.openServer();
    const body = new FormData();
    const query = 'mutation ($file: File!) { uploadAttachment(file: $file) { id } }';
    body.set('operations', JSON.stringify({ query, variables: { file: null } }));
    body.set('map', '{ "0": ["variables.file"] }');
    body.set('0', new Blob(['bytes']));
    const headers = { 'apollo-require-preflight': 'true' };
    const { data, errors } = await answerOf(await fetch(`${own.url}/graphql`, { method: 'POST', headers, body }));
    expect(errors).toEqual([]);
    await using device = await Device.open(await newMember('ann'), own);
    device.token = undefined;
    const told: unknown[] = [];

    const fetching = 'subscription ($id: ID!) { attachmentFetch(id: $id) { status } }';
    device
      .tab({ sync: [], optimistic: {} })
      .watch(fetching, Object(data).uploadAttachment, (result) => told.push(result.data ?? result.errors), {
        onEnd: () => told.push('end'),
      });

    await world.settled();
    expect(told.length).toBeGreaterThan(1);
    expect(told).toEqual([{ attachmentFetch: { status: 'COMPLETED' } }, 'end']);
  });

  it('goes on at a site that does not know its last version', async () => {
    await using restored = await world.openServer(boardsSite);
    await using ann = await open(server, restored);
    const { seen } = await watch(ann.tab());

    ann.device.goOnline(1);

    await world.settled();
    expect(seen()).toEqual(['first', undefined]);
  });

  it('works with trusted documents only, and leaves nothing at the server when it stops', async () => {
    await using folder = await temporaryFolder();
    const TRUSTED_DOCUMENTS = join(folder.path, 'trusted.json');
    await writeFile(TRUSTED_DOCUMENTS, JSON.stringify({ titles }));
    await using trusting = await world.openServer({ ...boardsSite, TRUSTED_DOCUMENTS, TRUSTED_DOCUMENTS_ONLY: 'true' });
    await using ann = await open(trusting);
    const readers = () => trusting.tideline.replica.counters.liveReaders;
    const [idle, client] = [readers(), ann.tab()];
    const [trusted, other] = [await watch(client), await watch(client, allVotes)];

    await retitle(ann.card, 'second', trusting);

    await world.settled();
    expect(trusted.seen()).toEqual(['first', 'second']);
    expect(other.seen()).toEqual(['UNTRUSTED_DOCUMENT']);
    trusted.stop();
    await world.settled();
    expect(readers()).toBe(idle);
  });
});
