/** What takes the events of a sink: a handler in this process, or a webhook. */
import type { ShownEvent } from './shown-events.ts';

export interface Attempt {
  /** One, unless the sink has batches. */
  readonly events: readonly [ShownEvent, ...ShownEvent[]];
  /** The most writes of handlers that have led to one of the events. */
  readonly chain: number;
  readonly signal: AbortSignal;
  /** Set if the attempt belongs to a trace. */
  readonly traceHeaders?: Readonly<Record<string, string>>;
}

/** A receiver has not taken the events. */
export interface Refusal {
  readonly problem: string;
  /** Of a webhook's answer. */
  readonly status?: number;
  /** The receiver asks to be left alone for so long. */
  readonly retryAfterMilliseconds?: number | undefined;
  /** The receiver wants no more events. */
  readonly isGone?: boolean;
  /** The receiver may take fewer events at once. */
  readonly isTooLarge?: boolean;
  /** For the log. */
  readonly err?: unknown;
}

/** Resolves with undefined once the events are delivered. A rejection is a failure, too. */
export type Receiver = (attempt: Attempt) => Promise<Refusal | undefined>;
