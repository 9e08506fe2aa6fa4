/** Import, export, backup and restore at linked sites. The commands run in this process. */

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { command as exportCommand } from '../../../cli/commands/export.ts';
import { command as importCommand } from '../../../cli/commands/import.ts';
import { runCommand } from '../../cli/start-script.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { countAt, download, openShops, order } from '../../server/sites/files.ts';
import { recordingLogger } from '../../server/sites/shop.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { freePort } from '../../servers/free-port.ts';
import type { Site } from '../../servers/sites.ts';
import { restoredCopyOf } from './restored-copy.ts';
import { edit, openRealHeadOffice, task, team, withPeople } from './shops.ts';

const system = { linkLimits: { firstRetryMilliseconds: 10, longestRetryMilliseconds: 50 } };
const vote = edit('t', 'increment: { votes: 1 }');

it('S7: an import at a spoke reaches the hub, but not past the scope, and an export has the scope', async () => {
  await using folder = await temporaryFolder();
  await using hub = await openRealHeadOffice();
  await hub.admin.write(`${task('ofHub')} ${task('far', 'title: "far"', 'west')}`);
  await using spoke = await hub.openSpoke('east');
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  onTestFinished(() => void vi.unstubAllEnvs());
  const url = ['--url', `${spoke.url}/graphql`];
  const imported = async (collection: string, document: object) => {
    await writeFile(join(folder.path, 'in.ndjson'), JSON.stringify(document));
    return runCommand(importCommand, collection, join(folder.path, 'in.ndjson'), ...url);
  };

  expect(await imported('tasks', { _id: 'in', store: 'east', title: 'in', number: 7, votes: 3 })).toMatchObject({
    code: 0,
  });
  for (const collection of ['comments', 'teams'])
    expect(await imported(collection, { store: 'west' })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('at the hub'),
    });
  await runCommand(exportCommand, '--output', join(folder.path, 'out'), '--format', 'ndjson', ...url);

  const lines = (await readFile(join(folder.path, 'out/tasks.ndjson'), 'utf8')).trim().split('\n');
  expect(lines.map((line) => JSON.parse(line)._id)).toEqual(['in', 'ofHub']);
  expect(await hub.admin.read('tasks', 'in', spoke.tideline.replica.token)).toMatchObject({ number: 7, votes: 3 });
});

it('a restored spoke sends what it had not, counts nothing twice, and gets its later writes back', async () => {
  await using folder = await temporaryFolder();
  await using hub = await openRealHeadOffice();
  await hub.admin.write(`${team('red', 'east')} ${task('t')}`);
  const lose = async () => {
    await using spoke = await withPeople(await hub.openSpoke('east', { system }));
    spoke.link.cut();
    await spoke.ann.write(vote);
    const DATA_DIR = await restoredCopyOf(spoke, folder.path);
    spoke.link.heal();
    await hub.ann.read('tasks', 't', await spoke.ann.write(`${vote} ${task('second')}`));
    spoke.link.cut();
    return { DATA_DIR, lost: await spoke.ann.write(vote) };
  };
  const { DATA_DIR, lost } = await lose();

  await using spoke = await withPeople(await hub.openSpoke('east', { system, environment: { DATA_DIR } }));
  await spoke.ann.read('tasks', 't', hub.tideline.replica.token);
  const token = await spoke.ann.write(`${vote} ${task('third')}`);

  for (const { ann } of [hub, spoke]) {
    expect(await ann.read('tasks', 't', token)).toMatchObject({ votes: 3 });
    expect(await ann.read('tasks', 'third')).toMatchObject({ number: 3 });
  }
  expect((await spoke.ann.send('__typename', {}, { 'causality-token': lost })).outcome).toBe('TOKEN_UNREACHABLE');
});

