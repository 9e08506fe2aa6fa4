/** One sink at this replica: what it shows, how it stands, and the commands of operators. */
import { GuardedReader } from '../../access/guarded-reader.ts';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { isGranted } from '../../access/rule-list.ts';
import { BadUserInputError, StoreUnavailableError } from '../../common/errors.ts';
import { sinkLimits } from '../../common/limits/sinks.ts';
import { testedInParents } from '../../definitions/rule-reach.ts';
import type { SinkDefinition } from '../../definitions/sinks.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { SinkEvent, SinkSelection, SinkStatus } from '../../replica/events.ts';
import { Courier, type CourierOptions, type DeliveryCounters } from './courier.ts';
import { actorOfSink, type Cause } from './handler.ts';
import { ParentWrites } from './parent-writes.ts';
import type { Receiver } from './receiver.ts';
import { SinkRecords } from './records.ts';
import { type ShownEvent, type Sight, shownEvent } from './shown-events.ts';

export interface SinkOptions extends Pick<CourierOptions, 'replica' | 'definitions' | 'timers' | 'random' | 'logger'> {
  readonly rightsOf: (principal: Principal) => Rights;
  readonly causes: ReadonlyMap<string | undefined, Cause>;
}

export class Sink {
  readonly definition: SinkDefinition;
  readonly records: SinkRecords;
  readonly #options: SinkOptions;
  readonly #principal: Principal;
  readonly #parents: ParentWrites;
  readonly #counters: DeliveryCounters = { delivered: 0, failures: 0, missed: 0 };
  #couriers = 0;

  constructor(definition: SinkDefinition, options: SinkOptions) {
    this.definition = definition;
    this.records = new SinkRecords(options.replica, definition.name);
    this.#options = options;
    this.#principal = actorOfSink(definition).principal;
    const { name, collections, role, read } = definition;
    const tested = testedInParents(
      collections.flatMap((collection) => options.definitions.get(collection) ?? []),
      (grantee) =>
        read !== undefined || (role !== undefined && isGranted(grantee, { isSignedIn: true, roles: [role] })),
    );
    this.#parents = new ParentWrites(options.replica, name, tested);
  }

