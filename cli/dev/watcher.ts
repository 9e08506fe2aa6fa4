/** Notices when a file changes that the server depends on. */
import { setTimeout as pause } from 'node:timers/promises';
import { type FSWatcher, watch } from 'chokidar';
import { devLimits } from '../../common/limits/commands.ts';
import { messageOf } from '../client/server.ts';
import { textOf } from './imported-files.ts';
import { sourceFolders } from './own-source.ts';
import { say } from './say.ts';
import { isSdlFile } from './sdl-files.ts';

/** `source` is Tideline's own code. */
type Part = 'app' | 'source';

const sayError = (error: unknown): void => say(`changes of a file may go unnoticed: ${messageOf(error)}`);

export class Watcher {
  readonly #changed = new Set<Part>();
  #wake = () => {};
  #app: FSWatcher | undefined;
  /** The known content of the app's files, by path. */
  #texts = new Map<string, string>();
  /** `tideline dev` writes secrets into these itself, so only new content counts as a change there. */
  #envFiles: readonly string[] = [];

  constructor() {
    watch(sourceFolders, { ignoreInitial: true })
      .on('all', () => this.#note('source'))
      .on('error', sayError);
  }

  /** Replaces the watched files of the app. They need not exist yet. Resolves once their changes are noticed. */
  async follow(codeFiles: readonly string[], envFiles: readonly string[]): Promise<void> {
    const former = this.#app;
    const files = [...codeFiles, ...envFiles];
    this.#envFiles = envFiles;
    // The known content stays, because the former watcher may close before it has reported a save.
    this.#texts = new Map(codeFiles.map((path) => [path, this.#texts.get(path) ?? textOf(path)]));
    this.acceptEnvFiles();
    // A path may be a large folder: Python's virtual environments are often called `.env`.
    const app = watch(files, { ignoreInitial: true, depth: 0 })
      .on('all', (_event, path) => {
        // Each restart may write an SDL file again, as that of `--schema-file`.
        if ((codeFiles.includes(path) && !isSdlFile(path)) || this.#hasNewText(path)) this.#note('app');
      })
      .on('error', sayError);
    this.#app = app;
    await new Promise<void>((resolve) => app.once('ready', resolve));
    await former?.close();
    this.checkFiles();
  }

  /**
   * Call this before `follow` or `acceptEnvFiles` during a restart. These take the env files' present content as known,
   * and would so lose a save whose event has not arrived yet.
   */
  checkFiles(): void {
    if ([...this.#texts.keys()].some((path) => this.#hasNewText(path))) this.#note('app');
  }

  /** Takes the present content of the env files as known. */
  acceptEnvFiles(): void {
    for (const path of this.#envFiles) this.#texts.set(path, textOf(path));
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
    for (const path of this.#texts.keys()) this.#texts.set(path, textOf(path));
    return parts;
  }

  #hasNewText(path: string): boolean {
    return this.#texts.has(path) && this.#texts.get(path) !== textOf(path);
  }

  #note(part: Part): void {
    this.#changed.add(part);
    this.#wake();
  }
}
