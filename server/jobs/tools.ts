/** How jobs read and write, and the tools that their own code gets. */
import { createHash } from 'node:crypto';
import { authorOfJob } from '../../access/author.ts';
import { anonymous, type Principal } from '../../access/principal.ts';
import { OutcomeUnknownError, StoreUnavailableError, TransactionConflictError } from '../../common/errors.ts';
import { handled } from '../../common/handled.ts';
import { invariant } from '../../common/invariant.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { IdempotencyKey } from '../../replica/replica.ts';
import type { Transaction } from '../../replica/transaction.ts';
import type { Context } from '../../resolvers/context.ts';
import type { EraseOptions } from '../../resolvers/erasure.ts';
import { commitCheck } from '../../resolvers/typed/commit-check.ts';
import { extensionTools } from '../../resolvers/typed/extension-tools.ts';
import { type MutationTools, toolsOf } from '../../resolvers/typed/resolver-transaction.ts';
import { Runner, type RunnerOptions } from '../execution/runner.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import { TouchedDocuments } from '../operation/touched-documents.ts';

/** In whose name a job reads and writes. */
export interface Actor {
  /** The job's, such as `sink:mail`. */
  readonly name: string;
  readonly principal: Principal;
  /** What the log names as the author of its writes. */
  readonly author: string;
}

const admin: Principal = { ...anonymous, isAdmin: true };

const hashOf = (parts: readonly unknown[], digits: number): string =>
  createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, digits);

/**
 * @param name such as `sink:mail`; no principal has the author that is made of it
 * @param role undefined for the rights of the admin
 */
export const actorOf = (name: string, role?: string): Actor => ({
  name,
  principal: role === undefined ? admin : { ...anonymous, subject: name, roles: [role], claims: { sub: name } },
  author: authorOfJob(name),
});

export const erasureActor = actorOf('erasure');

/** Whether a job's write may count if it is tried again. */
export const isPassing = (error: unknown): boolean =>
  [StoreUnavailableError, OutcomeUnknownError, TransactionConflictError].some((kind) => error instanceof kind);

/** No client's key has this form (server/operation/idempotency.ts). */
const keyOf = (parts: readonly unknown[]): IdempotencyKey => ({
  key: hashOf([{ job: parts }], 32),
  fingerprint: '00000000',
});

/** definitions/job-tools.ts has their types for own code. */
export interface Tools extends ReturnType<typeof extensionTools.reader> {
  readonly signal: AbortSignal;
  transaction(run: (tools: MutationTools) => unknown, name?: string): Promise<unknown>;
  erase(collection: string, id: string, options?: EraseOptions): Promise<unknown>;
  endSessions(subject: string): Promise<unknown>;
}

export class JobAccess {
  readonly #options: RunnerOptions;
  readonly #runner: Runner;
  readonly #audit: AuditLog | undefined;

  constructor(options: RunnerOptions, audit: AuditLog | undefined) {
    this.#audit = audit;
    this.#options = options;
    this.#runner = new Runner(options);
  }

