/** New replicas start from a peer or a backup: real servers on a real Redis. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { backUp } from '../../cli/site/backup.ts';
import { BackupSource } from '../../cli/site/backup-source.ts';
import { seedLimits } from '../../common/limits/snapshots.ts';
import { collection, counter, string } from '../../definitions/language.ts';
import { Store, storeFile } from '../../replica/lmdb/store.ts';
import { keysOf } from '../../replica/redis/keys.ts';
import { timers } from '../../replica/store/machine.ts';
import { backupMediaType } from '../../server/backup/answer.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import type { System } from '../../server/system.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { startBucket } from '../servers/bucket.ts';
import { program } from '../servers/programs.ts';
import { startProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { seedOutcome } from '../servers/seed-outcome.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { clientOf, type Environment, listenServer, startServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { adminSecret } from './identity/tokens.ts';
import { admin, openSite, type Site, user } from './sinks/site.ts';
import { addIssue, joinWorkspace, socketTo, team } from './telemetry/team.ts';

let redis: RedisServer;
beforeEach(async () => {
  const own = await startRedis({ appendOnly: false });
  redis = own;
  onTestFinished(async () => await own[Symbol.asyncDispose]());
});

const notes = collection('Note', { text: string({ index: true }), title: string(), views: counter() });
const view = 'mutation { updateNote(id: "a", increment: { views: 1 }) { __typename } }';
const allNotes = '{ notes(orderBy: [{ text: ASC }]) { nodes { _id } } }';
const notesOf = (...ids: readonly string[]) => ({ notes: { nodes: ids.map((_id) => ({ _id })) } });

async function open(variables: Environment = {}, system: Partial<System> = {}, collections: object = { notes }) {
  const { logger, outcome } = seedOutcome();
  const timing = { heartbeatMilliseconds: 200, keepMilliseconds: 50, ...system.timing };
  const site = await openSite(collections, { REDIS_URL: redis.url, ...variables }, { ...system, timing, logger });
  return { ...site, outcome: outcome() };
}

async function openPeer(variables: Environment = {}, system: Partial<System> = {}) {
  const peer = await open(variables, system);
  await peer.write('a', 'b');
  return peer;
}

async function newFolder(): Promise<string> {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  return folder.path;
}

async function backupOf({ url }: Site, bucket?: string, environment?: Environment): Promise<string> {
  const [folder, { signal }] = [bucket ?? (await newFolder()), new AbortController()];
  const server = new BackupSource(`${url}/graphql`, adminSecret, signal);
  const options = { timers, logger: silentLogger, allowsIncomplete: false, waitMilliseconds: 30_000 };
  await backUp(folder, { ...options, environment, signal, server, configuration: () => expect.unreachable() });
  return folder;
}

/** A backup waits until the folder has all writes. */
const checkpointAt = (site: Site) => backupOf(site);

/** Answers in place of a peer. @returns its URL */
async function standIn(answer: (response: ServerResponse, count: number) => unknown): Promise<string> {
  let count = 0;
  const server = createServer((_, response) => answer(response.setHeader('content-type', backupMediaType), ++count));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const address = server.address();
  return `http://127.0.0.1:${typeof address === 'object' && address?.port}`;
}

const answerWith = (store: Buffer): Buffer =>
  Buffer.concat([
    Buffer.from(`${JSON.stringify({ definitions: '', gaps: [], bytes: store.length })}\n`),
    store,
    Buffer.from(createHash('sha256').update(store).digest('hex')),
  ]);

const answerFrom = async (folder: string) => answerWith(await readFile(join(folder, storeFile)));
const sending = (folder: string) => standIn(async (response) => response.end(await answerFrom(folder)));

