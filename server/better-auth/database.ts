/** Runs the reads, writes and transactions of Better Auth at a replica: docs/internals/better-auth.md. */
import { isDeepStrictEqual } from 'node:util';
import type { GuardedReader } from '../../access/guarded-reader.ts';
import type { GuardedWriter } from '../../access/guarded-writer.ts';
import { NotUniqueError, TransactionConflictError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { betterAuthLimits } from '../../common/limits/better-auth.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../../resolvers/context.ts';
import { transactionOf } from '../../resolvers/write-requests.ts';
import type { Host } from '../attached.ts';
import { LogEnd } from '../execution/log-end.ts';
import { actorOf } from '../jobs/tools.ts';

/** One run of a write. The replica runs it again if others have written meanwhile. */
export interface Run {
  readonly context: Context;
  readonly writer: GuardedWriter;
  readonly newId: () => string;
}

/** @param isCurrent false if the replica may lack writes of other replicas */
type Read<Result> = (reader: GuardedReader, isCurrent: boolean) => Steps<Result>;

export interface Statements {
  read<Result>(read: Read<Result>): Promise<Result>;
  write<Result>(write: (run: Run) => Result): Promise<Result>;
}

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
    let last: { readonly result: Result } | undefined;
    await this.#host.access.write(actor, undefined, (context) =>
      request(context, (run) => {
        last = { result: write(run) };
      }),
    );
    invariant(last !== undefined, 'a transaction without a key runs its request');
    return last.result;
  }

  /** Commits all statements of `work` or none. Runs it again if one of them has another result at the commit. */
  async transaction<Result>(work: (statements: Statements) => Promise<Result>): Promise<Result> {
    let hadDuplicate = false;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#attempt(work);
      } catch (error) {
        // A second run finds the rival's row, so that Better Auth can answer in its own words.
        const isFirstDuplicate: boolean = error instanceof NotUniqueError && !hadDuplicate;
        hadDuplicate ||= isFirstDuplicate;
        const mayPass = isFirstDuplicate || error instanceof TransactionConflictError;
        if (!mayPass || attempt === betterAuthLimits.transactionAttempts) throw error;
      }
    }
  }

  async #attempt<Result>(work: (statements: Statements) => Promise<Result>): Promise<Result> {
    const isCurrent = await this.#catchUp();
    let ended: { readonly result: Result } | undefined;
    await this.#host.access.write(actor, undefined, async (context) => {
      let statements: Statements = {
        read: async (read) => repeatable(context, ({ writer }) => atOnce(read(writer, isCurrent))),
        write: async (write) => repeatable(context, write),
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

function request(context: Context, run: (run: Run) => void): void {
  transactionOf(context).request((writer, newId) => {
    writer.atomically(() => run({ context, writer, newId }));
    return [];
  });
}

/** Better Auth acts on the first result before the commit, so the run that counts must have the same. */
function repeatable<Result>(context: Context, statement: (run: Run) => Result): Result {
  let first: { readonly result: Result } | undefined;
  request(context, (run) => {
    const result = statement(run);
    first ??= { result };
    if (!isDeepStrictEqual(result, first.result))
      throw new TransactionConflictError('another request has changed what Better Auth read: try again');
  });
  invariant(first !== undefined, 'a request runs at once');
  return structuredClone(first.result);
}
