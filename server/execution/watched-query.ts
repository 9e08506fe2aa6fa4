/**
 * One watched query, for all who watch the same.
 * It is executed again, at one version, when one of its reads is outdated. Only a different result is an event.
 * It has one execution at a time and rests after each, so the changes of a burst become one event.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { shortHash } from '../../access/text.ts';
import { asError } from '../../common/as-error.ts';
import { PayloadTooLargeError, ServerBusyError } from '../../common/errors.ts';
import { type Patch, patchBetween, patched } from '../../common/json-patch.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { watchedQueryLimits } from '../../common/limits/live-queries.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { Backoff } from '../../replica/environment/timers.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../../resolvers/context.ts';
import { QueryReads } from '../../resolvers/query-reads.ts';
import type { SourceListener } from '../../resolvers/streams.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest, Prepared } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import { jsonPieces } from '../traffic/json-pieces.ts';
import { IndexPatience } from './index-patience.ts';
import type { Runner, RunnerOptions } from './runner.ts';

export interface WatchServices extends Pick<RunnerOptions, 'replica' | 'rightsOf' | 'turns' | 'spending'> {
  readonly runner: Runner;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/** What one execution has found. */
export interface Shown {
  /** `data` and `errors`, as plain JSON. It shares what has not changed with the result before. */
  readonly result: Result;
  /** As the execution has made them. @see Payload.errors */
  readonly errors?: Result['errors'];
  readonly hash: string;
  readonly characters: number;
  readonly token: string;
  readonly warnings: readonly string[];
}

export interface WatchEvent {
  /** Undefined in a reader's first event. */
  readonly change?: Readonly<{ before: Result; patch: Patch }>;
  readonly after: Shown;
}

type Request = Pick<OperationRequest, 'operationName' | 'principal' | 'variables' | 'client' | 'profile' | 'ofPlugins'>;

/** No write need follow when the cause of such an error goes away. */
const passingCodes: ReadonlySet<unknown> = new Set([
  'INTERNAL_SERVER_ERROR',
  'HISTORY_UNAVAILABLE',
  'STORE_UNAVAILABLE',
  'SERVER_BUSY',
]);

export class WatchedQuery {
  listener: SourceListener<WatchEvent> | undefined;
  shown: Shown = { result: {}, hash: '', characters: 0, token: '', warnings: [] };
  /** Why it has ended, if not for lack of readers. */
  error: Error | undefined;
  readonly #services: WatchServices;
  readonly #operation: Operation;
  readonly #reads: QueryReads;
  readonly #closed: () => void;
  readonly #backoff = new Backoff(watchedQueryLimits.retryMilliseconds);
  /** Those who wait for the next execution. */
  readonly #waiting: (() => void)[] = [];
  /** Those who wait for the present execution; undefined if there is none. */
  #served: (() => void)[] | undefined;
  #request: Request;
  /** For the deadline of an execution, or for the retry after it. */
  #timer: NodeJS.Timeout | undefined;
  #holders = 0;
  #isOutdated = false;
  #isRunning = false;
  #isClosed = false;

