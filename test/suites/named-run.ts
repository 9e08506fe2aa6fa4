/** What `npm run bench` and `npm run soak` share. They use no shell, so that they work on Windows. */
import { spawnSync } from 'node:child_process';
import { root } from '../tidy/source-files.ts';

/** The row that the first argument names, and the further arguments. Without such a row, lists the names and exits. */
export function chosenFrom<Row>(script: string, rowsByName: Readonly<Record<string, Row>>) {
  const [name = '', ...args] = process.argv.slice(2);
  const row = Object.hasOwn(rowsByName, name) ? rowsByName[name] : undefined;
  if (row === undefined) {
    console.error(`Run npm run ${script} -- NAME, with one of these: ${Object.keys(rowsByName).sort().join(', ')}`);
    process.exit(1);
  }
  return { name, row, args };
}

/** Runs Node to its end, and exits if it fails. */
export function runNode(...args: readonly string[]): void {
  const { status, error } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}
