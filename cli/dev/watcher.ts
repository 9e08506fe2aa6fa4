/** Notices when a file changes that the server depends on. */
import { setTimeout as pause } from 'node:timers/promises';
import { type FSWatcher, watch } from 'chokidar';
import { devLimits } from '../../common/limits/commands.ts';
import { messageOf } from '../client/server.ts';
import { textOf } from './imported-files.ts';
import { sourceFolders } from './own-source.ts';
import { say } from './say.ts';

/** `source` is Tideline's own code. */
type Part = 'app' | 'source';

const sayError = (error: unknown): void => say(`changes of a file may go unnoticed: ${messageOf(error)}`);

export class Watcher {
  readonly #changed = new Set<Part>();
  #wake = () => {};
  #app: FSWatcher | undefined;
  /** `tideline dev` writes secrets into an env file itself, so only new content counts as a change there. */
  #envTexts = new Map<string, string>();

  constructor() {
    watch(sourceFolders, { ignoreInitial: true })
      .on('all', () => this.#note('source'))
      .on('error', sayError);
  }

  /** Replaces the watched files of the app. They need not exist yet. Resolves once their changes are noticed. */
  async follow(codeFiles: readonly string[], envFiles: readonly string[]): Promise<void> {
    const former = this.#app;
    this.#envTexts = new Map(envFiles.map((path) => [path, textOf(path)]));
    // A path may be a large folder: Python's virtual environments are often called `.env`.
    const app = watch([...codeFiles, ...envFiles], { ignoreInitial: true, depth: 0 })
      .on('all', (_event, path) => {
        if (codeFiles.includes(path) || this.#hasNewVariables(path)) this.#note('app');
      })
      .on('error', sayError);
    this.#app = app;
    await new Promise<void>((resolve) => app.once('ready', resolve));
    await former?.close();
    this.checkEnvFiles();
  }

  /**
   * Call this before `follow` or `acceptEnvFiles` during a restart. These take the files' present content as known, and
   * would so lose a save whose event has not arrived yet.
   */
  checkEnvFiles(): void {
    if ([...this.#envTexts.keys()].some((path) => this.#hasNewVariables(path))) this.#note('app');
  }

  /** Takes the present content of the env files as known. */
  acceptEnvFiles(): void {
    for (const path of this.#envTexts.keys()) this.#envTexts.set(path, textOf(path));
  }

  /** Resolves once there is a change that `takeChanges` has not returned. Only the last caller is woken. */
  changed(): Promise<void> {
    if (this.#changed.size > 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  async takeChanges(): Promise<ReadonlySet<Part>> {
    await this.changed();
    await pause(devLimits.settleMilliseconds);
    const parts = new Set(this.#changed);
    this.#changed.clear();
    return parts;
  }

  #hasNewVariables(path: string): boolean {
    return this.#envTexts.has(path) && this.#envTexts.get(path) !== textOf(path);
  }

  #note(part: Part): void {
    this.#changed.add(part);
    this.#wake();
  }
}
