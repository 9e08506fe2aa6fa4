/** Only their owner can read the files and folders in which the server and its commands put data or secrets. */
import { chmod, lstat, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, vi } from 'vitest';
import { command as backup } from '../../cli/commands/backup.ts';
import { command as exporting } from '../../cli/commands/export.ts';
import { command as restore } from '../../cli/commands/restore.ts';
import { fileStorage } from '../../clients/storage/file-storage.ts';
import { runCommand } from '../cli/start-script.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { itWithUnix } from '../suites/platforms.ts';
import { adminSecret, bearer } from './identity/tokens.ts';

/** The paths below a folder that its group or others may use. */
async function openPathsIn(folder: string): Promise<readonly string[]> {
  const open: string[] = [];
  for (const path of await readdir(folder, { recursive: true })) {
    const found = await lstat(join(folder, path));
    if ((found.isFile() || found.isDirectory()) && (found.mode & 0o077) !== 0) open.push(path);
  }
  return open.sort();
}

async function newFolder() {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  return { root: folder.path, at: (name: string) => join(folder.path, name) };
}

async function fill(server: TestServer): Promise<void> {
  const headers = bearer(adminSecret);
  const body = new FormData();
  body.set('file', new Blob(['a contract']), 'contract.txt');
  expect((await fetch(`${server.url}/attachments`, { method: 'POST', body, headers })).ok).toBe(true);
  const write = 'mutation { upsert(collection: "cars", document: { _id: "vw" }) { __typename } }';
  expect((await server.ask(write, {}, headers)).errors).toEqual([]);
}

describe('with the usual umask', () => {
  const itWithModes = itWithUnix('file modes');

  beforeEach(() => {
    const former = process.umask(0o022);
    return () => void process.umask(former);
  });
  afterEach(() => void vi.unstubAllEnvs());

  itWithModes('the data folder, the audit log, a backup, an export and a restored folder are private', async () => {
    const { root, at } = await newFolder();
    vi.stubEnv('ADMIN_SECRET', adminSecret);
    await using server = await openServer({ ADMIN_SECRET: adminSecret, DATA_DIR: at('data'), AUDIT_LOG: at('audit') });
    await fill(server);

    expect(await runCommand(backup, at('backups'), '--url', server.url)).toMatchObject({ code: 0 });
    expect(await runCommand(exporting, '--output', at('export'), '--url', server.url)).toMatchObject({ code: 0 });
    vi.stubEnv('DATA_DIR', at('restored'));
    expect(await runCommand(restore, at('backups'))).toMatchObject({ code: 0 });

    expect((await readdir(root)).sort()).toEqual(['audit', 'backups', 'data', 'export', 'restored']);
    expect(await openPathsIn(root)).toEqual([]);
  });

  itWithModes(
    "a start makes an earlier release's files private, but leaves alone what else their folder has",
    async () => {
      const { root, at } = await newFolder();
      const settings = { ADMIN_SECRET: adminSecret, DATA_DIR: at('data'), AUDIT_LOG: at('audit') };
      {
        await using earlier = await openServer(settings);
        await fill(earlier);
      }
      await writeFile(at('data/too-late.ndjson'), '');
      await writeFile(at('data/notes.txt'), "the operator's own");
      for (const path of ['audit', 'data', ...(await readdir(at('data'))).map((name) => `data/${name}`)])
        await chmod(at(path), 0o755);

      await using _ = await openServer(settings);

      expect(await openPathsIn(root)).toEqual(['data', 'data/notes.txt']);
    },
  );

  itWithModes("a backup closes an earlier release's backups in its folder", async () => {
    const { at } = await newFolder();
    vi.stubEnv('ADMIN_SECRET', adminSecret);
    await using server = await openServer({ ADMIN_SECRET: adminSecret });
    await fill(server);
    await runCommand(backup, at('backups'), '--url', server.url);
    for (const name of ['replica.mdb', 'blobs']) await chmod(at(`backups/${name}`), 0o755);

    expect(await runCommand(backup, at('backups'), '--url', server.url)).toMatchObject({ code: 0 });

    expect(await openPathsIn(at('backups'))).toEqual([]);
  });

  itWithModes('the files of a device are private, also in a folder that exists', async () => {
    const { root, at } = await newFolder();
    await mkdir(at('app'));

    const storage = fileStorage(at('app'));
    await storage.listKeys?.().finally(() => storage.close?.());

    expect(await readdir(at('app'))).toContain('gate.mdb');
    expect(await openPathsIn(root)).toEqual(['app']);
  });
});
