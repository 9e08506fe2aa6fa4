/** Runs `npm run dev` and `npx tideline print-schema` as a developer does. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildSchema } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { schemaChanges } from '../../cli/check/schema-changes.ts';
import { readableLine } from '../../server/telemetry/log-lines.ts';
import { freePort } from '../servers/free-port.ts';
import { openTerminal } from '../servers/terminal.ts';
import { root } from '../tidy/source-files.ts';

let folder: string;
let definitionsFile: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-dev-'));
  definitionsFile = join(folder, 'collections.ts');
});
afterAll(async () => {
  await rm(folder, { recursive: true });
});

const define = (fields: string) =>
  writeFile(
    definitionsFile,
    `import { collection, defineCollections, int, string } from 'tideline';
    import { more } from './more.ts';
    export default defineCollections({ people: collection('Person', { name: string(), ${fields} ...more }) });`,
  );
const defineMore = (fields: string) =>
  writeFile(join(folder, 'more.ts'), `import { int } from 'tideline'; export const more = { ${fields} };`);

describe('npm run dev', () => {
  it('restarts the server when a definition changes, reports the change, and waits while a definition is invalid', async () => {
    await defineMore('');
    await define('');
    const environment = {
      PORT: String(await freePort()),
      DATA_DIR: join(folder, 'data'),
      COLLECTIONS: definitionsFile,
    };
    await using terminal = openTerminal('npm run dev', { cwd: root, env: { ...environment, NO_COLOR: '1' } });
    const url = await terminal.said(/GraphiQL is at http:(\/\/127\.0\.0\.1:\d+\/graphql)/);
    const socket = new WebSocket(`ws:${url}`, 'graphql-transport-ws');
    await once(socket, 'open');
    // The server closes a socket that stays silent, which may come before a slow restart.
    socket.send(JSON.stringify({ type: 'connection_init' }));
    await once(socket, 'message');
    const closed = once(socket, 'close');

    await define('age: int(),');
    await terminal.said(/the schema changed\n(?:.*\n)*(\+ Person\.age: Int\n)/);
    expect((await closed)[0]).toBe(1001);
    await terminal.said(/(the server restarted)/);

    await define('age: nothing(),');
    await terminal.said(/(nothing is not defined[\s\S]*the server keeps running unchanged)/);
    expect((await fetch(`http:${url.replace('/graphql', '/health/live')}`)).status).toBe(200);

    await define('');
    await terminal.said(/(- Person\.age: Int\n[\s\S]*breaks clients[\s\S]*the server restarted)/);
    await defineMore('height: int()');
    await terminal.said(/(\+ Person\.height: Int\n)/);
    await terminal.said(/(\+ Person\.height: Int\n[\s\S]*the server restarted)/);
    terminal.press('Ctrl-C');
    expect(await terminal.ended).toBe(0);
    // This starts five servers, one after the other.
  }, 120_000);
});

describe('npx tideline print-schema', () => {
  it('prints SDL and nothing else on standard output', async () => {
    await defineMore('');
    await define('age: int(),');
    const { stdout } = await promisify(execFile)('npx', ['tideline', 'print-schema'], {
      cwd: root,
      env: { ...process.env, COLLECTIONS: definitionsFile },
    });
    expect(buildSchema(stdout).getType('PersonFilter')).toBeDefined();
  });

  it('writes a file with --output', async () => {
    const output = join(folder, 'schema.graphql');
    const env = { ...process.env, COLLECTIONS: definitionsFile };
    const args = ['dist/cli/main.js', 'print-schema', '--output', output];
    expect((await promisify(execFile)(process.execPath, args, { cwd: root, env })).stdout).toBe('');
    expect(buildSchema(await readFile(output, 'utf8')).getType('PersonFilter')).toBeDefined();
  });

  it('reports faults on standard error, and exits with 1', async () => {
    const env = { ...process.env, COLLECTIONS: join(folder, 'missing.ts') };
    const running = promisify(execFile)('npx', ['tideline', 'print-schema'], { cwd: root, env });
    await expect(running).rejects.toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(/missing\.ts/) });
  });
});

describe('changes of a schema', () => {
  it('are listed by field, argument and value, and breaking ones are marked', () => {
    const before = 'type Query { a: Int, b(c: Int): Color, d: Int } enum Color { RED }';
    const after = 'type Query { a: Float, b(c: Int, e: Int!): Color } enum Color { RED GREEN } input New { f: ID }';
    expect(schemaChanges(before, after)).toEqual([
      '- Query.d: Int',
      '~ Query.a: Float, was Int',
      '+ Query.b(e:): Int!',
      '+ Color.GREEN',
      '+ input New',
      '+ New.f: ID',
      'breaks clients that use it: Field Query.d was removed.',
      'breaks clients that use it: Field Query.a changed type from Int to Float.',
      'breaks clients that use it: A required argument Query.b(e:) was added.',
    ]);
    expect(schemaChanges(before, before)).toEqual([]);
  });
});

describe('a log line on a terminal', () => {
  const entry = JSON.stringify({
    level: 40,
    time: new Date(2026, 0, 1, 9, 8, 7).getTime(),
    position: 3,
    msg: 'behind',
  });

  it('has the time, the level, the message and the details', () => {
    expect(readableLine(entry, false)).toBe('09:08:07 WARN  behind position=3\n');
  });

  it('has colours if the terminal supports them', () => {
    expect(readableLine(entry, true)).toContain('\u001b[33mWARN \u001b[39m behind');
  });

  it('has the stack of an error on separate lines', () => {
    const failed = JSON.stringify({
      level: 50,
      time: 0,
      err: { message: 'no', stack: 'Error: no\n    at x' },
      msg: 'm',
    });
    expect(readableLine(failed, false)).toMatch(/ERROR m\n {4}Error: no\n {8}at x\n$/);
  });
});