  get selection(): SinkSelection {
    const { name, collections, before, role, read, keptMilliseconds, keptBytes, target } = this.definition;
    // A sink under access rules stores each document from before the change too, as the rules judge both.
    const isJudged = role !== undefined || read !== undefined;
    return {
      name,
      collections: [...new Set([...collections, ...this.#parents.collections])],
      before: before || isJudged,
      isPulled: target === undefined,
      keptMilliseconds,
      keptBytes,
    };
  }

  /** By this process. */
  get delivered(): number {
    return this.#counters.delivered;
  }

  /** @throws {StoreUnavailableError} */
  get stored(): SinkStatus {
    const status = this.#options.replica.events.status(this.definition.name);
    if (status === undefined) throw new StoreUnavailableError('the site has not registered this sink yet');
    return status;
  }

  /**
   * One for each event, before the sink's filter.
   * @param ofReader the rights of a user who pulls the events. They are filtered then, as the user lacks some values
   */
  *show(events: readonly SinkEvent[], ofReader?: Rights): Steps<readonly ShownEvent[]> {
    const { replica, definitions } = this.#options;
    const rights = ofReader ?? this.#options.rightsOf(this.#principal);
    using view = replica.read();
    const reader = new GuardedReader(view, rights, undefined);
    const [first] = events;
    if (first && !rights.isUnlimited) yield* this.#parents.cover(first);
    const sight: Sight = {
      sink: this.definition,
      definitions,
      reader,
      parentsAt: (event, change) => this.#parents.at(event, change),
      shownTo: ofReader === undefined ? 'receiver' : 'user',
    };
    const shown: ShownEvent[] = [];
    for (const event of events) {
      const isOwn = event.kind === 'changes' && this.#causeOf(event)?.sink === this.definition.name;
      if (shown.length > 0) yield;
      shown.push(yield* shownEvent(isOwn ? { ...event, changes: [] } : event, sight));
    }
    return shown;
  }

  /** The work of the replica that holds the sink's lease. */
  async deliver(target: CourierOptions['target'], receiver: Receiver, signal: AbortSignal): Promise<void> {
    const own = { sink: this.definition, target, receiver, records: this.records, counters: this.#counters };
    const show = (events: readonly SinkEvent[]) => this.show(events);
    const chainOf = (event: SinkEvent) => {
      const cause = this.#causeOf(event);
      return cause === undefined || cause.sink === this.definition.name ? 0 : cause.chain;
    };
    this.#couriers += 1;
    try {
      await new Courier({ ...this.#options, ...own, show, chainOf }, signal).run();
    } finally {
      this.#couriers -= 1;
    }
  }

  /** @throws {StoreUnavailableError} before the replica is ready */
  status() {
    const { name, target } = this.definition;
    const { replica, timers } = this.#options;
    const { failure, pausedBecause, deadLetters, resending } = this.records.read();
    const stored = replica.events.status(name);
    const { waiting = 0, waitingSince, storedEvents = 0, storedBytes = 0 } = stored ?? {};
    const trouble = pausedBecause === undefined ? failure && 'failing' : 'paused';
    return {
      name,
      kind: target?.kind ?? 'feed',
      state: stored === undefined ? 'unregistered' : (trouble ?? 'ok'),
      problem: pausedBecause ?? failure?.problem,
      failingEvent: failure?.event,
      attempts: failure?.attempts,
      waiting,
      lagSeconds: waitingSince === undefined ? 0 : Math.max(0, timers.now() - waitingSince) / 1_000,
      deadLetters,
      resending,
      storedEvents,
      storedBytes,
      here: { isDelivering: this.#couriers > 0, ...this.#counters },
    };
  }

  pause(): Promise<void> {
    return this.records.write((records) => records.note('pause', { reason: 'an operator has paused it' }));
  }

  /** Also ends the waiting after a failure. */
  resume(): Promise<void> {
    return this.records.write((records) => records.clear('pause', 'failure'));
  }

  /** Makes the failing event a dead letter, if it fails once more. @throws {BadUserInputError} */
  skip(): Promise<void> {
    const { failure, deadLetters } = this.records.read();
    if (failure === undefined) throw new BadUserInputError('sink', 'no event is failing, so there is none to skip');
    if (deadLetters >= sinkLimits.deadLetters)
      throw new BadUserInputError('sink', `has ${deadLetters} dead letters, which is the limit: resend or drop some`);
    return this.records.write((records) => records.note('skip', { event: failure.event }));
  }

  /** @param since in milliseconds since 1970; undefined for all stored events */
  async replay(since: number | undefined): Promise<void> {
    const { events } = this.#options.replica;
    const { name } = this.definition;
    await events.replay(name, (since === undefined ? undefined : events.cursorAt(name, since)) ?? this.stored.oldest);
    await this.records.write((records) => records.clear('failure', 'skip'));
  }

  /** @param ids undefined for all @returns the number of letters @throws {BadUserInputError} */
  async settleLetters(how: 'resend' | 'drop', ids: readonly string[] | undefined): Promise<number> {
    const all = await this.#options.replica.turns.run(this.records.letters());
    const unknown = ids?.find((id) => !all.some((letter) => letter.id === id));
    if (unknown !== undefined) throw new BadUserInputError('id', `the sink has no dead letter ${unknown}`);
    const chosen = all.filter(({ id }) => ids?.includes(id) ?? true);
    await this.records.write((records) => {
      for (const { id, time } of chosen) how === 'resend' ? records.markLetter(id, time) : records.removeLetter(id);
    });
    return chosen.length;
  }

  #causeOf(event: SinkEvent): Cause | undefined {
    return event.kind === 'changes' ? this.#options.causes.get(event.author) : undefined;
  }
}
