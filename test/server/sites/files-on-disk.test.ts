/** S21. Unfinished files and backups of linked sites, with real disks and sockets. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { backUp } from '../../../cli/site/backup.ts';
import { BackupSource } from '../../../cli/site/backup-source.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { timers } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { adminSecret } from '../identity/tokens.ts';
import { countAt, download, evict, fileOf, largeText, openShops, order, partialsAt, stateAt } from './files.ts';

const mebibyte = 2 ** 20;
const system = { linkLimits: { longestRetryMilliseconds: 100 } };

// Each test cuts the link between the sites.
allowLoggedError('the bytes of an attachment could not be fetched from the hub');
allowLoggedError('files cannot be sent to the hub');

it('S21: a spoke goes on with a download after a cut, for the client that is reading', async () => {
  await using hub = await openShops();
  await using seven = await hub.openSpoke('store-7', { system });
  const content = largeText(8 * mebibyte);
  await order(hub, '7d', content);
  await stateAt(seven, '7d').toBe('REMOTE');

  const frozen = seven.link.freezeAfter(6 * mebibyte);
  const reading = download(seven, '7d');
  await frozen;
  await expect.poll(async () => (await partialsAt(seven))[0]).toBeGreaterThan(5 * mebibyte);
  seven.link.cut();
  seven.link.heal();
  const before = seven.link.answered.http;

  expect((await reading) === content).toBe(true);
  expect(seven.link.answered.http - before).toBeLessThan(3 * mebibyte);
});

it('S21: a spoke sends what it took while it was away, and goes on after a cut and a restart', async () => {
  await using hub = await openShops();
  const DATA_DIR = await mkdtemp(join(tmpdir(), 'tideline-spoke-'));
  onTestFinished(() => rm(DATA_DIR, { recursive: true }));
  const content = largeText(9 * mebibyte);
  {
    await using spoke = await hub.openSpoke('store-6', { system, environment: { DATA_DIR } });
    spoke.link.cut();
    const id = await order(spoke, '6a', content);
    expect(await evict(spoke, id)).toBe('FORBIDDEN');
    spoke.link.heal();
    await spoke.link.freezeAfter(7 * mebibyte);
    await expect.poll(async () => (await partialsAt(hub))[0]).toBeGreaterThan(6 * mebibyte);
    spoke.link.cut();
    expect([(await fileOf(hub, '6a'))?.state, await download(hub, '6a')]).toEqual(['NONE', 'ATTACHMENT_UNAVAILABLE']);
  }
  await using spoke = await hub.openSpoke('store-6', { system, environment: { DATA_DIR } });

  await stateAt(hub, '6a').toBe('LOCAL');
  expect((await download(hub, '6a')) === content).toBe(true);
  expect(spoke.link.asked).toBeLessThan(3 * mebibyte);
  await expect.poll(() => partialsAt(hub)).toEqual([]);
});

it('S21: a backup is complete without the files that a spoke owes, and without those of a hub that is away', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-backup-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await using own = await openShops({ environment: { MAX_UPLOAD_BYTES: '10' } });
  await using spoke = await own.openSpoke('store-7');
  await order(own, '7a', 'at the hub');
  await order(spoke, '7b', 'too large for the hub');
  await expect.poll(() => countAt(spoke)).toBe(1);
  spoke.link.cut();
  await order(spoke, '7c', 'unconfirmed');
  const { signal } = new AbortController();
  const backUpOf = ({ url, dataFolder }: EmbeddedServer, name: string) =>
    backUp(join(folder, name), {
      ...{ timers, logger: silentLogger, allowsIncomplete: false, signal, verifies: true, waitMilliseconds: 30_000 },
      server: new BackupSource(`${url}/graphql`, adminSecret, signal),
      configuration: () => readConfiguration({ DATA_DIR: dataFolder }, 'test', folder),
    });

  expect(await backUpOf(own, 'hub')).toMatchObject({ files: 1, gaps: [] });
  expect(await backUpOf(spoke, 'spoke')).toMatchObject({ files: 2, gaps: [] });
});