describe('a new replica', { timeout: 120_000 }, () => {
  it.each(['peer', 'backup'])('starts from a %s, and serves members, their subscriptions and files', async (kind) => {
    const peer = await open({}, {}, team);
    const ann = await user('ann');
    await joinWorkspace(peer, 'ann');
    await peer.run(addIssue('first'), ann);
    const body = new FormData();
    body.set('file', new Blob(['bytes']), 'file.txt');
    const upload = await fetch(`${peer.url}/attachments`, { method: 'POST', body, headers: admin });
    const { id } = JSON.parse(await upload.text());
    const SEED_FROM = kind === 'peer' ? peer.url : await backupOf(peer);
    const query =
      'subscription ($after: CausalToken) { issues(after: $after) { initial token inserted { node { _id } } } }';
    const after = (await socketTo(peer, ann).iterate({ query }).next()).value.data.issues.token;
    await peer.run(addIssue('missed'), ann);
    await peer.run('mutation { upsertWorkspace(workspace: { _id: "other" }) { __typename } }');
    await peer.run(addIssue('hidden', 'other'));
    await checkpointAt(peer);

    const fresh = await open({ SEED_FROM }, {}, team);

    expect(fresh.outcome).toBe('copied');
    expect(await fresh.run('{ issues { totalCount } }', ann)).toEqual({ issues: { totalCount: 2 } });
    expect(await fresh.run('{ issues { totalCount } }', await user('bob'))).toEqual({ issues: { totalCount: 0 } });
    const events = socketTo(fresh, ann).iterate({ query, variables: { after } });
    const next = async () => (await events.next()).value.data.issues;
    // As after a restart, a token from before the checkpoint gets the whole result.
    const inserted = (kind === 'peer' ? ['first', 'missed'] : ['missed']).map((_id) => ({ node: { _id } }));
    expect(await next()).toMatchObject({ initial: kind === 'peer', inserted });
    await peer.run(addIssue('next'), ann);
    expect(await next()).toMatchObject({ initial: false, inserted: [{ node: { _id: 'next' } }] });
    await eventually('it knows its peer', () => fresh.replica.status.peers.length > 0);
    expect(await (await fetch(`${fresh.url}/attachments/${id}`, { headers: admin })).text()).toBe('bytes');
  });

  it('counts each write during the copy once, keeps idempotency keys, and restarts from its own folder', async () => {
    const peer = await openPeer();
    const viewOnce = ({ url }: Site) =>
      clientOf(url).ask(view, {}, { ...admin, 'idempotency-key': 'one-view-of-note-a' });
    await viewOnce(peer);
    let [views, isReady] = [1, false];
    const opening = open({ SEED_FROM: `${peer.url}/graphql` }).finally(() => (isReady = true));
    for (; !isReady; views += 1) await peer.run(view);
    const fresh = await opening;
    await checkpointAt(fresh);
    await fresh.close();

    const again = await open({ SEED_FROM: peer.url, DATA_DIR: fresh.dataFolder });

    expect([fresh.outcome, again.outcome, (await viewOnce(again)).errors]).toEqual(['copied', 'not tried', []]);
    expect(await again.run('{ note(id: "a") { views } }')).toEqual({ note: { views } });
  });

  it('copies tables that take several commits', async () => {
    const peer = await open();
    const ids = [...'abcdefghijkl'];
    const write = 'mutation ($note: JSON!) { upsert(collection: "notes", document: $note) { __typename } }';
    const title = 'x'.repeat(seedLimits.commitBytes / 5);
    for (const _id of ids) await clientOf(peer.url).ask(write, { note: { _id, text: _id, title } }, admin);

    const fresh = await open({ SEED_FROM: await backupOf(peer) });

    expect([fresh.outcome, await fresh.run(allNotes)]).toEqual(['copied', notesOf(...ids)]);
  });

  it('is ready with the indexes of its own definitions', async () => {
    const peer = await openPeer();
    await peer.run('mutation { upsertNote(note: { _id: "c", title: "found" }) { __typename } }');
    const other = collection('Note', { text: string(), title: string({ index: true }) });

    const fresh = await open({ SEED_FROM: peer.url }, {}, { notes: other });

    expect([fresh.outcome, fresh.replica.status.unindexedCount]).toEqual(['copied', 0]);
    expect(await fresh.run('{ notes(where: { title: { eq: "found" } }) { nodes { _id } } }')).toEqual(notesOf('c'));
    expect(fresh.replica.indexStatuses('notes')[1]).toMatchObject({ progress: 1, queries: 1 });
  });

  it('starts from a backup in a bucket', async () => {
    await using bucket = await startBucket();
    for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(name, bucket.environment[name]);
    onTestFinished(() => void vi.unstubAllEnvs());
    const SEED_FROM = await backupOf(await openPeer(), `s3://${bucket.name}/nightly`, bucket.environment);

    const fresh = await open({ ...bucket.environment, SEED_FROM });

    expect([fresh.outcome, await fresh.run(allNotes)]).toEqual(['copied', notesOf('a', 'b')]);
  });

  it('waits for its turn at a busy peer', async () => {
    const answer = await answerFrom(await backupOf(await openPeer()));
    const SEED_FROM = await standIn((response, count) =>
      count > 1 ? response.end(answer) : response.writeHead(429).end(),
    );

    expect((await open({ SEED_FROM })).outcome).toBe('copied');
  });

  it('takes neither the identity, the evictions nor the journal of its source', async () => {
    await using proxy = await startProxy(redis);
    const variables = { REDIS_URL: `redis://127.0.0.1:${proxy.port}` };
    const first = await openPeer(variables);
    await first.run('mutation { evict(collection: "notes", id: "b") { ids } }');
    await first.close();
    const twin = await open({ SEED_FROM: await sending(first.dataFolder) });
    const peer = await open({ ...variables, DATA_DIR: first.dataFolder });
    proxy.cut();
    await peer.write('unsent');

    const fresh = await open({ SEED_FROM: peer.url });

    expect([twin.outcome, fresh.outcome, peer.replica.id]).toEqual(['copied', 'copied', first.replica.id]);
    expect(new Set([peer, twin, fresh].map(({ replica }) => replica.id)).size).toBe(3);
    expect([fresh.replica.status.unsent, await fresh.run(allNotes)]).toEqual([0, notesOf('a', 'b')]);
  });

  it.each<Environment>([
    { SEED_FROM: 'backups', REDIS_URL: '' },
    { SEED_FROM: 'backups', DATA_DIR: '' },
    { SEED_FROM: 'ftp://127.0.0.1' },
    { SEED_FROM: '127.0.0.1:4000' },
    { SEED_FROM: 'http://ann:secret@127.0.0.1' },
  ])('refuses the settings %j', (variables) => {
    expect(() => readConfiguration({ REDIS_URL: redis.url, ...variables }, 'test', '/')).toThrow(/^SEED_FROM/);
  });
});

