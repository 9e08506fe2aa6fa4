/** The backups that a server with an embedded log makes itself. */
import { cp, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { backUp } from '../../../cli/site/backup.ts';
import { BackupSource } from '../../../cli/site/backup-source.ts';
import { verifyIn } from '../../../cli/site/verify.ts';
import { Store } from '../../../replica/lmdb/store.ts';
import { openPlace } from '../../../server/backup/place.ts';
import { createTideline } from '../../../server/embedded.ts';
import { blobPath } from '../../../uploads/blobs/folder.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { sha256 } from '../../uploads/blobs/contract.ts';
import {
  backedUp,
  Clock,
  copyOptions,
  day,
  filesAt,
  findingsAt,
  hour,
  namesIn,
  nextDay,
  restoreFrom,
  scratch,
  soon,
  start,
  statusAt,
  write,
} from './site.ts';

async function site(more: Record<string, string> = {}) {
  const at = await scratch();
  return { at, clock: new Clock(), settings: { DATA_DIR: at('data'), BACKUP_TO: at('backups'), ...more } };
}

const metricsAt = async ({ url }: TestServer) =>
  Object.fromEntries(
    Array.from(
      (await (await fetch(`${url}/metrics`)).text()).matchAll(/^tideline_backup_(\w+)\S* (.+)$/gm),
      (match) => [match[1], Number(match[2])],
    ),
  );

async function failed(server: TestServer, clock: Clock): Promise<string> {
  await soon(async () => (await statusAt(server))?.failedAt).toBe(new Date(clock.time).toISOString());
  return (await statusAt(server))?.problem ?? '';
}

it('makes a backup at its first start and each day at three, which restores with its files', async () => {
  const { at, clock, settings } = await site();
  await using server = await start(settings, clock);
  const first = await backedUp(server, clock);
  await write(server, 'ebb');

  clock.time = Date.parse('2031-03-02T02:59:59Z');
  await clock.idle();
  expect(await namesIn(at('backups'))).toEqual([first]);
  clock.time += 1_000;
  const second = await backedUp(server, clock);

  expect(await findingsAt(server)).toEqual([
    `good: The last backup is ${second} in ${at('backups')}, with all writes up to 2031-03-02T03:00:00Z and 1 file`,
  ]);
  expect(await metricsAt(server)).toMatchObject({ last_seconds: clock.time / 1_000, failing: 0, overdue: 0 });
  expect(await restoreFrom(at('backups'), { DATA_DIR: at('restored') })).toMatchObject({ name: second, gaps: [] });
  await using restored = await openServer({ DATA_DIR: at('restored') });
  expect(await filesAt(restored)).toEqual(['ebb']);
});

it('makes no backup for a restart, one for all that it has missed, and one for a new place', async () => {
  const { at, clock, settings } = await site();
  const whileRunning = async (use: (server: TestServer) => Promise<unknown>, more = {}) => {
    await using server = await start({ ...settings, ...more }, clock);
    await use(server);
    await clock.idle();
  };
  await whileRunning((server) => backedUp(server, clock));

  clock.time += hour;
  await whileRunning(async (server) => expect((await statusAt(server))?.last?.name).toMatch(/^2031-03-01T12-00/));
  expect(await namesIn(at('backups'))).toHaveLength(1);
  clock.time += 5 * day;
  await whileRunning((server) => backedUp(server, clock));
  expect(await namesIn(at('backups'))).toHaveLength(2);
  clock.time += hour;
  await whileRunning((server) => backedUp(server, clock), { BACKUP_TO: at('elsewhere') });
  expect(await namesIn(at('elsewhere'))).toHaveLength(1);
});

it('shows a wrong place at once, tries again with growing delays, and then shows that it is overdue', async () => {
  allowLoggedError('a scheduled backup has failed');
  const { at, clock, settings } = await site();
  await writeFile(at('backups'), 'a file in the place of the folder');
  await using server = await start(settings, clock);

  expect(await failed(server, clock)).toMatch(/backups cannot be written \(ENOTDIR.*: set BACKUP_TO to a folder/);
  for (const delay of [10_000, 20_000, 40_000]) {
    const { failedAt } = (await statusAt(server)) ?? {};
    clock.time += delay - 1;
    await clock.idle();
    expect(await statusAt(server)).toMatchObject({ failedAt, isOverdue: false });
    clock.time += 1;
    await failed(server, clock);
  }
  clock.time += hour;
  await failed(server, clock);
  expect(await findingsAt(server)).toEqual([
    `advice: There is no backup in ${at('backups')} yet`,
    expect.stringMatching(/^fault: The backup to .* failed at 2031-03-01T13:01:10Z, and is tried again: .*ENOTDIR/),
    'fault: A backup is overdue since 2031-03-01T12:00:00Z: the log of the server says why',
  ]);
  expect(await metricsAt(server)).toEqual({ last_seconds: 0, failing: 1, overdue: 1 });

  await server.tideline.close();
  await rm(at('backups'));
  await using mended = await start(settings, clock);
  await backedUp(mended, clock);
  expect(await statusAt(mended)).toMatchObject({ problem: null, failedAt: null, isOverdue: false });
});

it('keeps its newest backups and their files, and all that the command has written', async () => {
  const { at, clock, settings } = await site({ BACKUP_KEEP: '2' });
  await using server = await start(settings, clock);
  await backedUp(server, clock);
  await write(server, 'ebb');
  const source = new BackupSource(`${server.url}/graphql`, undefined, copyOptions.signal);
  const options = { ...copyOptions, server: source, waitMilliseconds: 0, configuration: () => expect.unreachable() };
  const { name: byHand } = await backUp(at('backups'), options);
  await writeFile(at('backups/replica.mdb'), 'copied here by a person');
  const unneeded = blobPath(at('backups/blobs'), sha256(Buffer.from('unneeded')));
  await cp(at('backups/replica.mdb'), unneeded);

  const names = [await nextDay(server, clock), await nextDay(server, clock), await nextDay(server, clock)];

  expect(await namesIn(at('backups'))).toEqual([byHand, ...names.slice(1)]);
  const others = ['blobs', 'replica.mdb', 'tideline-backups.txt'];
  expect((await readdir(at('backups'))).sort()).toEqual([byHand, ...names.slice(1), ...others]);
  await expect(readFile(unneeded)).rejects.toThrow('ENOENT');
  using place = await openPlace(at('backups'));
  expect(await verifyIn(place, { ...copyOptions, name: byHand })).toMatchObject({ files: 1, gaps: [] });
});

it('does not bury the backups of a lost site under those of an empty one, and goes on after their restore', async () => {
  allowLoggedError('has the scheduled backups of another site');
  const { at, clock, settings } = await site({ BACKUP_KEEP: '1' });
  await using lost = await start(settings, clock);
  await backedUp(lost, clock);
  await write(lost, 'ebb');
  const name = await nextDay(lost, clock);
  await lost.tideline.close();
  await rm(at('data'), { recursive: true });

  await using empty = await start(settings, clock);
  expect(await failed(empty, clock)).toMatch(/another site: if this server has lost its data, restore them/);
  expect(await namesIn(at('backups'))).toEqual([name]);

  await empty.tideline.close();
  await rm(at('data'), { recursive: true });
  await restoreFrom(at('backups'), settings);
  clock.time += hour;
  await using restored = await start(settings, clock);
  const later = await backedUp(restored, clock);
  expect(await namesIn(at('backups'))).toEqual([later]);
  expect(await filesAt(restored)).toEqual(['ebb']);
});

it('writes nothing to a folder that has other things', async () => {
  allowLoggedError('is no place of backups');
  const { at, clock, settings } = await site();
  await mkdir(at('backups/photos'), { recursive: true });

  await using server = await start(settings, clock);

  expect(await failed(server, clock)).toContain('is not empty (it has "photos")');
  expect(await readdir(at('backups'))).toEqual(['photos']);
});

it('backs up the rest if a file stays missing, says so, and keeps the last complete backup', async () => {
  allowLoggedError('a scheduled backup');
  const { at, clock, settings } = await site({ BACKUP_KEEP: '1' });
  await using server = await start(settings, clock);
  const complete = await backedUp(server, clock);
  await write(server, 'ebb');
  await rm(blobPath(at('data/blobs'), sha256(Buffer.from('ebb'))));

  clock.time += day;
  for (let attempt = 1; attempt <= 5; attempt += 1) {
    expect(await failed(server, clock)).toMatch(/^The file of attachment_.* is missing/);
    clock.time += 600_000;
  }
  const incomplete = await backedUp(server, clock);

  expect(await namesIn(at('backups'))).toEqual([complete, incomplete]);
  expect(await findingsAt(server)).toEqual([expect.stringMatching(/^fault: The last .* is incomplete: The file of/)]);
  expect(await metricsAt(server)).toMatchObject({ failing: 1 });
  await expect(restoreFrom(at('backups'), { DATA_DIR: at('restored') })).rejects.toThrow('--allow-incomplete');
});

it('leaves nothing of a backup during which it shuts down, and makes it up', async () => {
  const { at, clock, settings } = await site();
  await using server = await start(settings, clock);
  const first = await backedUp(server, clock);
  const { copyTo } = Store.prototype;
  let closed: Promise<void> | undefined;
  using _ = vi.spyOn(Store.prototype, 'copyTo').mockImplementationOnce(async function (this: Store, folder) {
    await copyTo.call(this, folder);
    closed = server.tideline.close();
    await closed;
  });

  clock.time += day;
  await soon(() => closed !== undefined).toBe(true);
  await closed;

  await soon(async () => (await readdir(at('backups'))).sort()).toEqual([first, 'tideline-backups.txt']);
  await using again = await start(settings, clock);
  await clock.idle();
  expect(await namesIn(at('backups'))).toEqual([first]);
  clock.time += 10_000;
  await backedUp(again, clock);
});

it('has no erased bytes in a later backup, and a restore of an earlier one repeats the erasure', async () => {
  const { at, clock, settings } = await site();
  await using server = await start(settings, clock);
  await backedUp(server, clock);
  await server.run(
    'mutation { upsert(collection: "users", document: { _id: "ada", name: "Lovelace" }) { __typename } }',
  );
  const earlier = await nextDay(server, clock);
  await server.run('mutation { erase(collection: "users", id: "ada") { state } }');
  await soon(async () => JSON.stringify(await server.run('{ erasures { state } }'))).toContain('DONE');

  const later = await nextDay(server, clock);

  expect(await tracesOf(['Lovelace'], { folders: [join(at('backups'), earlier)] })).not.toEqual([]);
  expect(await tracesOf(['Lovelace'], { folders: [join(at('backups'), later), at('data')] })).toEqual([]);
  await server.tideline.close();
  await rename(at('data'), at('lost'));
  const restoring = await restoreFrom(at('backups'), settings, earlier);
  expect(restoring.later.notes).toEqual([`Found 1 later erasure in the backup ${later}`]);
  clock.time += hour;
  await using restored = await start(settings, clock);
  const next = await backedUp(restored, clock);
  expect(await restored.run('{ document(collection: "users", id: "ada") { _id } }')).toEqual({ document: null });
  expect(await tracesOf(['Lovelace'], { folders: [join(at('backups'), next)] })).toEqual([]);
});

it('says that backups have stopped, without a fault or an alert, once BACKUP_TO is unset', async () => {
  const { at, clock, settings } = await site();
  await using server = await start(settings, clock);
  await backedUp(server, clock);
  await server.tideline.close();

  clock.time += 2 * day;
  await using without = await start({ DATA_DIR: at('data') }, clock);

  expect(await findingsAt(without)).toEqual([expect.stringMatching(/^advice: Backups to .* have stopped/)]);
  expect(await metricsAt(without)).toEqual({});
});

it('makes backups within an application, by the real clock', async () => {
  const at = await scratch();
  const places = { dataDir: at('data'), backupTo: at('backups') };
  const tideline = await createTideline({
    ...places,
    backupSchedule: '* * * * * *',
    access: 'open',
    logLevel: 'silent',
  });

  await soon(async () => (await namesIn(at('backups'))).length).toBeGreaterThan(1);
  await tideline.close();

  expect(await restoreFrom(at('backups'), { DATA_DIR: at('restored') })).toMatchObject({ gaps: [] });
});
