/** The real client of 0.3.0 at today's server, which refuses its mutations, and what becomes of them after a reload. */
import { execFileSync } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { transactionLimits } from '../../common/limits/transactions.ts';
import { openWorkshop } from '../clients/device/seen/workshop.ts';
import { adminSecret, bearer, tokenOf } from '../server/identity/tokens.ts';
import { program } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';
import type { ClientBundle } from '../world/device.ts';
import { bundle } from '../world/platform/bundles.ts';
import { openWorld, pass } from '../world/present.ts';
import { previousRelease } from './in-world.ts';
import { unpackRelease } from './running.ts';
import { openTracker, today, vote } from './tracker.ts';

/** Both run on the packages of 0.4.0, which spares an installation. */
async function loadClients(): Promise<readonly [ClientBundle, ClientBundle]> {
  const folder = await unpackRelease(previousRelease);
  try {
    execFileSync(
      program('git'),
      ['archive', '--prefix=outdated/', '--output', join(folder, 'outdated.tar'), '9fcc75e0'],
      { cwd: root },
    );
    execFileSync('tar', ['-xf', 'outdated.tar'], { cwd: folder });
    const entry = 'clients/client/client.ts';
    return [await bundle(join(folder, 'outdated', entry)), await bundle(join(folder, entry))];
  } finally {
    await rm(folder, { recursive: true });
  }
}

const [outdated, previous] = await loadClients();
beforeEach(openWorld);

const hour = 3_600_000;
const idLength = 200;
const required = { code: 'UPGRADE_REQUIRED' };

async function withRefusedVotes(count: number) {
  const tracker = await openTracker({ ...today, client: outdated }, 'present');
  const tab = tracker.openTab('released');
  await tab.client.synced();
  for (let made = 0; made < count; made += 1) await tab.client.execute(vote);
  await pass(120_000);
  expect(tab.client.status.get()).toMatchObject({ error: required, waiting: count, refused: [] });
  return { ...tracker, tab };
}

it('keeps the refused mutations queued, and each counts once after a reload', async () => {
  const { tab, openTab, expectInSync } = await withRefusedVotes(2);
  tab.leave();

  await expectInSync(openTab('present').client, 2);
});

it('lists a mutation that has expired meanwhile with its input, and its retry counts once', async () => {
  const { site, device, tab, openTab, expectInSync } = await withRefusedVotes(1);
  device.token = await tokenOf({ sub: 'ann', exp: Math.floor((Date.now() + 48 * hour) / 1_000) });
  // A site forgets keys by whole blocks, and only when a later key arrives. Long ids fill a block with few writes.
  const writeKeyed = async (key: number) => {
    const headers = { ...bearer(adminSecret), 'idempotency-key': String(key) };
    const create = 'mutation ($id: ID) { createTeam(team: { _id: $id }) { __typename } }';
    expect((await site.at(0).ask(create, { id: String(key).padEnd(idLength, '.') }, headers)).errors).toEqual([]);
  };
  const keys = Math.ceil(transactionLimits.keyBlockBytes / idLength);
  for (let key = 0; key < keys; key += 1) await writeKeyed(key);
  for (const { clock } of [...site.replicas, device]) clock.jump(25 * hour);
  await writeKeyed(keys);
  await pass(60_000);
  tab.leave();

  const { client } = openTab('present');
  await pass(30_000);
  const { refused } = client.status.get();
  expect(refused).toMatchObject([{ document: vote, variables: {}, error: { code: 'IDEMPOTENCY_EXPIRED' } }]);
  await Promise.all([refused[0]?.retry(), refused[0]?.retry()]);

  await expectInSync(client, 1);
});

it.each([
  ["today's client", undefined],
  ['the client of 0.4.0', previous],
])('keeps a remark that a stored removal has not seen, if %s sends it', async (_, sender) => {
  const onlyJobs = { autoSync: false, resolvers: undefined, sync: [{ collection: 'jobs' }] };
  const { device, tab, annWrites, asAnn, deliver } = await openWorkshop(onlyJobs, outdated);
  device.goOffline();
  await annWrites('upsertRemark(remark: { _id: "new", job: "roof", text: "Ann" })');
  await pass(20_000);
  await tab.client.execute('mutation { removeJob(id: "roof") { __typename } }');
  await tab.close();

  const { client } = device.openTab(onlyJobs, sender);

  expect(await deliver(client)).toEqual(['PRECONDITION_FAILED']);
  expect(await asAnn('{ remark(id: "new") { text } }')).toEqual({ remark: { text: 'Ann' } });
});
