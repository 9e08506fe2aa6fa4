/**
 * Runs the reads, writes and transactions of Better Auth at a replica. Better Auth expects one order of writes, so that
 * two sign-ups with one address make one user, and a one-time link works once.
 * - A browser's request has no causality token, so the replica reads the log to its end before each statement. If it
 *   cannot, a search for a secret row that finds nothing fails, or a new session would pass for an invalid one.
 * - A write is conditional on its row being unchanged, so a disconnected replica refuses it. Only the renewal and the
 *   deletion of a session have no condition. If these two merge, the remnant has no token, and signs nobody in.
 * - The conditions cover only written rows and their unique values, not the rows that were only read.
 */
import { isDeepStrictEqual } from 'node:util';
import type { GuardedReader } from '../../access/guarded-reader.ts';
import type { GuardedWriter } from '../../access/guarded-writer.ts';
import { NotUniqueError, PayloadTooLargeError, TransactionConflictError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { betterAuthLimits } from '../../common/limits/better-auth.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../../resolvers/context.ts';
import { transactionOf } from '../../resolvers/write-requests.ts';
import type { Host } from '../attached.ts';
import { LogEnd } from '../execution/log-end.ts';
import { actorOf } from '../jobs/tools.ts';
import { withCookiesIfCommitted } from './pending-response.ts';

/** When the dependents of a removed row go. A write leaves them to a job only after it has proved too large. */
type Cascading = 'atOnce' | 'byJob';

/** One run of a write. The replica runs it again if others have written meanwhile. */
export interface Run {
  readonly context: Context;
  readonly writer: GuardedWriter;
  readonly newId: () => string;
  readonly cascading: Cascading;
}

/** @param isCurrent false if the replica may lack writes of other replicas */
type Read<Result> = (reader: GuardedReader, isCurrent: boolean) => Steps<Result>;

export interface Statements {
  read<Result>(read: Read<Result>): Promise<Result>;
  write<Result>(write: (run: Run) => Result): Promise<Result>;
}

type Work<Result> = (statements: Statements) => Promise<Result>;

/** What all statements of one transaction share. */
type Attempt = Pick<Run, 'context' | 'cascading'>;

const actor = actorOf('better-auth');

export class Database implements Statements {
  readonly #host: Host;
  readonly #logEnd: LogEnd;

  constructor(host: Host) {
    this.#host = host;
    this.#logEnd = new LogEnd(host.replica, host.timers);
  }

  async read<Result>(read: Read<Result>): Promise<Result> {
    const isCurrent = await this.#catchUp();
    return this.#host.access.read(actor, ({ reader, turns }) => turns.run(read(reader, isCurrent)));
  }

  /** @returns the result of the run that counts */
  async write<Result>(write: (run: Run) => Result): Promise<Result> {
    await this.#catchUp();
    return withRoomForDependents((cascading) => this.#write(write, cascading));
  }

  /** Commits all statements of `work` or none. Runs it again if one of them has another result at the commit. */
  transaction<Result>(work: Work<Result>): Promise<Result> {
    return withRoomForDependents((cascading) => this.#attempts(work, cascading));
  }

  async #write<Result>(write: (run: Run) => Result, cascading: Cascading): Promise<Result> {
    let last: { readonly result: Result } | undefined;
    await this.#host.access.write(actor, undefined, (context) =>
      request({ context, cascading }, (run) => {
        last = { result: write(run) };
      }),
    );
    invariant(last !== undefined, 'a transaction without a key runs its request');
    return last.result;
  }

  async #attempts<Result>(work: Work<Result>, cascading: Cascading): Promise<Result> {
    let hadDuplicate = false;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await withCookiesIfCommitted(() => this.#attempt(work, cascading));
      } catch (error) {
        // A second run finds the rival's row, so that Better Auth can answer in its own words.
        const isFirstDuplicate: boolean = error instanceof NotUniqueError && !hadDuplicate;
        hadDuplicate ||= isFirstDuplicate;
        const mayPass = isFirstDuplicate || error instanceof TransactionConflictError;
        if (!mayPass || attempt === betterAuthLimits.transactionAttempts) throw error;
      }
    }
  }

  async #attempt<Result>(work: Work<Result>, cascading: Cascading): Promise<Result> {
    const isCurrent = await this.#catchUp();
    let ended: { readonly result: Result } | undefined;
    await this.#host.access.write(actor, undefined, async (context) => {
      let statements: Statements = {
        read: async (read) => repeatable({ context, cascading }, ({ writer }) => atOnce(read(writer, isCurrent))),
        write: async (write) => repeatable({ context, cascading }, write),
      };
      try {
        const result = await work({ read: (read) => statements.read(read), write: (write) => statements.write(write) });
        ended = { result };
      } finally {
        // Work that a hook has not awaited keeps the transaction's adapter.
        statements = this;
      }
    });
    invariant(ended !== undefined, 'a transaction without a key runs its request');
    return ended.result;
  }

  /** Browsers send Better Auth no causality token. @returns whether the replica has all that the log had */
  async #catchUp(): Promise<boolean> {
    await this.#host.ready;
    return this.#logEnd.reach();
  }
}

/** One transaction is the first choice, because an undo can take all of it back. */
async function withRoomForDependents<Result>(commit: (cascading: Cascading) => Promise<Result>): Promise<Result> {
  try {
    return await commit('atOnce');
  } catch (error) {
    if (error instanceof PayloadTooLargeError) return await commit('byJob');
    throw error;
  }
}

function request(attempt: Attempt, run: (run: Run) => void): void {
  transactionOf(attempt.context).request((writer, newId) => {
    writer.atomically(() => run({ ...attempt, writer, newId }));
    return [];
  });
}

/** Better Auth acts on the first result before the commit, so the run that counts must have the same. */
function repeatable<Result>(attempt: Attempt, statement: (run: Run) => Result): Result {
  let first: { readonly result: Result } | undefined;
  request(attempt, (run) => {
    const result = statement(run);
    first ??= { result };
    if (!isDeepStrictEqual(result, first.result))
      throw new TransactionConflictError('another request has changed what Better Auth read: try again');
  });
  invariant(first !== undefined, 'a request runs at once');
  return structuredClone(first.result);
}