  constructor(services: WatchServices, { operation, request }: Prepared, closed: () => void) {
    const { operationName, principal, variables, client, ofPlugins } = request;
    this.#services = services;
    this.#operation = operation;
    this.#closed = closed;
    this.#request = { operationName, principal, variables, client: accountOf(client), ofPlugins };
    this.#reads = new QueryReads(new GuardedReplica(services.replica, services.rightsOf(principal)), {
      outdated: () => this.#outdate(),
      ended: (error) => this.#close(error),
    });
  }

  /** The query is watched until all its holds are disposed of. */
  hold(): Disposable {
    this.#holders += 1;
    return { [Symbol.dispose]: () => --this.#holders === 0 && this.#close() };
  }

  /** Resolves after an execution that has not begun yet, or once the query has ended. */
  refresh(request: Request): Promise<void> {
    // A client without time left must not delay the events of another.
    if (accountOf(request.client) !== this.#request.client) this.#request = { ...this.#request, client: undefined };
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#outdate(this.shown.hash === '' ? request : undefined);
    });
  }

  /** Resolves once all changes up to now have had their event. */
  caughtUp(): Promise<void> | undefined {
    const line = this.#isOutdated ? this.#waiting : this.#served;
    return line && new Promise((resolve) => line.push(resolve));
  }

  /** @param first the request that pays for the first execution */
  #outdate(first?: Request): void {
    this.#isOutdated = true;
    if (!this.#isRunning) this.#run(first).catch((error: unknown) => this.#close(asError(error)));
  }

  async #run(first: Request | undefined): Promise<void> {
    this.#isRunning = true;
    if (first && this.#services.replica.isWhole) await this.#execute(first);
    while (this.#isOutdated && !this.#isClosed) await this.#executeInTurn();
    this.#isRunning = false;
  }

  async #executeInTurn(): Promise<void> {
    const { replica, turns, spending, elapsed } = this.#services;
    const meter = spending?.meter(this.#request);
    await turns.later();
    for (let paused = meter?.pause?.(); paused; paused = meter?.pause?.()) await paused.then(() => turns.later());
    // Charges the budget even for no work, because only a charge resumes the client's next waiting work.
    meter?.took(meter.begin());
    if (this.#isClosed) return;
    // Halfway through a large refresh, a spoke has parts of transactions.
    if (!replica.isWhole)
      return replica.waitFor(replica.token, operationLimits.tokenWaitMilliseconds).catch(() => undefined);
    const begun = elapsed();
    await this.#execute(this.#request);
    const rest = Math.min((elapsed() - begun) * watchedQueryLimits.restFactor, watchedQueryLimits.restMilliseconds);
    await sleep(Math.ceil(rest), undefined, { ref: false });
  }

  async #execute(request: Request, patience = new IndexPatience(this.#services)): Promise<void> {
    const { replica, rightsOf, runner } = this.#services;
    this.#served = [...(this.#served ?? []), ...this.#waiting.splice(0)];
    this.#isOutdated = false;
    // A custom resolver that never returns would keep all later readers waiting, too.
    this.#after(operationLimits.viewMilliseconds, () =>
      this.#close(new ServerBusyError('a watched query took too long')),
    );
    using view = replica.read();
    const context = runner.contextOf(request, view);
    const run = (recorded: Context) => runner.execute(this.#operation, request, recorded);
    patience.begin(view);
    const result = await runner.metered(request, () => this.#reads.execute({ view, context, rightsOf, run }));
    const indexed = patience.end();
    if (indexed !== undefined) return this.#executeAfter(indexed, request, patience);
    const about = {
      errors: result.errors,
      token: context.replica.tokenFor(view.token),
      warnings: context.warnings?.messages ?? [],
    };
    const event = await runner.metered(request, () => context.turns.run(compared(this.shown, result, about)));
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    const mayPass = result.errors?.some(({ extensions }) => passingCodes.has(extensions.code));
    if (mayPass) this.#after(this.#backoff.next(), () => this.#outdate());
    else this.#backoff.reset();
    this.shown = event.after;
    if (event.change?.patch.length) this.listener?.next(event);
    for (const resolve of this.#served) resolve();
    this.#served = undefined;
  }

  async #executeAfter(indexed: Promise<void>, request: Request, patience: IndexPatience): Promise<void> {
    try {
      await indexed;
    } catch {
      // The replica cannot serve yet, and the next execution waits until it can.
      return this.#outdate();
    }
    if (!this.#isClosed) await this.#execute(request, patience);
  }

  #after(milliseconds: number, call: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(call, milliseconds).unref();
  }

  #close(error?: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.error = error;
    clearTimeout(this.#timer);
    this.#reads[Symbol.dispose]();
    this.#closed();
    this.listener?.ended(error);
    for (const resolve of this.#waiting.concat(this.#served ?? [])) resolve();
  }
}

/** Watches have an account of their own, so that the writes of others cannot get a client's requests refused. */
const accountOf = (client: string | undefined): string | undefined => client && `watches of ${client}`;

/** @throws {PayloadTooLargeError} */
function* compared(
  former: Shown,
  result: Result,
  about: Pick<Shown, 'errors' | 'token' | 'warnings'>,
): Steps<WatchEvent> {
  let json = '';
  for (const piece of jsonPieces(result, httpLimits.answerPieceCharacters)) {
    json += piece;
    if (json.length > watchedQueryLimits.characters) {
      const remedy = 'ask for shorter pages, or subscribe to the list';
      throw new PayloadTooLargeError('the result of a watched query', undefined, watchedQueryLimits.characters, remedy);
    }
    yield;
  }
  const hash = shortHash(json);
  if (hash === former.hash) return { after: { ...former, ...about } };
  const [before, plain] = [former.result, JSON.parse(json)];
  yield;
  const patch = patchBetween(before, plain);
  return {
    change: { before, patch },
    after: { result: patched(before, patch), hash, characters: json.length, ...about },
  };
}
