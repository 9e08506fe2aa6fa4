/** A browser with two tabs, on a screen and in a home folder of its own. It needs Linux. */
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startChild } from '../../servers/child.ts';
import { freePort } from '../../servers/free-port.ts';
import { program } from '../../servers/programs.ts';
import { there } from '../../servers/there.ts';
import { eventually } from '../../servers/wait.ts';
import type { Engine } from './engines.ts';
import { RemoteTab } from './remote-tab.ts';

export interface Desktop extends AsyncDisposable {
  readonly tabs: readonly [RemoteTab, RemoteTab];
  /** Starts the browser. If it runs, all its processes are killed first. */
  start(): Promise<void>;
  /** Kills the process of a tab, which gets no `pagehide`. */
  kill(tab: RemoteTab): Promise<void>;
}

/** A second of processor time. */
const spinTicks = 100;

/** By process id, the processor time of the members of a group that have this name. Source: proc(5). */
async function ticksIn(group: number, name: RegExp): Promise<ReadonlyMap<number, number>> {
  const ticksById = new Map<number, number>();
  for (const id of (await readdir('/proc')).map(Number).filter(Boolean)) {
    const stat = await readFile(`/proc/${id}/stat`, 'utf8').catch(() => '');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    if (name.test(stat) && Number(fields[2]) === group) ticksById.set(id, Number(fields[11]));
  }
  return ticksById;
}

export async function openDesktop(engine: Engine, isPrivate: boolean, pageUrl: string): Promise<Desktop> {
  const command = program(engine.program);
  const screen = startChild(program('Xvfb'), ['-displayfd', '1', '-nolisten', 'tcp']);
  const [display] = await once(there(screen.process.stdout, 'the output of Xvfb'), 'data');
  const folder = await mkdtemp(join(tmpdir(), 'tideline-browser-'));
  const proxyPort = await freePort();
  const proxy = createServer((socket) => socket.destroy()).listen(proxyPort, '127.0.0.1');
  const tabs = [await RemoteTab.listen(pageUrl), await RemoteTab.listen(pageUrl)] as const;
  const args = [...engine.prepare({ folder, isPrivate, proxyPort }), ...tabs.map(({ url }) => url)];
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    TMPDIR: folder,
    DISPLAY: `:${Number(display)}`,
    DBUS_SESSION_BUS_ADDRESS: 'disabled:',
    DBUS_SYSTEM_BUS_ADDRESS: 'disabled:',
    MOZ_CRASHREPORTER_DISABLE: '1',
    WEBKIT_DISABLE_COMPOSITING_MODE: '1',
  };
  let running: { readonly group: number; readonly ended: Promise<unknown> } | undefined;

  async function killBrowser(): Promise<void> {
    if (running === undefined) return;
    process.kill(-running.group, 'SIGKILL');
    await running.ended;
  }

  return {
    tabs,
    async start() {
      await killBrowser();
      const browser = startChild(command, args, { env, detached: true });
      const ended = once(browser.process, 'close').finally(() => (running = undefined));
      running = { group: there(browser.process.pid, 'the browser'), ended };
      await Promise.race([Promise.all(tabs.map((tab) => tab.opened())), ended]);
      if (running === undefined) throw new Error(`${command} ended: ${browser.lastWords}`);
    },
    // No browser tells which process has a tab, so the tab shows it by spinning.
    async kill(tab) {
      const { group } = there(running, 'the browser');
      const before = await ticksIn(group, engine.pageProcess);
      tab.begin({ name: 'spin', args: [] });
      const killSpinning = async () => {
        for (const [id, ticks] of await ticksIn(group, engine.pageProcess))
          if (ticks - (before.get(id) ?? ticks) > spinTicks) return process.kill(id, 'SIGKILL');
        return false;
      };
      await eventually('the tab spins', killSpinning, 60_000);
    },
    async [Symbol.asyncDispose]() {
      await killBrowser();
      await screen.end('SIGTERM');
      proxy.close();
      for (const tab of tabs) await tab[Symbol.asyncDispose]();
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
