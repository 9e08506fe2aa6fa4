/** The server of a test site: the real one, in a temporary folder, and with nothing of this process's environment. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { BadUserInputError } from '../common/errors.ts';
import { heapBytes } from '../common/heap.ts';
import type { Logger } from '../common/logger.ts';
import { checkDefinitions } from '../definitions/check.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { defineCollections } from '../definitions/language.ts';
import { random } from '../replica/store/machine.ts';
import { objectFromJson } from '../replica/values/json.ts';
import type { Configuration } from '../server/config/configuration.ts';
import { readOptions } from '../server/config/options.ts';
import { signToken } from '../server/identity/sign-token.ts';
import { problemOf } from '../server/jobs/problems.ts';
import { readEndpoints } from '../server/sinks/sinks.ts';
import { processorTime } from '../server/system.ts';
import { openTideline, type Tideline } from '../server/tideline.ts';
import type { Clock } from './clock.ts';
import { settingNames, type TestSiteOptions, type UserOptions } from './types.ts';

/** A test does in a moment what users do in a day. */
const noRateLimits = { clientCostPerMinute: 1e12, clientMillisecondsPerMinute: 1e12 };

/** Beyond any time of the clock. */
const tokenSeconds = 300 * 365 * 86_400;

interface Running {
  readonly tideline: Tideline;
  readonly definitions: Definitions;
  readonly stopped: AbortController;
}

export class Server {
  readonly adminSecret = randomBytes(24).toString('hex');
  readonly #jwtSecret = randomBytes(24).toString('hex');
  readonly #options: TestSiteOptions;
  readonly #clock: Clock;
  readonly #configuration: Configuration;
  #running: Running | undefined;
  /** The newest of each job, since the last report. */
  readonly #failures = new Map<string, unknown>();

  /** @throws {ConfigurationError} @throws {BadUserInputError} */
  constructor(options: TestSiteOptions, dataDir: string, clock: Clock) {
    const { settings = {}, authenticate } = options;
    const other = Object.keys(settings).find((name) => !settingNames.some((known) => known === name));
    if (other !== undefined)
      throw new BadUserInputError(
        `settings.${other}`,
        `is not for a test site, which takes ${settingNames.join(', ')}`,
      );
    this.#options = options;
    this.#clock = clock;
    const own = { dataDir, replicaId: 'test', jwtSecret: this.#jwtSecret, adminSecret: this.adminSecret };
    this.#configuration = readOptions(
      { ...noRateLimits, ...settings, ...own, authenticate },
      process.cwd(),
      existsSync,
    );
  }

  /** Undefined during a deploy, and once it is closed. */
  get tideline(): Tideline | undefined {
    return this.#running?.tideline;
  }

  sign(subject: string, { roles = [], claims = {} }: UserOptions): Promise<string> {
    if (typeof subject !== 'string' || subject === '')
      throw new BadUserInputError('subject', "must be the user's id, such as 'ann'");
    if (!Array.isArray(roles)) throw new BadUserInputError('roles', "must be a list, such as ['editor']");
    const request = { subject, roles, claims: objectFromJson(claims, 'claims'), secret: this.#jwtSecret };
    return signToken({ ...request, expiresInSeconds: tokenSeconds }, this.#configuration.identity, this.#clock.now);
  }

  /** Definitions that fail their check leave the former ones running. @throws {DefinitionError} */
  async start(collections: unknown): Promise<void> {
    const { environment = {}, history } = this.#options;
    const given = history !== undefined && { history: checkDefinitions(defineCollections({}, { history })).history };
    const definitions = withoutUnsetWebhooks({ ...checkDefinitions(collections), ...given }, environment);
    readEndpoints(definitions, environment);
    await this.stop();
    const { timers, jobTimers } = this.#clock;
    const machine = { random, elapsed: () => performance.now(), processorTime, heapBytes };
    const system = { ...machine, timers, jobTimers, environment, logger: this.#logger() };
    const tideline = await openTideline(this.#configuration, definitions, system);
    const stopped = new AbortController();
    await tideline.ready.catch((error: unknown) => tideline.close().then(() => Promise.reject(error)));
    this.#running = { tideline, definitions, stopped };
    // A new schedule notes when it began, which must be before the clock moves.
    await this.rested();
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.stopped.abort(notRunning());
    await running?.tideline.close();
    this.#clock.clear();
  }

  /** Resolves when no job is at work. */
  async rested(): Promise<void> {
    const { tideline, stopped } = this.#present();
    await tideline.jobs.erasures.settled(stopped.signal);
    await this.#clock.resting(tideline.jobs.count, stopped.signal);
  }

  /** Each write changes it. */
  get version(): string {
    return this.#present().tideline.replica.token;
  }

  /** Lets each job do what is due. */
  async runJobs(): Promise<void> {
    // Expiry waits for its index.
    while (this.#buildsIndexes()) await this.#present().tideline.replica.turns.pause('background');
    await this.rested();
    this.#clock.wake();
    await this.rested();
  }

  /** @throws {Error} a job has failed since the last call, or a sink is stuck */
  report(): void {
    const failures = new Map(this.#failures);
    this.#failures.clear();
    for (const { name, problem } of this.#present().tideline.jobs.sinks.statuses())
      if (problem !== undefined && !failures.has(`the sink ${name}`)) failures.set(`the sink ${name}`, problem);
    if (failures.size === 0) return;
    const lines = [...failures].map(([job, cause]) => `${job} has failed: ${problemOf(cause)}`);
    const [cause] = failures.values();
    throw new Error([...lines, 'For another attempt, advance the clock by a minute or two'].join('\n'), { cause });
  }

  #present(): Running {
    if (this.#running === undefined) throw notRunning();
    return this.#running;
  }

  #buildsIndexes(): boolean {
    const { tideline, definitions } = this.#present();
    const indexes = definitions.collections.flatMap(({ name }) => tideline.replica.indexStatuses(name));
    return indexes.some(({ entries }) => entries === undefined);
  }

  #logger(): Logger {
    const { logger } = this.#options;
    const at = (level: 'warn' | 'error') => (fields: object, message: string) => {
      const { sink, schedule, job, collection, id, err, problem } = Object(fields);
      const names = { sink, schedule, job, 'expiry of': message.includes('expired') && `${collection}/${id}` };
      const failed = Object.entries(names).find(([, name]) => name);
      const key = failed && `the ${failed.join(' ')}`;
      // The line about a dead letter has only the text of the error.
      if (key && (err ?? problem)) this.#failures.set(key, err ?? this.#failures.get(key) ?? problem);
      if (logger) logger[level](fields, message);
      else if (level === 'error' && !failed) console.error(`Tideline: ${message}`, err ?? fields);
    };
    return { info: (fields, message) => logger?.info(fields, message), warn: at('warn'), error: at('error') };
  }
}

export const notRunning = (): Error =>
  new Error('the test site is not running: await each call before close() and deploy(), and await deploy() itself');

/** They become feeds: they keep their events, and send none. */
function withoutUnsetWebhooks(definitions: Definitions, environment: Readonly<Record<string, string>>): Definitions {
  const sinks = definitions.sinks?.map((sink) =>
    sink.target?.kind === 'webhook' && !environment[sink.target.urlFrom] ? { ...sink, target: undefined } : sink,
  );
  return sinks ? { ...definitions, sinks } : definitions;
}
