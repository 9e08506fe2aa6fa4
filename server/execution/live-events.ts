/** Executes the events of a subscription, once for all of its readers, and for others who see the same. */

import type { Principal } from '../../access/principal.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { chained, type MaybePromise } from '../../replica/environment/turns.ts';
import { withoutTag } from '../../replica/names/causality-token.ts';
import type { Context } from '../../resolvers/context.ts';
import { isWatched, type RecordedEvent } from '../../resolvers/live-selection.ts';
import { admissionOf } from '../../resolvers/operation-turns.ts';
import { PersonalUse } from '../../resolvers/personal-use.ts';
import type { Profile } from '../../resolvers/profile.ts';
import type { LiveResult } from '../../resolvers/streams.ts';
import type { SyncEvent } from '../../resolvers/sync/sync-source.ts';
import type { Warnings } from '../../resolvers/warnings.ts';
import { isTokenAsked } from '../operation/causality.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest, Prepared } from '../operation/request.ts';
import { type Result, shows } from '../operation/result.ts';
import { Payload, TokenPayload } from '../subscriptions/payload.ts';
import type { TopicExecutor } from '../subscriptions/topic.ts';
import { jsonText } from '../traffic/json-pieces.ts';
import { asksForExplain, type Explainer } from './explainer.ts';
import type { Runner, RunnerOptions } from './runner.ts';
import { findExecution, offer, type SharedExecution, tokenGap, withTokenGaps } from './shared-executions.ts';
import { PartedEvent, PartedPayload } from './shared-parts.ts';
import {
  type Frame,
  filled,
  frameNameOf,
  frameOf,
  framesOf,
  isSyncEvent,
  withEmptyLists,
  withGaps,
} from './sync-frames.ts';

export interface EventServices extends Pick<RunnerOptions, 'replica' | 'rightsOf' | 'turns'> {
  readonly runner: Runner;
  readonly explainer: Explainer;
}

/** A reader waits for so many executions of others, none of which may fit. */
const mostAwaited = 3;

/** What the events of a subscription need of its request. It lives as long as the subscription, so it keeps little. */
interface Executed {
  readonly operation: Operation;
  readonly request: Pick<OperationRequest, 'operationName' | 'principal' | 'variables' | 'client' | 'ofPlugins'>;
  /** Of the subscription, which each event repeats. */
  readonly warnings: Pick<Warnings, 'messages'> | undefined;
  readonly hasToken: boolean;
  /** Equal for subscriptions that may share executions. @see SharingKeys.execution */
  readonly asked: string | undefined;
}

export class EventExecutor implements TopicExecutor {
  readonly #services: EventServices;
  #executed: Executed;
  #syncFrame: Frame | undefined;
  #firstProfile: Profile | undefined;
  /** Stays until the next event, so that colleagues who open the same can find it. */
  first: SharedExecution | undefined;

  private constructor(services: EventServices, executed: Executed, firstProfile?: Profile) {
    this.#services = services;
    this.#executed = executed;
    this.#firstProfile = firstProfile;
  }

  static of(services: EventServices, prepared: Prepared, warnings: readonly string[], asked?: string): EventExecutor {
    const { operation, request } = prepared;
    const { operationName, principal, variables, ofPlugins, profile } = request;
    const executed: Executed = {
      operation,
      // No client pays for events, as several may share them.
      request: { operationName, principal, variables, client: undefined, ofPlugins },
      warnings: warnings.length === 0 ? undefined : { messages: warnings },
      hasToken: isTokenAsked(request),
      asked,
    };
    return new EventExecutor(services, executed, asksForExplain(request) ? profile : undefined);
  }

  as(principal: Principal): EventExecutor {
    const request = { ...this.#executed.request, principal };
    return new EventExecutor(this.#services, { ...this.#executed, request });
  }

  /** Never fails. */
  execute(event: unknown): MaybePromise<Result | Payload> {
    if (isSyncEvent(event) && !this.#executed.operation.runsCustomResolvers) return this.#ofSync(event);
    if (!isLiveResult(event)) return this.#alone(event);
    if (event.loading !== undefined) {
      return event.loading.then(
        (change) => this.execute({ ...event, change, loading: undefined }),
        (error: unknown) => this.#services.runner.failed([error]),
      );
    }
    this.first = undefined;
    const { asked } = this.#executed;
    return asked === undefined ? this.#alone(event) : this.#shared(asked, event, 0);
  }

  #ofSync(event: SyncEvent): MaybePromise<Result | Payload> {
    if (event.opening !== undefined) this.#forgetScopes();
    // An explanation belongs to the first event alone, so it must not become part of a frame.
    if (!event.isSmall || this.#firstProfile !== undefined) return this.#parted(event);
    this.#syncFrame ??= this.#frames?.get(this.#frameName);
    if (this.#syncFrame !== undefined) return this.#filled(this.#syncFrame, event);
    return chained(this.#showInTurn(withGaps(event)), (result) => {
      if (result.errors !== undefined) return this.#alone(event);
      this.#syncFrame = frameOf(result);
      this.#frames?.set(this.#frameName, this.#syncFrame);
      return this.#filled(this.#syncFrame, event);
    });
  }

  #forgetScopes(): void {
    const { request } = this.#executed;
    this.#executed = { ...this.#executed, request: { ...request, variables: withEmptyLists(request.variables) } };
  }

  /** Undefined if the frame is this subscription's own: it has its warnings, and plugins may change it. */
  get #frames(): ReturnType<typeof framesOf> | undefined {
    const { operation, request, warnings } = this.#executed;
    return warnings || request.ofPlugins ? undefined : framesOf(operation);
  }

  get #frameName(): string {
    const { operation, request, hasToken } = this.#executed;
    return frameNameOf(operation, request.variables, hasToken);
  }

