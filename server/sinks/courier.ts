/**
 * Delivers the events of one sink while this replica holds its lease.
 * - It makes one attempt at a time, in the order of the log, and moves past an event only once that is delivered (O5).
 * - So a failing event blocks its sink, and the site records why. With `deadLetterAfter` it becomes a dead letter.
 */

import { logLimits } from '../../common/limits/log.ts';
import { sinkLimits } from '../../common/limits/sinks.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Pushed, SinkDefinition } from '../../definitions/sinks.ts';
import type { Random } from '../../replica/environment/random.ts';
import { ageOf, Backoff, type Timers } from '../../replica/environment/timers.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { EventConsumer, SinkEvent } from '../../replica/events.ts';
import type { Replica } from '../../replica/replica.ts';
import { problemOf, shortened } from '../jobs/problems.ts';
import { Alarm, untilAborted } from '../jobs/waiting.ts';
import { BatchSize } from './batch-size.ts';
import { eventOfJson, jsonOfEvent } from './event-json.ts';
import type { Receiver, Refusal } from './receiver.ts';
import type { RecordWriter, SinkRecords } from './records.ts';
import { filteredEvent, type ShownEvent } from './shown-events.ts';

/** Counts of this process. */
export interface DeliveryCounters {
  delivered: number;
  failures: number;
  /** Events that were dropped before their delivery. */
  missed: number;
}

export interface CourierOptions {
  readonly sink: SinkDefinition;
  readonly target: Pushed;
  readonly receiver: Receiver;
  readonly records: SinkRecords;
  readonly counters: DeliveryCounters;
  /** The events as the sink sees them, before its filter. */
  readonly show: (events: readonly SinkEvent[]) => Steps<readonly ShownEvent[]>;
  /** How many writes of handlers have led to an event. */
  readonly chainOf: (event: SinkEvent) => number;
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

/** The attempt that has failed last. */
interface Setback {
  /** The id of its first event. */
  readonly event: string;
  /** Its number of events: the next attempt has the same, so that a webhook's id stays. */
  readonly size: number;
  readonly attempts: number;
  readonly retryAt: number;
  /** An operator ends the waiting by clearing the record. */
  readonly isRecorded: boolean;
}

const { lookMilliseconds, saveMilliseconds, batchBytes } = sinkLimits;

export class Courier {
  readonly #options: CourierOptions;
  readonly #signal: AbortSignal;
  readonly #consumer: EventConsumer;
  readonly #backoff = new Backoff(sinkLimits.backoffMilliseconds);
  readonly #batchSize: BatchSize;
  #setback: Setback | undefined;
  /** So many events go one by one, to find those for which their batch has failed. */
  #singles = 0;
  /** An operator gives up the first of them that fails. */
  #isSkipping = false;

  /** @param signal ends the delivery */
  constructor(options: CourierOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#consumer = options.replica.events.consumer(options.sink.name);
    this.#batchSize = new BatchSize(options.definitions, options.target.batchBytes);
    const { failure } = options.records.read();
    // A new holder tries at once, as it may have other code, unless the receiver has asked for a pause.
    const size = options.target.batch ?? 1;
    this.#setback = failure && { ...failure, size, retryAt: failure.notBefore, isRecorded: true };
  }

