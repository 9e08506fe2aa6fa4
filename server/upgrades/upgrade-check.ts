/**
 * Keeps a server from serving until it knows what its definitions do to the documents of its site.
 *
 * Defaults: where none stands in for a missing value, a rule that tests the field keeps such a document closed. That
 * holds up to 0.2.0, and with `api.nonNull` off, as it was by default up to 0.4.0. A server serves such a site only
 * once it knows that the defaults open no document, or once the definitions have decided. The same goes for the
 * documents that `api.nonNull` hides from the app's own code.
 *
 * Losses: new definitions must hide no document or value that the site has shown. The server runs `migrate` over those
 * that it mends, and refuses to start because of any other.
 */
import { ConfigurationError, LogUnavailableError, StoreUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { readsDefaults } from '../../definitions/implied-defaults.ts';
import type { ShapeChange } from '../../definitions/losses.ts';
import { leavesOutIncomplete } from '../../definitions/non-null.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Store } from '../../replica/store/store.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import type { JobAccess } from '../jobs/tools.ts';
import { wait } from '../jobs/waiting.ts';
import { type Counting, countChanged, countMissing } from './defaults/missing-values.ts';
import { readByOwnCode } from './defaults/own-code.ts';
import { questionAbout } from './defaults/question.ts';
import { hasBeenNonNull, hasReadDefaults, record } from './defaults/site-record.ts';
import { leavesQuestionOpen, testedFields } from './defaults/tested-fields.ts';
import { findLosses, migrateLosses, narrowedCollections } from './losses/losses.ts';
import { changedShapes } from './losses/shape-records.ts';

export interface UpgradeCheckOptions {
  readonly definitions: Definitions;
  readonly store: Store;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Anybody may read these, so they name no field and no count. */
const problems = {
  checking: 'this server checks what its definitions would change for older documents',
  migrating: 'this server migrates the older documents that its definitions would hide',
  opens: 'this server does not serve, because defaults would change who may access older documents: see its log',
  hides: 'this server does not serve, because its definitions would hide older documents or values: see its log',
};

/** A new site is checked too, which its developer need not hear of. */
function hasDocuments(replica: Store['replica']): boolean {
  using view = replica.read();
  return [...view.collections()].some((name) => !isSystemCollection(name));
}

export class UpgradeCheck implements Disposable {
  readonly #options: UpgradeCheckOptions;
  readonly #counting: Counting;
  readonly #closing = new AbortController();
  #mendable: readonly ShapeChange[] = [];
  #problem: string | undefined;

  constructor(options: UpgradeCheckOptions) {
    const { store, definitions } = options;
    this.#options = options;
    this.#counting = {
      replica: store.replica,
      sinks: definitions.sinks ?? [],
      pause: (milliseconds) => this.#pause(milliseconds),
    };
  }

  /** Why the server must not read documents for anybody. */
  readonly awaited = (): string | undefined => this.#problem;

  /**
   * Call it as soon as the replica is ready, before a request can come. It writes nothing.
   * @throws {ConfigurationError} the definitions must decide, or would hide something
   */
  async run(): Promise<void> {
    const { definitions, store, logger } = this.#options;
    const { replica } = store;
    const isSettled = () => hasReadDefaults(replica, definitions.api.stated.nonNull);
    const fields = () => (leavesQuestionOpen(definitions) && !isSettled() ? testedFields(definitions) : []);
    const collections = () => (hasBeenNonNull(replica) ? [] : readByOwnCode(definitions));
    const changes = () => narrowedCollections(replica, definitions);
    if (fields().length + collections().length + changes().length === 0) return;
    this.#problem = problems.checking;
    if (hasDocuments(replica)) logger.info({}, `${problems.checking}, and is not ready before`);
    await this.#catchUp();
    const tallies = await countMissing(fields(), this.#counting);
    const question = questionAbout(tallies, await countChanged(collections(), this.#counting), definitions);
    const { refusal, mendable } = await findLosses(changes(), this.#counting);
    if (question) this.#stop(problems.opens, [...question, ...(refusal ?? [])]);
    if (refusal) this.#stop(problems.hides, refusal);
    this.#mendable = mendable;
    this.#problem = mendable.length > 0 ? problems.migrating : undefined;
  }

  /**
   * Call it after `run`. It migrates, and then records the definitions, so that no later start checks them again.
   * @throws {ConfigurationError} a migration is refused
   */
  async complete(access: JobAccess): Promise<void> {
    for (const change of this.#mendable) {
      this.#options.logger.info(
        { collection: change.definition.name },
        `${problems.migrating}, and is not ready before`,
      );
      const refusal = await migrateLosses(change, access, this.#counting);
      if (refusal) this.#stop(problems.hides, refusal);
    }
    this.#problem = undefined;
    await this.#record();
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  #stop(problem: string, lines: readonly string[]): never {
    this.#problem = problem;
    throw new ConfigurationError(lines);
  }

  async #record(): Promise<void> {
    const { definitions, store, logger } = this.#options;
    const { replica } = store;
    const reading = { areRead: readsDefaults(definitions), isNonNull: leavesOutIncomplete(definitions) };
    await record(replica, reading, changedShapes(replica, definitions.collections)).catch((err: unknown) => {
      if (this.#closing.signal.aborted) return;
      logger.warn({ err }, 'the site could not record its definitions; the next start checks them again');
    });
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
