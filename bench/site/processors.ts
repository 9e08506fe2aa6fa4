/**
 * Binds processes to processors. Otherwise the system moves them, and a moved process finds cold caches: the cost of a mutation would
 * depend on luck.
 */
import { spawnSync } from 'node:child_process';

/** Binds all present and future threads of a process. @returns false if the system lacks Linux' taskset */
export function runOn(processor: number, processId: number): boolean {
  const { status } = spawnSync('taskset', ['--all-tasks', '--cpu-list', '--pid', `${processor}`, `${processId}`]);
  return status === 0;
}

/** Lets a process run only while no other wants its processor. It does nothing if the system lacks Linux' chrt. */
export function runWhenIdle(processId: number): void {
  spawnSync('chrt', ['--all-tasks', '--idle', '--pid', '0', `${processId}`]);
}
