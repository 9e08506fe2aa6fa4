/** Starts a subscription or a watched query: waits for its turn, and joins an open topic or opens a source. */

import { routerOf } from '../../access/audiences/router.ts';
import { Member } from '../../access/live/members.ts';
import type { Rights } from '../../access/rights.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Presence } from '../../replica/presence/presence.ts';
import { PrivateSource, Source } from '../../resolvers/streams.ts';
import { Prepared } from '../operation/request.ts';
import type { Result, SecretFinder } from '../operation/result.ts';
import { usedNamesOf } from '../operation/used-names.ts';
import { type Admissions, waitingBytesOf } from '../subscriptions/admissions.ts';
import { resumedToken, type SharingKeys, sharingKeys } from '../subscriptions/sharing-key.ts';
import { type Subscriber, Subscription } from '../subscriptions/subscription.ts';
import type { Reader, Subscriptions } from '../subscriptions/subscriptions.ts';
import { asksForExplain } from './explainer.ts';
import { EventExecutor, type EventServices } from './live-events.ts';
import type { PresenceOperations } from './presence-operations.ts';
import type { PresentRoles } from './present-roles.ts';
import type { Events, WatchedQueries } from './watched-queries.ts';

export interface StarterServices extends EventServices {
  readonly subscriptions: Subscriptions;
  readonly watched: WatchedQueries;
  readonly rooms: PresenceOperations;
  readonly presence: Presence;
  readonly definitions: Definitions;
  readonly roles: PresentRoles;
  readonly admissions?: Admissions | undefined;
  readonly warns: boolean;
  /** Resolves once the replica shows what the request's tokens show. */
  reach(prepared: Prepared): Promise<void> | undefined;
  /** L81. Undefined if no result of the operation may be compressed. */
  secretsFor(prepared: Prepared): SecretFinder | undefined;
}

/** One attempt to start, with the rights of its moment. */
interface Start {
  readonly prepared: Prepared;
  readonly reader: Reader;
  readonly rights: Rights;
  readonly keys: SharingKeys;
  /** Undefined if the subscription shares its topic only with equal rights. */
  readonly subscriber: Subscriber | undefined;
}

/** A reader waits so many turns for a topic that a colleague is opening. The colleague's client may be held back. */
const mostAwaitedTurns = 16;

export class SubscriptionStarter {
  readonly #services: StarterServices;
  /** The audiences for which a source is being opened. */
  readonly #opening = new Set<string>();
  #privateTopics = 0;

  constructor(services: StarterServices) {
    this.#services = services;
  }