it("S15: a restored hub gets a spoke's later writes back, and knows the tokens from before its backup", async () => {
  allowLoggedError('the hub lacks writes');
  await using folder = await temporaryFolder();
  const PORT = `${await freePort()}`;
  const first = await openRealHeadOffice({ PORT });
  await first.admin.write(`${team('red', 'east')} ${task('t')}`);
  await using spoke = await withPeople(await first.openSpoke('east', { system }));
  const before = await spoke.ann.write(vote);
  const DATA_DIR = await restoredCopyOf(first, folder.path);
  await spoke.ann.read('tasks', 't', await first.ann.write(edit('t', 'set: { text: "lost" }'), { token: before }));
  const after = await spoke.ann.write(vote);
  await first.ann.read('tasks', 't', after);
  await first[Symbol.asyncDispose]();

  await using hub = await openRealHeadOffice({ PORT, DATA_DIR });

  await expect
    .poll(() => spoke.admin.query('{ replica { hub { state } } }'))
    .toEqual({ replica: { hub: { state: 'PAUSED' } } });
  await spoke.admin.write('acceptLoss');

  await expect.poll(() => hub.ann.read()).toMatchObject({ votes: 2 });
  expect(await hub.ann.read('tasks', 't', before)).toMatchObject({ votes: 2 });
  expect((await hub.ann.send('__typename', {}, { 'causality-token': after })).outcome).toBe('TOKEN_UNREACHABLE');
  expect(await spoke.ann.read('tasks', 't', await hub.ann.write(vote))).toMatchObject({ votes: 3 });
});

it('S15, S21: a restored hub gets the files that it failed to take before its backup, and those sent after it', async () => {
  allowLoggedError('ENOTDIR: not a directory, stat');
  allowAnswer(500, '/link');
  allowLoggedError('files cannot be sent to the hub');
  await using folder = await temporaryFolder();
  const [PORT, logger] = [`${await freePort()}`, recordingLogger()];
  const first = await openShops({ environment: { PORT } });
  await using spoke = await first.openSpoke('store-7', { system: { ...system, logger } });
  const partials = join(first.dataFolder, 'blobs', 'partial');
  await rm(partials, { recursive: true });
  await writeFile(partials, 'in the place of a folder');
  await order(spoke, '7a', 'owed');
  await expect.poll(() => logger.about('files cannot be sent to the hub')).toHaveLength(1);
  const DATA_DIR = await restoredCopyOf(first, folder.path);
  await rm(partials);
  await mkdir(partials);
  await order(spoke, '7b', 'sent');
  const filesAt = async (site: Site) => [await download(site, '7a'), await download(site, '7b'), countAt(spoke)];
  await expect.poll(() => filesAt(first)).toEqual(['owed', 'sent', 0]);
  await first[Symbol.asyncDispose]();
  await order(spoke, '7c', 'later');

  await using hub = await openShops({ environment: { PORT, DATA_DIR } });

  await expect.poll(() => download(hub, '7c')).toBe('later');
  await expect.poll(() => filesAt(hub)).toEqual(['owed', 'sent', 0]);
});

it('S19: a spoke tells the new tokens of a restored hub from old ones, also while its link is down', async () => {
  allowLoggedError('the hub lacks writes');
  await using folder = await temporaryFolder();
  const PORT = `${await freePort()}`;
  const first = await openRealHeadOffice({ PORT });
  const old = await first.admin.write(`${team('red', 'east')} ${task('t')}`);
  await using spoke = await withPeople(await first.openSpoke('east', { system }));
  const DATA_DIR = await restoredCopyOf(first, folder.path);
  // These take the cursor past the positions that the restored hub will use again.
  for (let lost = 0; lost < 10; lost += 1)
    await spoke.ann.read('tasks', 't', await first.ann.write(edit('t', `set: { text: "lost ${lost}" }`)));
  spoke.link.cut();
  await first[Symbol.asyncDispose]();
  await using hub = await openRealHeadOffice({ PORT, DATA_DIR });

  const token = await hub.ann.write(vote);

  expect((await spoke.ann.send('__typename', {}, { 'causality-token': token })).outcome).toBe('REPLICA_BEHIND');
  expect(await spoke.ann.read('tasks', 't', old)).toMatchObject({ text: 'lost 9' });
  spoke.link.heal();
  await expect
    .poll(() => spoke.admin.query('{ replica { hub { state } } }'))
    .toEqual({ replica: { hub: { state: 'PAUSED' } } });
  await spoke.admin.write('acceptLoss');
  expect(await spoke.ann.read('tasks', 't', token)).toMatchObject({ votes: 1 });
});