  async run(): Promise<void> {
    const { replica, sink, timers } = this.#options;
    const alarm = new Alarm(timers, this.#signal);
    using _ = replica.events.watch(sink.name, () => alarm.ring());
    let savedAt = Number.NEGATIVE_INFINITY;
    try {
      while (!this.#signal.aborted) {
        const rest = await this.#step();
        if (ageOf(savedAt, timers) >= saveMilliseconds) {
          savedAt = timers.now();
          await this.#tolerated(this.#consumer.save());
        }
        await (rest > 0 ? alarm.wait(rest) : replica.turns.pause('background'));
      }
    } finally {
      await this.#tolerated(this.#consumer.save());
    }
  }

  /** @returns the milliseconds for which there is nothing to do, unless events arrive */
  async #step(): Promise<number> {
    const { records, target, timers } = this.#options;
    const { failure, pausedBecause, skipped, resending } = records.read();
    if (this.#setback?.isRecorded && failure === undefined) this.#beginAnew();
    if (pausedBecause !== undefined) return lookMilliseconds;
    if (resending > 0) return (await this.#resend()) ? 0 : lookMilliseconds;
    const setback = this.#setback;
    const size = this.#singles > 0 ? 1 : (setback?.size ?? target.batch ?? 1);
    const peek = () => this.#consumer.peek({ events: size, bytes: Math.min(batchBytes, this.#batchSize.mostBytes) });
    if (setback !== undefined && setback.event === skipped) {
      if (!(await this.#record((writer) => writer.clear('skip')))) return lookMilliseconds;
      this.#singles = Math.max(this.#singles, peek().length);
      this.#isSkipping = this.#singles > 0;
      this.#setback = { ...setback, retryAt: 0 };
      return 0;
    }
    const rest = setback === undefined ? 0 : setback.retryAt - timers.now();
    // No delay is longer, unless a clock was ahead when it began.
    if (rest > 0 && rest <= sinkLimits.retryAfterMilliseconds + logLimits.clockDriftMilliseconds)
      return Math.min(rest, lookMilliseconds);
    const events = peek();
    const [first] = events;
    if (first === undefined) {
      [this.#singles, this.#isSkipping] = [0, false];
      this.#batchSize.reset();
      // The record of a former holder may have arrived after this one began.
      if (setback !== undefined || failure !== undefined) await this.#recover();
      return lookMilliseconds;
    }
    await this.#deliver(first, events);
    return 0;
  }

  /** Makes one attempt, with as many of the events as fit into a batch. */
  async #deliver(first: SinkEvent, waiting: readonly SinkEvent[]): Promise<void> {
    const shown = this.#batchSize.fitting(await this.#shown(waiting));
    const events = waiting.slice(0, shown.length);
    const refusal = await this.#attempt(shown, Math.max(...events.map(this.#options.chainOf)));
    if (refusal === undefined) {
      this.#pass(events);
      if (this.#setback !== undefined) await this.#recover();
      return;
    }
    if (refusal.isTooLarge && events.length > 1) {
      this.#batchSize.halve(shown);
      // No event is at fault, so the attempt does not count towards a dead letter.
      if (refusal.retryAfterMilliseconds === undefined) return;
    }
    await this.#failed(first, events.length, refusal);
  }

  #shown(events: readonly SinkEvent[]): Promise<readonly ShownEvent[]> {
    return this.#options.replica.turns.inBackground(this.#options.show(events));
  }

  /** @throws if the delivery ends meanwhile, which is no failure of the receiver */
  async #attempt(shown: readonly ShownEvent[], chain: number): Promise<Refusal | undefined> {
    const { sink, target, receiver, counters, timers, logger } = this.#options;
    this.#signal.throwIfAborted();
    const attempt = new AbortController();
    const { signal } = attempt;
    const end = () => attempt.abort(this.#signal.reason);
    const late = () => attempt.abort(new Error(`it took longer than ${target.timeoutMilliseconds / 1_000} s`));
    using _ = timers.after(target.timeoutMilliseconds, late);
    this.#signal.addEventListener('abort', end);
    let refusal: Refusal | undefined;
    try {
      const [first, ...others] = shown.flatMap((event) => filteredEvent(event, sink) ?? []);
      if (first === undefined) return undefined;
      refusal = await untilAborted(receiver({ events: [first, ...others], chain, signal }), signal);
      if (refusal === undefined) counters.delivered += 1 + others.length;
    } catch (err) {
      this.#signal.throwIfAborted();
      refusal = { problem: problemOf(err), err };
    } finally {
      this.#signal.removeEventListener('abort', end);
    }
    if (refusal === undefined) return undefined;
    counters.failures += 1;
    const problem = shortened(refusal.problem);
    logger.warn({ sink: sink.name, event: shown[0]?.id, problem, err: refusal.err }, 'a sink has failed');
    return { ...refusal, problem };
  }

  #pass(events: readonly SinkEvent[]): void {
    const { counters, logger, sink } = this.#options;
    for (const event of events) {
      this.#consumer.pass(event);
      if (event.kind !== 'gap') continue;
      counters.missed += event.missed;
      logger.error({ sink: sink.name, missed: event.missed }, 'a sink was too far behind, and has missed events');
    }
    this.#singles = Math.max(0, this.#singles - events.length);
    this.#isSkipping &&= this.#singles > 0;
  }

  async #failed(first: SinkEvent, size: number, refusal: Refusal): Promise<void> {
    const { target, timers, random } = this.#options;
    const { problem, isGone = false, retryAfterMilliseconds: asked } = refusal;
    let attempts = this.#setback?.event === first.id ? this.#setback.attempts + 1 : 1;
    const notBefore = asked === undefined ? 0 : timers.now() + asked;
    // A receiver that asks for time has not refused the event.
    const isHopeless = asked === undefined && attempts >= (target.deadLetterAfter ?? Number.POSITIVE_INFINITY);
    if ((isHopeless || this.#isSkipping) && !isGone) {
      if (size > 1) [this.#singles, attempts] = [size, 0];
      else if (await this.#giveUp(first, problem)) return;
    }
    const [jitter = 0] = random(1);
    const retryAt = Math.max(notBefore, timers.now() + this.#backoff.next() * (1 - jitter / 512));
    const isRecorded = await this.#record((records) => {
      records.note('failure', { event: first.id, attempts, problem, notBefore });
      if (isGone) records.note('pause', { reason: problem });
    });
    this.#setback = { event: first.id, size, attempts, retryAt, isRecorded };
  }

  /** Makes an event a dead letter. @returns false if there is no room for it */
  async #giveUp(event: SinkEvent, problem: string): Promise<boolean> {
    const { records, definitions, timers, logger, sink } = this.#options;
    const [shown] = await this.#shown([event]);
    if (shown === undefined || records.read().deadLetters >= sinkLimits.deadLetters) return false;
    const letter = { id: event.id, time: timers.now(), problem, json: JSON.stringify(jsonOfEvent(shown, definitions)) };
    const isKept = await this.#record((writer) => {
      writer.keepLetter(letter);
      writer.clear('failure', 'skip');
    });
    if (!isKept) return false;
    logger.error({ sink: sink.name, event: event.id, problem }, 'an event has become a dead letter');
    this.#isSkipping = false;
    this.#pass([event]);
    this.#beginAnew();
    return true;
  }

  /** Makes one attempt with each letter that an operator has marked. @returns false if an outcome cannot be recorded */
  async #resend(): Promise<boolean> {
    const { records, replica, definitions } = this.#options;
    for (const id of await replica.turns.inBackground(records.marked())) {
      if (records.read().pausedBecause !== undefined) break;
      const letter = records.letter(id);
      const refusal = letter && (await this.#attempt([eventOfJson(JSON.parse(letter.json), definitions)], 0));
      const isRecorded = await this.#record((writer) => {
        if (letter === undefined || refusal === undefined) return writer.removeLetter(id);
        writer.keepLetter({ ...letter, problem: refusal.problem });
        if (refusal.isGone) writer.note('pause', { reason: refusal.problem });
      });
      if (!isRecorded) return false;
    }
    return true;
  }

  async #recover(): Promise<void> {
    this.#beginAnew();
    await this.#record((records) => records.clear('failure', 'skip'));
  }

  #beginAnew(): void {
    this.#setback = undefined;
    this.#backoff.reset();
  }

  #record(change: (records: RecordWriter) => void): Promise<boolean> {
    return this.#tolerated(this.#options.records.write(change));
  }

  /** The delivery goes on while the replica refuses writes. @returns whether the write has succeeded */
  async #tolerated(write: Promise<void>): Promise<boolean> {
    try {
      await write;
      return true;
    } catch (err) {
      const { logger, sink } = this.#options;
      if (!this.#signal.aborted) logger.warn({ sink: sink.name, err }, 'the progress of a sink cannot be stored');
      return false;
    }
  }
}
