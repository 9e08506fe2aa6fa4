/** A restore takes from the newer data what must never go back: revocations, and the numbers that were given. */
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { putRecord } from '../../../access/erasure.ts';
import { command as backup } from '../../../cli/commands/backup.ts';
import { command as restore } from '../../../cli/commands/restore.ts';
import { copyStore } from '../../../replica/lmdb/copy.ts';
import type { DocumentWriter } from '../../../replica/transaction.ts';
import { writeEach } from '../../../server/deciders/records.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { runCommand } from '../../cli/start-script.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { bearer, spokeSecret, tokenOf } from '../../server/identity/tokens.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, type Environment, listenServer, openServer } from '../../servers/tideline.ts';
import { idsAt, put, run, secrets, stored, system } from '../erasure/site.ts';

const collections = join(import.meta.dirname, 'collections.ts');

afterEach(() => void vi.unstubAllEnvs());

async function openSite(more: Environment = {}) {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  const at = (name: string) => join(folder.path, name);
  const settings = { ...secrets, COLLECTIONS: collections, DATA_DIR: at('data') };
  async function start(changed: Environment = {}, timing = {}) {
    for (const [name, value] of Object.entries({ ...settings, ...more, ...changed })) vi.stubEnv(name, value);
    const server = await openServer({ ...settings, ...more, ...changed }, { timing: { ...system.timing, ...timing } });
    onTestFinished(() => server.tideline.close());
    // A restored site is ready before it has begun its log in Redis.
    const { replica } = server.tideline;
    await expect
      .poll(() =>
        replica.catchUp().then(
          () => replica.status.connected,
          () => false,
        ),
      )
      .toBe(true);
    return server;
  }
  async function backUp(server: EmbeddedServer) {
    const { stdout } = await runCommand(backup, at('backups'), '--url', server.url);
    return String(/Backup: (\S+),/.exec(stdout)?.[1]);
  }
  async function stop(server: EmbeddedServer, movedTo?: string) {
    await server.tideline.close();
    await (movedTo ? rename(at('data'), at(movedTo)) : rm(at('data'), { recursive: true }));
  }
  async function restoreWith(...args: string[]) {
    expect(await runCommand(restore, at('backups'), ...args)).toMatchObject({ code: 0, stderr: '' });
  }
  return { at, start, backUp, stop, restoreWith };
}

const invoice = async (server: EmbeddedServer, team: string): Promise<number> =>
  (await run(server, `mutation { upsertInvoice(invoice: { team: "${team}" }) { invoice { number } } }`)).upsertInvoice
    .invoice.number;

const endSessions = (server: EmbeddedServer, subject: string) =>
  run(server, `mutation { endSessions(subject: "${subject}") }`);

async function statusWith(server: EmbeddedServer, token: string): Promise<number> {
  return (await server.ask('{ invoices { totalCount } }', {}, bearer(token))).status;
}

const write = ({ tideline }: EmbeddedServer, work: (writer: DocumentWriter) => void) =>
  writeEach(tideline.replica, [work], (writer) => work(writer));

/** Gives numbers and ends Ann's session, who then signs in again. @returns a check of the restored site */
async function goOn(server: EmbeddedServer) {
  const revoked = await tokenOf({ sub: 'ann' });
  expect([await invoice(server, 'red'), await invoice(server, 'blue')]).toEqual([2, 1]);
  await endSessions(server, 'ann');
  const ended = await run(server, '{ replica { endedSessions { subject endedAt } } }');
  const renewed = await tokenOf({ sub: 'ann', iat: (Date.parse(ended.replica.endedSessions[0].endedAt) + 1) / 1_000 });
  return async (restored: EmbeddedServer) => {
    expect(idsAt(restored, 'invoices')).toHaveLength(1);
    expect([await statusWith(restored, revoked), await statusWith(restored, renewed)]).toEqual([401, 200]);
    expect(await run(restored, '{ replica { endedSessions { subject endedAt } } }')).toEqual(ended);
    expect([await invoice(restored, 'red'), await invoice(restored, 'blue')]).toEqual([3, 2]);
  };
}

