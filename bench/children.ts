/**
 * Runs each measured subject in a process of its own, so that subjects share neither a heap nor optimised code. The processes run the
 * output of `tsc`, as the product does.
 */
import { type ChildProcess, fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '..');

/** A folder with the compiled code. Disposing deletes it. */
export class Compiled implements Disposable {
  /** It stands beside dist/, so that Node finds the same packages as for the product. */
  readonly #folder = join(root, `dist-bench-${process.pid}`);

  constructor() {
    const compiler = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin', 'tsc');
    const { status } = spawnSync(
      process.execPath,
      [compiler, '-p', join(root, 'bench/tsconfig.json'), '--noCheck', '--outDir', this.#folder],
      { stdio: 'inherit' },
    );
    if (status !== 0) {
      this[Symbol.dispose]();
      throw new Error('the bench does not compile: correct what the compiler says above');
    }
    symlinkSync(join(root, 'bench/node_modules'), join(this.#folder, 'bench/node_modules'));
  }

  /**
   * Runs a module to its end.
   * @param module its path from the root, without the extension
   * @returns the message that it sent
   */
  async run(module: string, args: readonly string[]): Promise<unknown> {
    const child: ChildProcess = fork(join(this.#folder, `${module}.js`), args, {
      execArgv: ['--expose-gc', '--max-old-space-size=6000'],
      stdio: 'inherit',
    });
    let message: unknown;
    child.on('message', (sent) => {
      message = sent;
    });
    const [code] = await once(child, 'exit');
    if (code !== 0 || message === undefined)
      throw new Error(`${module} ${args.join(' ')} ended with exit code ${code}`);
    return message;
  }

  /** Starts a module without flags for Node, as `npx tideline` runs. @param environment further variables */
  start(module: string, args: readonly string[], environment: NodeJS.ProcessEnv = {}): ChildProcess {
    return fork(join(this.#folder, `${module}.js`), args, {
      execArgv: [],
      env: { ...process.env, NODE_ENV: 'production', ...environment },
      stdio: 'inherit',
    });
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
