/** What the commands do with secret collections, such as Better Auth's sessions. */

import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { command as exporting } from '../../cli/commands/export.ts';
import { adminSecret, bearer } from '../server/identity/tokens.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { itWithUnix } from '../suites/platforms.ts';
import { newFolder } from '../uploads/blobs/volume.ts';
import { runCommand } from './start-script.ts';

const sessions = '__secret_sessions';

const environment = { ADMIN_SECRET: adminSecret };

async function store(site: TestServer, collection: string): Promise<void> {
  const upsert = `mutation { upsert(collection: "${collection}", document: { _id: "a", token: "t" }) { __typename } }`;
  expect((await site.ask(upsert, {}, bearer(adminSecret))).errors).toEqual([]);
}

let server: TestServer;
beforeAll(async () => {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  server = await openServer(environment);
  await store(server, 'notes');
  await store(server, sessions);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await server[Symbol.asyncDispose]();
});

const runExport = (...args: readonly string[]) => runCommand(exporting, ...args, '--url', `${server.url}/graphql`);

const modeOf = async (path: string) => ((await stat(path)).mode & 0o777).toString(8);

describe('export', () => {
  it('leaves out a secret collection that is not named, and says so', async () => {
    const output = await newFolder();

    const { code, stderr } = await runExport('--output', output);

    expect(code).toBe(0);
    expect(await readdir(output)).toEqual(['notes.ndjson']);
    expect(stderr).toMatch(/left out .*__secret_sessions.*name/);
  });

  it('warns of a secret collection on standard output', async () => {
    using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);

    const { stderr } = await runExport(sessions, '--output', '-');

    expect(JSON.parse(String(write.mock.calls[0]?.[0]))).toEqual({ _id: 'a', token: 't' });
    expect(stderr).toMatch(/warning: __secret_sessions has secrets/);
  });
});

describe('only the owner can read', () => {
  const itWithModes = itWithUnix('file modes');

  itWithModes.each(['ndjson', 'csv'])('the %s export of any collection, also over readable files', async (format) => {
    const output = join(await newFolder(), 'export');
    const path = join(output, `${sessions}.${format}`);
    await mkdir(output);
    await writeFile(path, 'former', { mode: 0o644 });
    await writeFile(`${path}.partial`, 'former', { mode: 0o644 });

    const { stderr } = await runExport(sessions, 'notes', '--output', output, '--format', format);

    expect(await modeOf(path)).toBe('600');
    expect(await readFile(path, 'utf8')).toContain('token');
    expect(await modeOf(join(output, `notes.${format}`))).toBe('600');
    expect(stderr.match(/warning: \S+ has secrets/g)).toEqual([`warning: ${sessions} has secrets`]);
  });
});