it.each([
  { source: 'the folder that was moved aside', movedTo: 'data.old', flags: [] },
  { source: 'that folder, also with --skip-erasures', movedTo: 'data.old', flags: ['--skip-erasures'] },
  { source: 'a newer backup', movedTo: undefined, flags: [] },
])('takes ended sessions and the last numbers from $source', async ({ movedTo, flags }) => {
  const { start, backUp, stop, restoreWith } = await openSite();
  const server = await start();
  await invoice(server, 'red');
  const name = await backUp(server);
  const check = await goOn(server);
  if (movedTo === undefined) await backUp(server);
  await stop(server, movedTo);

  await restoreWith('--name', name, ...flags);

  await check(await start());
});

it.each(['Redis', 'folder of a replica, after its log was healed'])('takes them from the former %s', async (source) => {
  await using redis = await startRedisWithLog({ appendOnly: false });
  const { start, backUp, stop, restoreWith } = await openSite({ REDIS_URL: redis.url });
  const server = await start();
  await invoice(server, 'red');
  await backUp(server);
  if (source !== 'Redis') {
    const logOf = () => server.tideline.replica.status.version[0]?.log;
    const lost = logOf();
    await redis.wipe();
    await expect.poll(() => logOf() !== lost && server.tideline.replica.status.connected).toBe(true);
  }
  const check = await goOn(server);
  await stop(server, source === 'Redis' ? undefined : 'data.old');
  vi.stubEnv('REDIS_URL', `${redis.url}/1`);

  await restoreWith(...(source === 'Redis' ? ['--erasures-from', redis.url] : []));

  await check(await start({ REDIS_URL: `${redis.url}/1` }));
});

it('P34: takes them from the writes that a crashed replica had flushed after its checkpoint', async () => {
  await using redis = await startRedisWithLog({ appendOnly: false });
  const { at, start, backUp, stop, restoreWith } = await openSite({ REDIS_URL: redis.url });
  const first = await start();
  await invoice(first, 'red');
  await backUp(first);
  await first.tideline.close();
  const crashing = await start({}, { keepMilliseconds: 3_600_000 });
  const check = await goOn(crashing);
  await mkdir(at('data.old'));
  await copyStore(at('data'), at('data.old'));
  await stop(crashing);
  await redis.wipe();

  await restoreWith();

  await check(await start());
});

it('gives no reserved number again that a device has used, and keeps those that it holds', async () => {
  const { start, backUp, stop, restoreWith } = await openSite();
  const server = await start();
  const ann = bearer(await tokenOf({ sub: 'ann' }));
  const reserve = async (at: EmbeddedServer, holder: string) =>
    (await run(at, `mutation { held: _reserveNumbers(sequence: "topics number", holder: "${holder}") }`, {}, ann)).held;
  expect(await reserve(server, 'phone')).toEqual([1, 2, 3]);
  await backUp(server);
  await put(server, { topics: [{ _id: 'lost', number: 1 }] });
  expect([await reserve(server, 'phone'), await reserve(server, 'laptop')]).toEqual([
    [2, 3, 4],
    [5, 6, 7],
  ]);
  await stop(server, 'data.old');

  await restoreWith();

  const restored = await start();
  expect([await reserve(restored, 'phone'), await reserve(restored, 'laptop'), await reserve(restored, 'new')]).toEqual(
    [
      [2, 3, 4],
      [5, 6, 7],
      [8, 9, 10],
    ],
  );
});

it("brings back no signed-out session and no unlinked account, but a removed user's account", async () => {
  const { start, backUp, stop, restoreWith } = await openSite();
  const server = await start();
  const expiresAt = '2999-01-01T00:00:00.000Z';
  await write(server, (writer) => {
    putRecord(writer, '__secret_serials', 'user', { last: 2 });
    for (const user of ['ann', 'bob', 'cy']) {
      putRecord(writer, 'users', user, { name: user });
      putRecord(writer, '__secret_sessions', user, { user, expiresAt });
      putRecord(writer, '__secret_accounts', user, { user });
    }
  });
  await backUp(server);
  await write(server, (writer) => {
    putRecord(writer, '__secret_serials', 'user', { last: 5 });
    writer.remove('users', 'bob');
    for (const user of ['ann', 'bob']) {
      writer.remove('__secret_sessions', user);
      writer.remove('__secret_accounts', user);
    }
  });
  await stop(server, 'data.old');

  await restoreWith();

  const restored = await start();
  expect(idsAt(restored, '__secret_sessions')).toEqual(['cy']);
  expect(idsAt(restored, '__secret_accounts')).toEqual(['bob', 'cy']);
  expect(stored(restored, '__secret_serials')).toEqual({ user: { last: 5 } });
});