  #filled(frame: Frame, event: SyncEvent): Payload {
    event.source.taken(event);
    return new Payload({}, filled(frame, event));
  }

  #parted(event: SyncEvent): MaybePromise<Result | Payload> {
    const parted = new PartedEvent(event);
    if (parted.parts.length === 0) return this.#alone(event);
    return chained(this.#showInTurn(parted.withGaps), (result) => {
      if (result.errors !== undefined) return this.#alone(event);
      event.source.taken(event);
      return new PartedPayload(result, parted);
    });
  }

  #alone(event: unknown): MaybePromise<Result | Payload> {
    const shown = this.#showInTurn(event);
    if (!(shown instanceof Promise)) return shown;
    return shown.then(async (result) => new Payload(result, await this.#inSteps(result)));
  }

  #shared(asked: string, event: LiveResult, awaited: number): MaybePromise<Result | Payload> {
    const found = findExecution(asked, event, (one) =>
      one.running ? awaited < mostAwaited : this.#adopts(one, event),
    );
    if (found?.running) return found.running.then(() => this.#shared(asked, event, awaited + 1));
    if (found?.pieces) return this.#payloadOf(found, found.pieces, event);

    const execution: SharedExecution = { asked, event, running: undefined, pieces: undefined, recorded: undefined };
    const use = new PersonalUse();
    const shown = this.#showInTurn(event, use, (recorded) => {
      execution.recorded = recorded;
    });
    const payload = chained(shown, (result) => {
      const isPersonal = use.isNoted || result.errors !== undefined;
      const sent = isPersonal ? result : withTokenGaps(result, event.token);
      return chained(shown instanceof Promise ? this.#inSteps(sent) : JSON.stringify(sent), (json) => {
        execution.running = undefined;
        if (isPersonal) return new Payload(result, json);
        execution.pieces = json.split(tokenGap);
        return this.#payloadOf(execution, execution.pieces, event);
      });
    });
    if (payload instanceof Promise) execution.running = payload;
    if (execution.running || execution.pieces) offer(execution);
    return payload;
  }

  #adopts({ event: theirs, pieces, recorded }: SharedExecution, event: LiveResult): boolean {
    const isSameVersion = () => withoutTag(theirs.token) === withoutTag(event.token);
    // A custom resolver may read the clock, or another service.
    if (pieces === undefined || (this.#executed.operation.runsCustomResolvers && !isSameVersion())) return false;
    return !isWatched(event) || (recorded !== undefined && event.selection.adopt(event, recorded, isSameVersion));
  }

  #payloadOf(execution: SharedExecution, pieces: readonly string[], { token, initial }: LiveResult): Payload {
    const payload = new TokenPayload(pieces, token);
    if (initial && execution.recorded && payload.bytes <= liveLimits.keptFirstCharacters) this.first = execution;
    return payload;
  }

  /** Events that take several turns, as there are many or large ones, get their JSON in steps, too. */
  #inSteps(result: Result): MaybePromise<string> {
    return this.#services.turns.run(jsonText(result, httpLimits.answerPieceCharacters));
  }

  #showInTurn(event: unknown, use?: PersonalUse, recorded?: (event: RecordedEvent) => void): MaybePromise<Result> {
    const { turns } = this.#services;
    // Large first events wait for their turn, so that each one's heap check sees the memory that the earlier ones took.
    const admitted = () => (isWatched(event) && event.initial ? admissionOf(event.change.inserted, turns) : undefined);
    // A first event waits among the requests, so that a new subscription does not wait behind all pending events.
    const line = isLiveResult(event) && event.initial ? 'requests' : 'events';
    return chained(chained(turns.pause(line), admitted), () => this.#show(event, use, recorded));
  }

  /** The result shows at least the event's version, and has the event's own token if there is one. */
  #show(event: unknown, use?: PersonalUse, recorded?: (event: RecordedEvent) => void): MaybePromise<Result> {
    const { replica, rightsOf, runner, explainer } = this.#services;
    const { operation, request, hasToken, warnings } = this.#executed;
    const profile = this.#firstProfile;
    this.#firstProfile = undefined;
    try {
      const view = replica.read();
      const context = runner.contextOf(profile ? { ...request, profile } : request, view);
      const token = hasToken ? (tokenOf(event) ?? context.replica.tokenFor(view.token)) : undefined;
      const complete = (result: Result): Result => {
        const extended = shows(token, result, warnings);
        return profile ? explainer.shown(extended, profile, true) : extended;
      };
      const run = (within: Context, root: unknown) => runner.executeEvent(operation, request, within, root);
      const shown = isWatched(event)
        ? event.selection.execute(event, { view, context, rightsOf, run, use }, recorded)
        : run(use?.of(context) ?? context, event);
      if (shown instanceof Promise) {
        return shown
          .then(complete)
          .catch((error: unknown) => runner.failed([error]))
          .finally(() => view.close());
      }
      view.close();
      return complete(shown);
    } catch (error) {
      return runner.failed([error]);
    }
  }
}

/** True for the events of live aggregates, too. */
const isLiveResult = (event: unknown): event is LiveResult =>
  typeof event === 'object' && event !== null && 'change' in event && 'token' in event;

/** Events of live queries and of the log carry the token of the version that they show. */
function tokenOf(event: unknown): string | undefined {
  return typeof event === 'object' && event !== null && 'token' in event && typeof event.token === 'string'
    ? event.token
    : undefined;
}
