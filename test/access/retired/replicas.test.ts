/** Replicas and spokes that never had the definition of a guarded field. */

import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { command as backup } from '../../../cli/commands/backup.ts';
import { command as restore } from '../../../cli/commands/restore.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { runCommand } from '../../cli/start-script.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { adminSecret, spokeSecret } from '../../server/identity/tokens.ts';
import { openSite, type Site, user } from '../../server/sinks/site.ts';
import { quickRetries } from '../../server/sites/shop.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { clientOf } from '../../servers/tideline.ts';
import { employee, readEmployee, redeploy, seenByUser, staffWith, upsert, withPay } from './staff.ts';

const spokes = { shop: { staff: { write: true } } };
const hiring = upsert('name: "Ada", pay: "secret"');

async function sharedRedis() {
  const redis = await startRedisWithLog();
  onTestFinished(async () => await redis[Symbol.asyncDispose]());
  return (name: string) => ({ REDIS_URL: redis.url, REPLICA_ID: name });
}

async function openSpoke(definitions: object, hubUrl: string): Promise<Site> {
  const token = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, spokeSecret);
  return await openSite(definitions, { HUB_URL: hubUrl, HUB_TOKEN: token }, { linkLimits: quickRetries });
}

/** @returns a function that gives all events so far, as text */
async function subscribeAsUser(site: Site): Promise<() => string> {
  const events: unknown[] = [];
  const client = createClient({
    url: clientOf(site.url).socketUrl,
    webSocketImpl: WebSocket,
    connectionParams: await user('eve'),
    retryWait: async () => {},
  });
  onTestFinished(() => client.dispose());
  const note = (event: unknown) => void events.push(event);
  for (const field of [
    'transactions { changes { document { value } } }',
    'documents(collection: "staff") { nodes { value } }',
  ])
    client.subscribe({ query: `subscription { ${field} }` }, { next: note, error: note, complete() {} });
  await expect.poll(() => events).toMatchObject([{ data: { documents: { nodes: [] } } }]);
  return () => JSON.stringify(events);
}

it('a new replica hides the field', async () => {
  const named = await sharedRedis();
  const first = await openSite(staffWith(withPay), named('first'));
  await first.run(hiring);
  await first.close();

  const second = await openSite(staffWith({}), named('second'));

  expect(await seenByUser(second)).toEqual(employee({ name: 'Ada' }));
});

it('a site that is restored from a backup hides the field', async () => {
  const site = await openSite(staffWith(withPay));
  await site.run(hiring);
  await using folder = await temporaryFolder();
  const backups = join(folder.path, 'backups');
  const dataFolder = join(folder.path, 'restored');
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  vi.stubEnv('DATA_DIR', dataFolder);
  expect(await runCommand(backup, backups, '--url', site.url)).toMatchObject({ code: 0 });
  expect(await runCommand(restore, backups)).toMatchObject({ code: 0 });

  const restored = await openSite(staffWith({}), { DATA_DIR: dataFolder });

  expect(await seenByUser(restored)).toEqual(employee({ name: 'Ada' }));
  await restored.close();
});

it('a running replica hides a field that another replica guards, also from open subscriptions', async () => {
  const named = await sharedRedis();
  const old = await openSite(staffWith({}), named('old'));
  const events = await subscribeAsUser(old);

  const canary = await openSite(staffWith(withPay), named('canary'));
  await canary.run(hiring);

  await expect.poll(events).toContain('Ada');
  expect(events()).not.toContain('secret');
  expect(await seenByUser(old)).toEqual(employee({ name: 'Ada' }));
});

it('a new spoke hides what its hub once guarded', async () => {
  const before = await openSite(staffWith(withPay));
  await before.run(hiring);
  const hub = await redeploy(before, staffWith({}, { spokes }));

  const spoke = await openSpoke(staffWith({}, { spokes }), hub.url);

  expect(await spoke.run(readEmployee)).toEqual(employee({ name: 'Ada', pay: 'secret' }));
  expect(await seenByUser(spoke)).toEqual(employee({ name: 'Ada' }));
});

it('a spoke hides a value that arrives in the same refresh as the record of its field', async () => {
  const named = await sharedRedis();
  const hub = await openSite(staffWith({}, { spokes }), named('old'));
  await using link = await startProxy({ port: Number(new URL(hub.url).port) });
  const spoke = await openSpoke(staffWith({}, { spokes }), `http://127.0.0.1:${link.port}`);
  const events = await subscribeAsUser(spoke);

  link.cut();
  const canary = await openSite(staffWith(withPay, { spokes }), named('canary'));
  await canary.run(hiring);
  link.heal();

  await expect.poll(events).toContain('Ada');
  expect(events()).not.toContain('secret');
});