it('ends no session because an older copy lacks it', async () => {
  const { at, start, backUp, stop, restoreWith } = await openSite();
  const server = await start();
  await mkdir(at('older'));
  await copyStore(at('data'), at('older'));
  await write(server, (writer) =>
    putRecord(writer, '__secret_sessions', 'ann', { expiresAt: '2999-01-01T00:00:00.000Z' }),
  );
  await backUp(server);
  await stop(server);

  await restoreWith('--erasures-from', at('older'));

  expect(idsAt(await start(), '__secret_sessions')).toEqual(['ann']);
});

it.each([
  { hours: '', isKept: false },
  { hours: '24', isKept: true },
])("keeps a hub's key for offline passes only if the site has kept it: $isKept", async ({ hours, isKept }) => {
  const { start, backUp, stop, restoreWith } = await openSite({ OFFLINE_PASS_HOURS: '24' });
  const keyAt = (server: EmbeddedServer) => stored(server, '__passSecret').key?.secret;
  const first = await start();
  await expect.poll(() => keyAt(first)).toBeDefined();
  const key = keyAt(first);
  await backUp(first);
  await first.tideline.close();
  const second = await start({ OFFLINE_PASS_HOURS: hours });
  await expect.poll(() => keyAt(second) === key).toBe(isKept);
  await stop(second, 'data.old');

  await restoreWith();

  const restored = await start();
  await expect.poll(() => keyAt(restored)).toBeDefined();
  expect(keyAt(restored) === key).toBe(isKept);
});

const spokeToken = () => signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, spokeSecret);
const ofHub = { SPOKE_SECRET: spokeSecret };

it("keeps the sessions ended at a spoke whose hub is away, both its own and the hub's", async () => {
  await using hub = await openServer({ ...secrets, ...ofHub, COLLECTIONS: collections }, system);
  const { start, backUp, stop, restoreWith } = await openSite({ HUB_URL: hub.url, HUB_TOKEN: await spokeToken() });
  const tokens = await Promise.all(['ann', 'bob', 'cy'].map((sub) => tokenOf({ sub })));
  const statusesAt = (server: EmbeddedServer) => Promise.all(tokens.map((token) => statusWith(server, token)));
  const spoke = await start();
  await backUp(spoke);
  await endSessions(hub, 'ann');
  await endSessions(spoke, 'bob');
  await expect.poll(() => statusesAt(spoke)).toEqual([401, 401, 200]);
  await stop(spoke, 'data.old');
  await hub.tideline.close();

  await restoreWith();

  expect(await statusesAt(await start())).toEqual([401, 401, 200]);
});

it("refuses a spoke's revoked token at a restored hub, and takes the one that has replaced it", async () => {
  allowLoggedError('the token of store-7 was revoked');
  const { start, backUp, stop, restoreWith } = await openSite(ofHub);
  const hub = await start();
  const revoked = await spokeToken();
  await backUp(hub);
  await endSessions(hub, 'store-7');
  await stop(hub, 'data.old');
  const renewed = await spokeToken();

  await restoreWith();

  const { url } = await start();
  const linkWith = (HUB_TOKEN: string) =>
    listenServer({ ...secrets, COLLECTIONS: collections, HUB_URL: url, HUB_TOKEN });
  {
    await using refused = await linkWith(revoked);
    await expect.poll(async () => (await fetch(`${refused.url}/health/ready`)).text()).toMatch(/revoked/);
  }
  await using linked = await linkWith(renewed);
  await linked.tideline.ready;
});