describe('a new replica loads from the site', { timeout: 120_000 }, () => {
  async function expectLoaded(variables: Environment, reason: string, system: Partial<System> = {}) {
    const fresh = await open(variables, system);
    expect(fresh.outcome).toContain(reason);
    expect(await fresh.run(allNotes)).toEqual(notesOf('a', 'b'));
    expect(existsSync(join(fresh.dataFolder, 'incoming-seed'))).toBe(false);
    await fresh.close();
  }

  it('without the secret of the peer', async () => {
    const peer = await openPeer();
    for (const ADMIN_SECRET of ['', `other${adminSecret}`]) {
      const fresh = await open({ SEED_FROM: peer.url, ADMIN_SECRET });
      expect([fresh.outcome, fresh.replica.status.documentCount]).toEqual([expect.stringMatching(/status 40[13]/), 2]);
    }
  });

  it('if the peer is too old, dies, falls silent, or sends too little', async () => {
    const part = (await answerFrom(await backupOf(await openPeer()))).subarray(0, 10_000);
    const faults: Record<string, (response: ServerResponse) => unknown> = {
      'status 404': (response) => response.writeHead(404, { 'content-type': 'text/plain' }).end(),
      TypeError: (response) => response.write(part, () => response.destroy()),
      'did not arrive whole': (response) => response.end(part),
    };
    for (const [reason, answer] of Object.entries(faults))
      await expectLoaded({ SEED_FROM: await standIn(answer) }, reason);

    const after: typeof timers.after = (delay, work) =>
      timers.after(delay === seedLimits.silenceMilliseconds ? 200 : delay, work);
    const SEED_FROM = await standIn((response) => response.write(part));
    await expectLoaded({ SEED_FROM }, 'stopped sending', { timers: { ...timers, after } });
  });

  it('if the backup is missing or damaged', async () => {
    const SEED_FROM = await backupOf(await openPeer());
    await writeFile(join(SEED_FROM, storeFile), 'more', { flag: 'a' });

    await expectLoaded({ SEED_FROM }, 'missing or damaged');
    await expectLoaded({ SEED_FROM: await newFolder() }, 'no complete backup');
  });

  it.each([
    ['kept-states', '\x04damaged', 'document'],
    ['kept-indexes', '\x04damaged', 'copied indexes'],
    ['meta', '{"format":99}', 'format 99'],
  ])('if the source itself has an unreadable record in %s', async (name, record, reason) => {
    const folder = await backupOf(await openPeer());
    const store = new Store(folder);
    const table = store.table(name);
    const [key = Buffer.from('folder')] = name === 'meta' ? [] : table.getKeys({ reverse: true, limit: 1 });
    await store.commit([[table, key, Buffer.from(record)]]);
    await store.close();

    await expectLoaded({ SEED_FROM: await sending(folder) }, reason);
  });

  it('if the copy is of another site', async () => {
    await openPeer();
    const others: Environment[] = [{ NAMESPACE: 'other' }, { REDIS_URL: `${redis.url}/1` }, { REDIS_URL: '' }];
    for (const variables of others) {
      const other = await open(variables);
      await other.write('foreign');
      await expectLoaded({ SEED_FROM: other.url }, 'another site');
    }
  });

  it('if the log went back, and has other writes than the copy', async () => {
    const peer = await openPeer();
    await redis.client.save();
    await peer.write('lost');
    const SEED_FROM = await backupOf(peer);
    await peer.close();
    await redis.kill();
    await redis.restart();

    await expectLoaded({ SEED_FROM }, 'or history');
    const next = await open();
    for (let count = 0; count < 5; count += 1) await next.run(view);
    await expectLoaded({ SEED_FROM }, 'or history');
  });

  it('if the log was trimmed past the backup, while a folder as old starts from a peer', async () => {
    const peer = await openPeer(
      {},
      { timing: { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 1, leaseMilliseconds: 1_000 } },
    );
    const old = await open();
    const SEED_FROM = await backupOf(old);
    await old.close();
    await peer.run(view);
    const { log, position } = peer.replica.status.version[0] ?? expect.unreachable();
    const stream = keysOf('tideline', 0).stream(log);
    await eventually('the log is trimmed', async () => {
      await peer.run(view);
      return (await redis.client.xrange(stream, '-', position + 1)).length === 0;
    });

    await expectLoaded({ SEED_FROM }, 'too old');
    const back = await open({ SEED_FROM: peer.url, DATA_DIR: old.dataFolder });
    await checkpointAt(back);
    // Its table is in the second place of its store.
    for (const one of [back, await open({ SEED_FROM: back.url })])
      expect([one.outcome, await one.run(allNotes)]).toEqual(['copied', notesOf('a', 'b')]);
  });

  it('if its disk has no room for the copy', async () => {
    await openPeer();
    const SEED_FROM = await standIn((response) => response.end(answerWith(Buffer.alloc(5_000_000))));
    const withLittleRoom = [program('bash'), '-c', 'ulimit -S -f 4096; exec "$@"', '--'];

    await using fresh = await startServer({ REDIS_URL: redis.url, SEED_FROM, LOG_LEVEL: 'warn' }, true, withLittleRoom);

    await fresh.child.said('EFBIG');
    expect(await fresh.run('{ documents(collection: "notes") { totalCount } }')).toEqual({
      documents: { totalCount: 2 },
    });
  });

  it.each(['killed', 'closed'])('after it was %s during a copy', async (end) => {
    const part = (await answerFrom(await backupOf(await openPeer()))).subarray(0, 10_000);
    const DATA_DIR = await newFolder();
    const variables = { REDIS_URL: redis.url, DATA_DIR, SEED_FROM: await standIn((response) => response.write(part)) };
    await using server = await (end === 'killed' ? startServer(variables, false) : listenServer(variables));
    const hasCopy = () => existsSync(join(DATA_DIR, 'incoming-seed', storeFile));
    await eventually('the copy has begun', hasCopy);
    expect(await (await fetch(`${server.url}/health/ready`)).json()).toMatchObject({ ready: false });

    await ('kill' in server ? server.kill() : server.tideline.close());

    expect(hasCopy()).toBe(end === 'killed');
    await expectLoaded({ DATA_DIR }, 'not tried');
  });
});