  /** @returns an empty result if the reader has left meanwhile @throws {TidelineError} */
  async start(prepared: Prepared, reader: Reader): Promise<Result | Subscription> {
    const { operation, request } = prepared;
    const { replica, rightsOf, subscriptions, watched, admissions } = this.#services;
    const rights = rightsOf(request.principal);
    const keys = sharingKeys(operation, request, rights);
    subscriptions.check(keys.characters, reader.connection);
    const reached = this.#services.reach(prepared);
    if (reached !== undefined) await reached;
    const present = this.#withPresentRoles(prepared);
    if (present !== prepared) return await this.start(present, reader);
    if (request.extensions?.afterLive === true) await watched.caughtUp(reader);
    const bytes = waitingBytesOf(keys.characters + JSON.stringify(request.extensions ?? null).length);
    const admitted = admissions?.enter({ client: request.client, group: keys.execution ?? keys.topic, bytes });
    if (admitted !== undefined) {
      reader.queued?.(admitted);
      const { profile } = request;
      const queuedAt = profile?.elapsed() ?? 0;
      await admitted;
      if (profile) profile.queuedMilliseconds += profile.elapsed() - queuedAt;
      if (!reader.isWaiting()) return {};
      subscriptions.check(keys.characters, reader.connection);
    }
    const isJoinable = keys.isJoinable && !asksForExplain(request);
    const member = isJoinable ? new Member(routerOf(replica.watches), rights) : undefined;
    const subscriber = member && { key: keys.topic, principal: request.principal, member };
    const start = { prepared, reader, rights, keys, subscriber };
    let started: Result | Subscription | undefined;
    try {
      started = (await this.#join(start)) ?? (await this.#announced(start));
    } finally {
      if (!(started instanceof Subscription && started.subscriber)) member?.[Symbol.dispose]();
    }
    const isRefused = started !== undefined && !(started instanceof Subscription) && started.errors !== undefined;
    if (isRefused && (await this.#hadOtherRoles(start))) started = undefined;
    return started ?? (await this.start(prepared, reader));
  }

  #withPresentRoles(prepared: Prepared): Prepared {
    const { operation, request } = prepared;
    const principal = this.#services.roles.of(request.principal);
    return principal === request.principal ? prepared : new Prepared(operation, { ...request, principal });
  }

  /** A resolver may refuse a subscription before it has waited for the token from which that resumes. */
  async #hadOtherRoles({ prepared }: Start): Promise<boolean> {
    if (this.#services.definitions.roles === undefined) return false;
    const after = resumedToken(prepared.operation, prepared.request)?.after;
    if (after !== undefined) await this.#isReached(after, operationLimits.tokenWaitMilliseconds);
    return this.#withPresentRoles(prepared) !== prepared;
  }

  /** Call it in the turn that opens the subscription, which keeps the rights with which it began. */
  #whileRolesLast<Opened extends Subscription | undefined>({ prepared, reader }: Start, opened: Opened): Opened {
    if (opened === undefined || opened.isOver) return opened;
    opened.held = this.#services.roles.hold(prepared.request.principal, () => {
      opened.abandon();
      reader.restart();
    });
    return opened;
  }

  /** Joins another user's topic, without running a resolver. @returns undefined unless an open topic shows the same */
  async #join(start: Start): Promise<Subscription | undefined> {
    const { prepared, reader, keys, subscriber } = start;
    const { operation, request } = prepared;
    const { subscriptions, runner, turns, warns } = this.#services;
    const audience = keys.execution;
    // Warnings depend on all that a reader sees, and plugins may watch the resolver.
    if (!audience || !subscriber || warns || request.ofPlugins) return undefined;
    const isAwaited = () => this.#opening.has(audience) && !subscriptions.has(audience);
    for (let waited = 0; waited < mostAwaitedTurns && isAwaited(); waited += 1) await turns.later();
    const resumed = resumedToken(operation, request);
    if (resumed === undefined || !subscriptions.has(audience)) return undefined;
    const { after } = resumed;
    if (after !== undefined && !(await this.#isReached(after))) return undefined;
    if (!reader.isWaiting() || this.#hasOtherRights(start)) return undefined;
    subscriptions.check(keys.characters, reader.connection);
    const joined = runner.metered(request, () => subscriptions.join(audience, reader, subscriber, after));
    return this.#whileRolesLast(start, joined);
  }

  /** The resolver waits for any other token, or says what is wrong with it. */
  async #isReached(token: string, milliseconds = 0): Promise<boolean> {
    try {
      await this.#services.replica.waitFor(token, milliseconds);
      return true;
    } catch {
      return false;
    }
  }

  /** Whether a field was retired, or the user's roles changed, while the subscription waited. */
  #hasOtherRights({ prepared, rights }: Start): boolean {
    if (this.#withPresentRoles(prepared) !== prepared) return true;
    return this.#services.rightsOf(prepared.request.principal).key !== rights.key;
  }

  /** Like `#open`, but lets colleagues know. */
  async #announced(start: Start): Promise<Result | Subscription | undefined> {
    const audience = start.subscriber && start.keys.execution;
    if (audience === undefined || this.#opening.has(audience)) return await this.#open(start);
    this.#opening.add(audience);
    try {
      return await this.#open(start);
    } finally {
      this.#opening.delete(audience);
    }
  }

  /** @returns undefined if the subscription must start again */
  async #open(start: Start): Promise<Result | Subscription | undefined> {
    const { prepared, reader, keys, subscriber } = start;
    const { operation, request } = prepared;
    const { subscriptions, watched, runner } = this.#services;
    const events = await (operation.definition.operation === 'query'
      ? watched.open(prepared, this.#topicOf(start))
      : this.#eventsOf(start));
    if (!('source' in events)) return events;
    using _ = events.source;
    if (!reader.isWaiting()) return {};
    if (this.#hasOtherRights(start)) return undefined;
    // Others may have started while this result was read.
    subscriptions.check(keys.characters, reader.connection);
    const compressUnless = this.#services.secretsFor(prepared);
    const showsMerged = usedNamesOf(operation.document).fieldNames.has('merged');
    const asked = { operation, compressUnless, showsMerged, ...events };
    const opened = runner.metered(request, () => subscriptions.open(asked, reader, subscriber));
    return this.#whileRolesLast(start, opened);
  }

  async #eventsOf(start: Start): Promise<Events | Result> {
    const { prepared, keys, subscriber } = start;
    const { operation, request } = prepared;
    const { replica, runner, rooms, presence } = this.#services;
    using view = replica.read();
    const context = runner.contextOf(request, view);
    const root = rooms.has(operation) ? presence : undefined;
    const source = await runner.metered(request, () => runner.openSource(operation, request, context, root));
    if (!(source instanceof Source)) return runner.failed('errors' in source ? (source.errors ?? []) : []);
    const key = this.#topicOf(start, source instanceof PrivateSource);
    if (root !== undefined && !operation.runsCustomResolvers)
      return { key, source, executor: { execute: rooms.eventExecutor(prepared) } };
    const warnings = context.warnings?.messages ?? [];
    const asked = asksForExplain(request) ? undefined : keys.execution && keys.execution + warnings.join();
    const executor = EventExecutor.of(this.#services, prepared, warnings, asked);
    return { key, source, executor, audience: subscriber && asked };
  }

  /** An explained first event is for no other reader. */
  #topicOf({ prepared, keys }: Start, isPrivate = false): string {
    return isPrivate || asksForExplain(prepared.request) ? `${keys.topic} ${this.#privateTopics++}` : keys.topic;
  }
}
