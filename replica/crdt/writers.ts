/** Writers: the transactions whose operations are applied. One object serves all documents of a transaction. */
import type { Delta } from './delta.ts';
import {
  type Ancestry,
  covers,
  type Dot,
  type Earlier,
  type LogId,
  type Origin,
  type Placed,
  type Position,
  type Time,
  type Writer,
} from './version.ts';

/** The writer of a transaction that is being made. It covers everything, as its staging sees everything. */
export class DraftWriter implements Writer {
  readonly origin: Origin;
  readonly number: number;
  readonly time: Time;
  readonly log = undefined;
  readonly position = 0;
  readonly earlier: Earlier | undefined;

  constructor(origin: Origin, number: number, time: Time, earlier?: Earlier) {
    this.earlier = earlier;
    this.origin = origin;
    this.number = number;
    this.time = time;
  }

  covers(_: Dot): boolean {
    return true;
  }
}

/**
 * A writer that covers everything, and records which dots of other transactions it was asked about. These become a
 * spoke's `observed` (S3).
 */
export class ObservingWriter extends DraftWriter {
  /** By origin, the greatest number. */
  readonly observed = new Map<Origin, number>();

  override covers({ origin, number }: Dot): boolean {
    const isOwn = origin === this.origin && number === this.number;
    if (!isOwn && number > (this.observed.get(origin) ?? 0)) this.observed.set(origin, number);
    return true;
  }
}

/** The writer of a transaction that exists as a delta. */
export class DeltaWriter implements Writer {
  readonly origin: Origin;
  readonly number: number;
  readonly time: Time;
  readonly log: LogId | undefined;
  readonly position: Position;
  readonly #delta: Delta;
  readonly #ancestry: Ancestry;

  /** @param place undefined while it is in no log */
  constructor(delta: Delta, ancestry: Ancestry, place: Placed | undefined) {
    this.origin = delta.origin;
    this.number = delta.number;
    this.time = delta.time;
    this.log = place?.log;
    this.position = place?.position ?? 0;
    this.#delta = delta;
    this.#ancestry = ancestry;
  }

  /** Only the log in which a transaction was made tells all its readers the same about its key and its conditions. */
  get mayHaveBeenVoid(): boolean {
    const { idempotency, conditions, context } = this.#delta;
    return (idempotency !== undefined || conditions !== undefined) && context.log !== this.log;
  }

  get earlier(): Earlier | undefined {
    return this.#delta.earlier;
  }

  covers(dot: Dot): boolean {
    const { context, observed } = this.#delta;
    if (covers(context, this.#delta, this.#ancestry, dot)) return true;
    // A spoke's transaction also lists what it had seen by origin, as its positions mean nothing at the hub (S3).
    return observed !== undefined && dot.number <= (observed.get(dot.origin) ?? 0);
  }
}

/** A transaction that covers other dots than its context says. */
export class NarrowWriter implements Writer {
  readonly origin: Origin;
  readonly number: number;
  readonly time: Time;
  readonly log: LogId | undefined;
  readonly position: Position;
  readonly mayHaveBeenVoid: boolean;
  readonly covers: Writer['covers'];

  constructor(writer: Writer, covers: Writer['covers']) {
    this.origin = writer.origin;
    this.number = writer.number;
    this.time = writer.time;
    this.log = writer.log;
    this.position = writer.position;
    this.mayHaveBeenVoid = writer.mayHaveBeenVoid ?? false;
    this.covers = covers;
  }
}
