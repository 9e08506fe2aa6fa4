/**
 * D51. Releases before 0.3.0 let no default stand in for a missing value, so their rules kept such documents closed.
 * A server serves the site of such a release only once it knows that the defaults open no document, or once the
 * definitions have decided. docs/internals/defaults.md
 */
import { ConfigurationError, StoreUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Store } from '../../replica/store/store.ts';
import { wait } from '../jobs/waiting.ts';
import { hasTracesOfDefaults, record, recordedAt } from './site-record.ts';
import { countMissing, type MissingValues, type TestedField, testedFields } from './tested-fields.ts';

export interface UpgradeCheckOptions {
  readonly definitions: Definitions;
  readonly store: Store;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** A running replica is heard within so many heartbeats. */
const heartbeatsAwaited = 3;

/** Anybody may read these, so they name no field and no count. */
const problems = {
  checking: 'this server checks whether defaults would change who may access older documents',
  stopped: 'this server does not serve, because defaults would change who may access older documents: see its log',
};

export class UpgradeCheck implements Disposable {
  readonly #options: UpgradeCheckOptions;
  readonly #closing = new AbortController();
  #problem: string | undefined;

  constructor(options: UpgradeCheckOptions) {
    this.#options = options;
  }

  /** Why the server must not read documents for anybody. */
  readonly awaited = (): string | undefined => this.#problem;

  /**
   * Call it as soon as the replica is ready, before a request can come.
   * @throws {ConfigurationError} the definitions must decide
   */
  async run(): Promise<void> {
    const { definitions } = this.#options;
    if (definitions.api.readDefaults !== undefined || this.#hasReadDefaults()) return;
    const fields = testedFields(definitions);
    if (fields.length === 0) return;
    this.#problem = problems.checking;
    const missing = await this.#missingIn(fields);
    this.#problem = missing.length === 0 ? undefined : problems.stopped;
    if (missing.length > 0) throw new ConfigurationError(questionAbout(missing));
  }

  /** Call it after `run`, so that no later start checks again. Never rejects. */
  async remember(): Promise<void> {
    const { definitions, store, logger } = this.#options;
    // Without `nonNull`, no default stands in for a value. So the check is still due if the app turns that on.
    if (!definitions.api.nonNull) return;
    await record(store.replica, definitions.api.readDefaults !== false).catch((err: unknown) => {
      if (this.#closing.signal.aborted) return;
      logger.warn({ err }, 'the site could not record whether it reads defaults; the next start tries again');
    });
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  #hasReadDefaults(): boolean {
    const { replica, folder } = this.#options.store;
    return recordedAt(replica) ?? (folder?.hasUncheckedDefaults === true || hasTracesOfDefaults(replica));
  }

  async #missingIn(fields: readonly TestedField[]): Promise<readonly MissingValues[]> {
    const { store, logger } = this.#options;
    const { replica } = store;
    logger.info({}, `${problems.checking}, and is not ready before`);
    const missing = await countMissing(fields, { replica, pause: (milliseconds) => this.#pause(milliseconds) });
    if (missing.length === 0 || replica.status.storage === 'EMBEDDED') return missing;
    // A new replica may not have heard yet that a replica of 0.3.0 serves these documents.
    for (let beat = 0; beat < heartbeatsAwaited && !this.#hasReadDefaults(); beat++)
      await this.#pause(logLimits.heartbeatMilliseconds);
    return this.#hasReadDefaults() ? [] : missing;
  }

  async #pause(milliseconds: number): Promise<void> {
    const { store, timers } = this.#options;
    const { signal } = this.#closing;
    await (milliseconds === 0 ? store.replica.turns.pause('requests') : wait(timers, milliseconds, signal));
    if (signal.aborted) throw new StoreUnavailableError('this replica is stopping');
  }
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

function lineAbout({ name, documents, versions }: MissingValues): string {
  const places = [
    ...(documents > 0 ? [counted(documents, 'document')] : []),
    ...(versions > 0 ? [`${counted(versions, 'version')} of the history`] : []),
  ];
  return `  ${name} has no value in ${places.join(' and ')}`;
}

const questionAbout = (missing: readonly MissingValues[]): readonly string[] => [
  "This start could widen access. A rule or a spoke's scope tests these fields, and their defaults would stand in for missing values, which they did not up to 0.2.0:",
  ...missing.map(lineAbout),
  'Decide in the options of defineCollections, and start again:',
  '  api: { nonNull: true, readDefaults: false }  keeps these documents as 0.2.0 treated them, so that you can give them values',
  '  api: { nonNull: true, readDefaults: true }   lets the defaults count',
];
