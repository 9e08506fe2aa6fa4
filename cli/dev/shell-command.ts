/** Runs a command line as a script of package.json would, and ends it together with the processes that it starts. */
import { delimiter, dirname } from 'node:path';
import { execa } from 'execa';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import type { Environment } from '../../server/config/kinds.ts';

export interface ShellCommand {
  /** Resolves with the exit code, which is 1 after a signal. */
  readonly ended: Promise<number>;
  /** Resolves once the command has ended. */
  end(): Promise<void>;
}

/**
 * Waits in the background until the pipe at descriptor 3 closes, and then ends the command's process group. So no page
 * keeps its port after `tideline dev` gets SIGKILL, which execa cannot notice. Windows has no process groups.
 */
const watchdog = process.platform === 'win32' ? '' : '(read -r _ <&3; kill -TERM 0) >/dev/null 2>&1 &\n';

/** @param output `quiet` shows only what the command writes to standard error */
export function startCommand(line: string, env: Environment, output: 'shown' | 'quiet'): ShellCommand {
  const stream = output === 'shown' ? 'inherit' : 'ignore';
  const child = execa(`${watchdog}${line}`, {
    shell: true,
    // Commands such as `vite` need `node`, also if an editor has started this process by its full path.
    env: { ...env, PATH: [process.env.PATH ?? [], dirname(process.execPath)].flat().join(delimiter) },
    preferLocal: true,
    stdio: [stream, stream, 'inherit', 'pipe'],
    killDescendants: true,
    forceKillAfterDelay: shutdownLimits.shutdownMilliseconds,
    reject: false,
  });
  // The watchdog and other background processes would outlive the shell.
  child.nodeChildProcess.once('exit', () => child.kill());
  const ended = child.then(({ exitCode = 1 }) => exitCode);
  return {
    ended,
    async end() {
      child.kill();
      await ended;
    },
  };
}
