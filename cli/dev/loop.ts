/** The development loop: at the start and after each save, it renews the server, the types and the messages. */
import { randomBytes } from 'node:crypto';
import { dirname, join, resolve } from 'node:path';
import { definitionsFileIn, envFilesIn, serverFileName } from '../../server/config/app-files.ts';
import type { Environment } from '../../server/config/kinds.ts';
import type { Saved } from '../../server/http/proposed-collections.ts';
import { messageOf } from '../client/server.ts';
import { saveProposal } from '../infer/saving.ts';
import { changeReport } from './change-report.ts';
import { appEnvironment, environmentToLoad, environmentToServe } from './environment.ts';
import { filesOf } from './imported-files.ts';
import type { Failed, Loaded, Started } from './messages.ts';
import { withPlaces } from './mistake-places.ts';
import { rebuild } from './own-source.ts';
import { Page } from './page.ts';
import { say } from './say.ts';
import { Servers } from './servers.ts';
import { Types } from './types.ts';
import { Watcher } from './watcher.ts';

export interface LoopOptions {
  readonly page?: string;
  readonly pageUrl?: string;
  readonly schemaFile?: string;
  readonly types?: string;
  readonly secret?: readonly string[];
}

export class Loop {
  readonly #pageUrl: string | undefined;
  readonly #secrets: readonly string[];
  readonly #page: Page | undefined;
  readonly #types: Types;
  readonly #watcher = new Watcher();
  readonly #servers = new Servers((proposal) => this.#save(proposal));
  readonly #consoleTicket = randomBytes(16).toString('hex');
  /** The last one that could be read. */
  #environment: Environment = process.env;
  /** Of the last server that started. */
  #last: { readonly loaded: Loaded; readonly started: Started } | undefined;
  #isEnding = false;

  constructor({ page, pageUrl, schemaFile, types, secret = [] }: LoopOptions) {
    this.#secrets = secret;
    this.#pageUrl = pageUrl;
    this.#page = page === undefined ? undefined : new Page(page, (code) => void this.exit(code));
    this.#types = new Types(schemaFile, types);
  }

  async run(): Promise<never> {
    for (;;) {
      await this.#renew().catch((error: unknown) => this.#sayMistake(messageOf(error)));
      await this.#awaitChange();
    }
  }

  /** Ends all child processes, and then this one. @param code by default, that of the server */
  async exit(code?: number): Promise<void> {
    if (this.#isEnding) return;
    this.#isEnding = true;
    const [serverCode] = await Promise.all([this.#servers.end(), this.#page?.end(), this.#types.end()]);
    process.exit(code ?? serverCode);
  }

  async #awaitChange(): Promise<void> {
    while ((await this.#watcher.takeChanges()).has('source')) {
      this.#servers.dropSpare();
      const problem = await rebuild();
      if (problem === undefined) return;
      this.#sayMistake(problem);
    }
  }

  async #renew(): Promise<void> {
    const since = performance.now();
    const app = await this.#readEnvironment();
    const next = this.#servers.take(environmentToLoad(app, this.#pageUrl));
    // A newer save makes this load useless, and it is the only way out of code that never finishes loading.
    const loaded = await Promise.race([next.load(), this.#watcher.changed().then(() => undefined)]);
    if (loaded?.kind === 'loaded') {
      this.#watcher.checkFiles();
      const environment = environmentToServe(app, this.#pageUrl, loaded);
      this.#watcher.acceptEnvFiles();
      const outcome = await this.#servers.replace(next, { environment, consoleTicket: this.#consoleTicket });
      if (outcome.kind === 'started') await this.#onStarted(loaded, outcome, since);
      else this.#onFailed(outcome);
    } else {
      void next.kill();
      if (loaded?.kind === 'failed') this.#onFailed(loaded);
    }
    this.#watcher.checkFiles();
    this.#servers.prepareSpare(environmentToLoad(await this.#readEnvironment(), this.#pageUrl));
  }

  /** Also watches the files that the environment names. After a fault, it watches those of the former one. */
  async #readEnvironment(): Promise<Environment> {
    try {
      this.#environment = appEnvironment(this.#secrets);
      return this.#environment;
    } finally {
      await this.#watcher.follow(this.#codeFiles(), envFilesIn(process.env, process.cwd()));
    }
  }

  /** The file may be created later. */
  get #definitionsFile(): string {
    return definitionsFileIn(this.#environment, process.cwd()) ?? resolve('collections.ts');
  }

  #codeFiles(): readonly string[] {
    return filesOf([this.#definitionsFile, join(dirname(this.#definitionsFile), serverFileName)]);
  }

  async #onStarted(loaded: Loaded, started: Started, since: number): Promise<void> {
    if (this.#isEnding) return;
    const last = this.#last;
    this.#last = { loaded, started };
    if (last !== undefined) say(changeReport(last.loaded, loaded));
    if (last?.started.firstWords.join() !== started.firstWords.join()) {
      const app = this.#pageUrl === undefined ? [] : [`Your app is at ${this.#pageUrl}`];
      console.log([...app, ...started.firstWords].join('\n'));
    }
    if (last !== undefined) say(`the server restarted in ${((performance.now() - since) / 1_000).toFixed(1)} s`);
    this.#types.renew(loaded);
    await this.#page?.follow(started.url);
  }

  #onFailed(failed: Failed): void {
    this.#sayMistake(withPlaces(failed, this.#codeFiles()));
  }

  #sayMistake(problem: string): void {
    if (this.#isEnding) return;
    say(problem);
    if (this.#servers.isServing) say('the server keeps running unchanged until the next change');
    else say('the server starts once this is corrected');
  }

  /** The change of the file restarts the server, like every other change. */
  async #save(proposal: unknown): Promise<Saved> {
    try {
      const file = this.#definitionsFile;
      const change = await saveProposal(proposal, file, this.#last?.loaded.sdl, (trial) => this.#tryLoading(trial));
      if (!change.isPreview) say(`the console has added a collection to ${file}`);
      return change;
    } catch (error) {
      return { problem: messageOf(error) };
    }
  }

  async #tryLoading(file: string): Promise<Loaded | Failed> {
    const trial = this.#servers.spawn({ ...environmentToLoad(this.#environment, this.#pageUrl), COLLECTIONS: file });
    const loaded = await trial.load();
    await trial.kill();
    return loaded;
  }
}
