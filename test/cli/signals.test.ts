/** Ctrl-C and other signals from a terminal to `npm start` and to the scripts. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import { freePort } from '../servers/free-port.ts';
import { openTerminal, type Terminal } from '../servers/terminal.ts';
import { root } from '../tidy/source-files.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-signals-'));
});
afterAll(async () => {
  await rm(folder, { recursive: true });
});

describe('npm start in a terminal', () => {
  const start = (name: string) =>
    openTerminal('npm start', { cwd: root, env: { PORT: '0', DATA_DIR: join(folder, name), NO_COLOR: '1' } });

  /** @returns the code of the close event of a socket that was open before `act` */
  async function closeCode(terminal: Terminal, act: () => void): Promise<number> {
    const url = await terminal.said(/GraphiQL is at http:(\/\/127\.0\.0\.1:\d+\/graphql)/);
    const socket = new WebSocket(`ws:${url}`, 'graphql-transport-ws');
    await once(socket, 'open');
    socket.send(JSON.stringify({ type: 'connection_init' }));
    await once(socket, 'message');
    act();
    const [code] = await once(socket, 'close');
    return Number(code);
  }

  it('shuts down gracefully on Ctrl-C, which npm passes on a second time', async () => {
    await using terminal = start('interrupted');
    expect(await closeCode(terminal, () => terminal.press('Ctrl-C'))).toBe(1001);
    expect(await terminal.ended).toBe(0);
    expect(terminal.output).toMatch(/shutting down/);
  });

  it('shuts down gracefully on Ctrl-\\, which kills npm itself', async () => {
    await using terminal = start('quit');
    // The terminal ends with npm, perhaps before the server has printed anything.
    expect(await closeCode(terminal, () => terminal.press('Ctrl-\\'))).toBe(1001);
  });

  it('exits at once on a second Ctrl-C that comes too late to be the one that npm passes on', async () => {
    await using terminal = start('impatient');
    // An unfinished request delays the graceful shutdown.
    const url = await terminal.said(/GraphiQL is at (http:\/\/127\.0\.0\.1:\d+\/graphql)/);
    await terminal.said(/(replica is ready)/);
    const unfinished = request(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'content-length': 9, expect: '100-continue' },
    });
    const cut = once(unfinished, 'error');
    unfinished.flushHeaders();
    await once(unfinished, 'continue');
    unfinished.write('{');
    terminal.press('Ctrl-C');
    await terminal.said(/(shutting down)/);
    await new Promise((resolve) => setTimeout(resolve, shutdownLimits.sameSignalMilliseconds + 100));
    terminal.press('Ctrl-C');
    expect(await terminal.ended).toBe(130);
    await cut;
  });

  it('shuts down gracefully when its window is closed', async () => {
    await using terminal = start('window');
    expect(await closeCode(terminal, () => terminal.hangUp())).toBe(1001);
  });
});

describe('an import in a terminal', () => {
  it('stops on Ctrl-C after the batch under way, and says how to continue', async () => {
    const path = join(folder, 'away.ndjson');
    await writeFile(path, '{"_id":"a"}');
    const url = `http://127.0.0.1:${await freePort()}/graphql`;
    await using terminal = openTerminal(`node scripts/cli.js import x ${path} --url ${url}`, {
      cwd: root,
      env: {},
    });
    await terminal.said(/(trying again)/);
    terminal.press('Ctrl-C');
    expect(await terminal.ended).toBe(130);
    expect(terminal.output).toMatch(/not finished: continue from line 1 with/);
  });
});
