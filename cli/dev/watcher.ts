/** Notices when a file changes that the server depends on. */
import { existsSync, type FSWatcher, watch } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { devLimits } from '../../common/limits/commands.ts';
import { textOf } from './imported-files.ts';
import { sourceFolders } from './own-source.ts';

/** `source` is Tideline's own code. */
type Part = 'app' | 'source';

export class Watcher {
  readonly #changed = new Set<Part>();
  #wake = () => {};
  #watchers: readonly FSWatcher[] = [];
  /** `tideline dev` writes secrets into an env file itself, so only new content counts as a change there. */
  #envTexts = new Map<string, string>();

  constructor() {
    for (const folder of sourceFolders) watch(folder, { recursive: true }, () => this.#note('source'));
  }

  /** Replaces the watched files of the app. They need not exist yet. */
  follow(codeFiles: readonly string[], envFiles: readonly string[]): void {
    const former = this.#watchers;
    const code = new Set(codeFiles);
    this.#envTexts = new Map(envFiles.map((path) => [path, textOf(path)]));
    const isChange = (path: string) => code.has(path) || this.#hasNewVariables(path);
    const folders = new Set([...codeFiles, ...envFiles].map((path) => dirname(path)));
    // Many editors replace a file instead of writing to it, which only a watcher of its folder notices.
    this.#watchers = [...folders].filter(existsSync).map((folder) =>
      watch(folder, (_event, name) => {
        if (name !== null && isChange(join(folder, name))) this.#note('app');
        // Windows reports the removal of a watched folder as an error.
      }).on('error', () => this.#note('app')),
    );
    for (const watcher of former) watcher.close();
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
