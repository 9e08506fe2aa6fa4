/**
 * Runs a resolver that only the server has once for each request of a mutation: it may have charged a card. Only the
 * functions that it passes to `transaction` run again. If the commit gives other results, the operation is executed
 * once more for its response, and the resolver's first value stands in for a second call.
 */
import { ResultNotKeptError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { Checks } from '../../replica/checks.ts';
import { done, type Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../context.ts';
import { RequestMemory } from '../request-memory.ts';
import type { SharedContext } from '../shared-context.ts';
import { checking } from './checking-reader.ts';
import { footprintOf } from './footprint.ts';
import { changedMeanwhile, HeldResult } from './held-result.ts';

export interface CallOptions {
  /** True also within a namespace of mutations. The reads of another field are checks only after it has written. */
  readonly isMutation: boolean;
  /** @see GraphQLFieldExtensions.merges */
  readonly merges: boolean;
}

/** The calls of one operation that have to be kept, by their place in the response. */
export type ResolverCalls = Map<string, ResolverCall>;

export interface CallingContext extends Context, Pick<SharedContext, 'guardOf'> {
  /** Set in a mutation with resolvers that only the server has. All executions of its request share them. */
  readonly resolverCalls?: ResolverCalls | undefined;
  /** Set for each of those resolvers. */
  readonly resolverCall?: ResolverCall | undefined;
}

type Read<Result> = (context: SharedContext) => Steps<Result>;

export class ResolverCall {
  readonly merges: boolean;
  /** Whether the resolver is a mutation, or has written. */
  isKept: boolean;
  #state: { readonly kind: 'running' } | { readonly kind: 'ended'; value: unknown } = { kind: 'running' };
  #hasUsedTools = false;
  readonly #held: HeldResult[] = [];
  /** In the order of the tools' calls: what takes their place in the execution after the commit. */
  readonly #repeats: ((context: Context) => void)[] = [];

  constructor({ isMutation, merges }: CallOptions) {
    this.isKept = isMutation;
    this.merges = merges;
  }

  get isRunning(): boolean {
    return this.#state.kind === 'running';
  }

  end(value: unknown): void {
    this.#state = { kind: 'ended', value };
    for (const held of this.#held) held.release();
  }

  /** @param context has the results of the committed run @returns the resolver's value, with these results */
  valueIn(context: Context): unknown {
    invariant(this.#state.kind === 'ended', 'a mutation commits only after all its resolvers have ended');
    for (const repeat of this.#repeats) repeat(context);
    return this.#state.value;
  }

  /** A read by `reader()`. Each later run repeats it, and refuses the mutation if it finds something else. */
  *read<Result>(context: Context, read: Read<Result>): Steps<Result> {
    const { transaction, definitions } = context;
    if (!transaction || !this.isKept || this.merges) return yield* read(context);
    if (!this.#hasUsedTools) transaction.refresh();
    this.#hasUsedTools = true;
    let held: HeldResult | undefined;
    let latest: unknown;
    const { checks } = transaction;
    transaction.verify(function* (writer) {
      if (held === undefined) return;
      const tools = checking(() => writer.checks, transaction.grant, definitions);
      latest = yield* read({ ...context, ...tools, memory: new RequestMemory() });
      const difference = held.differenceFrom(latest, tools.onFieldRead, false);
      if (difference) throw changedMeanwhile('reader()', difference, 'read inside transaction()');
    });
    if (checks === undefined) return yield* read(context);
    const tools = checking(() => checks, transaction.grant, definitions, footprintOf(context));
    const result = yield* read({ ...context, ...tools });
    latest = result;
    const kept = this.#hold(result, tools.onFieldRead);
    held = kept;
    this.#repeats.push(() => kept.renew(latest));
    return result;
  }

  /** @param request makes the requests of `transaction`, and calls `run` in each run of them */
  transaction<Tools>(
    context: Context,
    run: (tools: Tools) => unknown,
    request: (context: Context, run: (tools: Tools) => unknown) => unknown,
  ): unknown {
    const { transaction, definitions } = context;
    invariant(transaction !== undefined, 'a mutation has a transaction');
    const observerOf = (checks: () => Checks) =>
      this.merges ? undefined : checking(checks, transaction.grant, definitions).onFieldRead;
    let latest: unknown;
    this.#beforeWrite(context);
    const value = request(context, (tools) => {
      latest = run(tools);
      return latest;
    });
    const { checks } = transaction;
    transaction.verify((writer) => {
      const observer = observerOf(() => writer.checks);
      const difference = held.differenceFrom(latest, observer, this.#hasReturned(value));
      if (difference) throw changedMeanwhile('the result of transaction()', difference, returnItself);
      return done(undefined);
    });
    const held = this.#hold(value, checks && observerOf(() => checks));
    this.#repeatAs(context, (again) => this.#renew(held, request(again, run)));
    return value;
  }

  /** A tool that writes, and whose result is the same in each run. */
  write<Result>(context: Context, write: (context: Context) => Result): Result {
    this.#beforeWrite(context);
    const result = write(context);
    this.#repeatAs(context, write);
    return result;
  }

  #beforeWrite({ transaction }: Context): void {
    transaction?.refresh();
    this.isKept = true;
    this.#hasUsedTools = true;
  }

  #repeatAs({ principal }: Context, repeat: (context: Context) => unknown): void {
    this.#repeats.push((again) => repeat(principal.isAdmin ? again.asAdmin() : again));
  }

  #hold(value: unknown, onFieldRead: SharedContext['onFieldRead']): HeldResult {
    const held = new HeldResult(value, onFieldRead);
    this.#held.push(held);
    return held;
  }

  #hasReturned(value: unknown): boolean {
    return this.#state.kind === 'ended' && Object.is(this.#state.value, value);
  }

  /** @throws {ResultNotKeptError} the same request has counted at another replica, with a result of another shape */
  #renew(held: HeldResult, committed: unknown): void {
    if (this.#hasReturned(held.value)) this.#state = { kind: 'ended', value: committed };
    else if (!held.renew(committed)) throw new ResultNotKeptError();
  }
}

const returnItself =
  'return that result or its documents as they are, and compute everything else inside transaction()';