  /** Reads one version. */
  async read<Value>({ principal }: Actor, use: (context: Context) => MaybePromise<Value>): Promise<Value> {
    using view = this.#options.replica.read();
    return await use(this.#runner.contextOf(requestOf(principal), view));
  }

  /**
   * Makes one transaction, which the definitions judge like a mutation.
   * @param key of all transactions with equal keys only the first counts, while keys last; undefined for no key
   * @param request makes the requests: through the context by the rules, or through the transaction without them
   * @returns false if another transaction with the key counts instead
   */
  async write(
    actor: Actor,
    key: readonly unknown[] | undefined,
    request: (context: Context, transaction: Transaction) => unknown,
  ): Promise<boolean> {
    const { replica } = this.#options;
    const { principal, author } = actor;
    // A key includes the spoke's name. Each site that runs a job has its own work, and the hub would commit only the
    // first with a key.
    const spoke = replica.hub.status?.name;
    const begun =
      key === undefined ? replica.begin() : await replica.beginOnce(keyOf(spoke ? [{ spoke }, ...key] : key));
    if ('token' in begun) {
      begun.replay?.view.close();
      return false;
    }
    const touched = new TouchedDocuments();
    try {
      const context = this.#runner.contextOf({ touched, ...requestOf(principal) }, begun.reader, begun);
      const requested = request(context, begun);
      if (requested instanceof Promise) await requested;
      const check = commitCheck(context, principal);
      const { token, again, replay } = await replica.commit(begun, author, check, principal.subject);
      again?.close();
      replay?.view.close();
      if (replay === undefined) this.#audit?.job(actor, touched, { token });
      return replay === undefined;
    } catch (error) {
      this.#audit?.job(actor, touched, { error });
      throw error;
    } finally {
      begun.close();
    }
  }

  /**
   * Makes one attempt at a piece of the app's code. It ends once the code has, and the transactions that it has not
   * awaited.
   *
   * The idempotency key of a transaction is made of the work's key, and of the transaction's name or else its number in
   * the attempt. So a later attempt repeats no transaction of an earlier one.
   * @param key the same for each attempt at the work, at any replica
   * @throws what the code throws, or a transaction that it has not awaited
   */
  async attempt(actor: Actor, key: readonly unknown[], signal: AbortSignal, work: (tools: Tools) => unknown) {
    const forgotten = new Set<Promise<unknown>>();
    let unnamed = 0;
    const once = (name: readonly string[], request: (context: Context) => unknown) => {
      signal.throwIfAborted();
      const outcome = this.write(actor, [...key, name], request);
      forgotten.add(watched(outcome, () => forgotten.delete(outcome)));
      return outcome;
    };
    await work({
      signal,
      erase: (collection, id, options) =>
        once(['erase', collection, id], (context) => extensionTools.erase(context, collection, id, options)),
      endSessions: (subject) =>
        once(['endSessions', subject], (context) => extensionTools.endSessions(context, subject)),
      get: (collection, id) => {
        using view = this.#options.replica.read();
        return extensionTools.reader(this.#runner.contextOf(requestOf(actor.principal), view)).get(collection, id);
      },
      find: (collection, query) =>
        handled(this.read(actor, (context) => extensionTools.reader(context).find(collection, query))),
      count: (collection, query) =>
        handled(this.read(actor, (context) => extensionTools.reader(context).count(collection, query))),
      aggregate: (collection, options) =>
        handled(this.read(actor, (context) => extensionTools.reader(context).aggregate(collection, options))),
      transaction: (run, name) => {
        signal.throwIfAborted();
        if (name !== undefined && typeof name !== 'string') throw new Error("a transaction's name must be a string");
        const outcome = this.#transaction(actor, [...key, name ?? unnamed++], run);
        forgotten.add(watched(outcome, () => forgotten.delete(outcome)));
        return outcome;
      },
    });
    for (const outcome of forgotten) await outcome;
  }

  async #transaction(actor: Actor, key: readonly unknown[], run: (tools: MutationTools) => unknown): Promise<unknown> {
    let result: unknown;
    const hasCounted = await this.write(actor, key, (context) => {
      invariant(context.transaction !== undefined, 'the context of a transaction has it');
      context.transaction.request((writer, newId) => {
        result = run(toolsOf(context, writer, newId, false));
        if (!(result instanceof Promise)) return [];
        result.catch(() => undefined);
        throw new Error('the function of a transaction must not be async: await what it needs before');
      });
    });
    return hasCounted ? result : undefined;
  }
}

/** Notes whether own code uses a promise. A refusal that it forgets must neither be lost nor end the process. */
function watched(promise: Promise<unknown>, used: () => void): Promise<unknown> {
  // `await`, `then`, `catch` and `Promise.all` all read this property.
  return Object.defineProperty(handled(promise), 'constructor', {
    get() {
      used();
      return Promise;
    },
  });
}

const requestOf = (principal: Principal) => ({
  principal,
  operationName: undefined,
  variables: undefined,
  client: undefined,
});
