/**
 * Where no default stands in for a missing value, a rule that tests the field keeps such a document closed. That holds
 * up to 0.2.0, and with `api.nonNull` off, as it was by default up to 0.4.0. A server serves such a site only once it
 * knows that the defaults open no document, or once the definitions have decided. The same goes for the documents
 * that `api.nonNull` hides from the app's own code.
 */
import { ConfigurationError, LogUnavailableError, StoreUnavailableError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Definitions } from '../../../definitions/definitions.ts';
import { readsDefaults } from '../../../definitions/implied-defaults.ts';
import { leavesOutIncomplete } from '../../../definitions/non-null.ts';
import type { Timers } from '../../../replica/environment/timers.ts';
import type { Store } from '../../../replica/store/store.ts';
import { isSystemCollection } from '../../../replica/values/collections.ts';
import { wait } from '../../jobs/waiting.ts';
import { countChanged, countMissing } from './missing-values.ts';
import { readByOwnCode } from './own-code.ts';
import { questionAbout } from './question.ts';
import { hasBeenNonNull, hasReadDefaults, record } from './site-record.ts';
import { leavesQuestionOpen, testedFields } from './tested-fields.ts';

export interface UpgradeCheckOptions {
  readonly definitions: Definitions;
  readonly store: Store;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Anybody may read these, so they name no field and no count. */
const problems = {
  checking: 'this server checks whether defaults would change who may access older documents',
  stopped: 'this server does not serve, because defaults would change who may access older documents: see its log',
};

/** A new site is checked too, which its developer need not hear of. */
function hasDocuments(replica: Store['replica']): boolean {
  using view = replica.read();
  return [...view.collections()].some((name) => !isSystemCollection(name));
}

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
    const { definitions, store, logger } = this.#options;
    const { replica } = store;
    const isSettled = () => hasReadDefaults(replica, definitions.api.stated.nonNull);
    const fields = () => (leavesQuestionOpen(definitions) && !isSettled() ? testedFields(definitions) : []);
    const collections = () => (hasBeenNonNull(replica) ? [] : readByOwnCode(definitions));
    if (fields().length === 0 && collections().length === 0) return;
    this.#problem = problems.checking;
    if (hasDocuments(replica)) logger.info({}, `${problems.checking}, and is not ready before`);
    await this.#catchUp();
    const pause = (milliseconds: number) => this.#pause(milliseconds);
    const counting = { replica, sinks: definitions.sinks ?? [], pause };
    const tallies = await countMissing(fields(), counting);
    const question = questionAbout(tallies, await countChanged(collections(), counting), definitions);
    this.#problem = question && problems.stopped;
    if (question) throw new ConfigurationError(question);
  }

  /** Call it after `run`, so that no later start checks again. Never rejects. */
  async remember(): Promise<void> {
    const { definitions, store, logger } = this.#options;
    const reading = { areRead: readsDefaults(definitions), isNonNull: leavesOutIncomplete(definitions) };
    await record(store.replica, reading).catch((err: unknown) => {
      if (this.#closing.signal.aborted) return;
      logger.warn({ err }, 'the site could not record whether it reads defaults; the next start tries again');
    });
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  /** A replica can start from its disk without Redis, and then lacks the documents that were written meanwhile. */
  async #catchUp(): Promise<void> {
    for (;;) {
      try {
        return await this.#options.store.replica.catchUp();
      } catch (error) {
        if (!(error instanceof LogUnavailableError || error instanceof StoreUnavailableError)) throw error;
        await this.#pause(logLimits.heartbeatMilliseconds);
      }
    }
  }

  async #pause(milliseconds: number): Promise<void> {
    const { store, timers } = this.#options;
    const { signal } = this.#closing;
    await (milliseconds === 0 ? store.replica.turns.pause('requests') : wait(timers, milliseconds, signal));
    if (signal.aborted) throw new StoreUnavailableError('this replica is stopping');
  }
}
