/** Starts and ends spans. A span tells of a failure by a code only, as messages quote values. */
import {
  ROOT_CONTEXT,
  type Span,
  type SpanContext,
  type SpanOptions,
  SpanStatusCode,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import type { Timers } from '../../../replica/environment/timers.ts';

export interface Clocks {
  readonly timers: Pick<Timers, 'now'>;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/** The two clocks differ by up to a millisecond through rounding alone. */
const driftMilliseconds = 2;

export class Spans {
  readonly tracer: Tracer;
  readonly #clocks: Clocks;
  #offset = 0;

  constructor(tracer: Tracer, clocks: Clocks) {
    this.tracer = tracer;
    this.#clocks = clocks;
  }

  /** Milliseconds since 1970, with fractions. The SDK starts spans at whole ones, and most of ours take less. */
  now(): number {
    const elapsed = this.#clocks.elapsed();
    const offset = this.#clocks.timers.now() - elapsed;
    if (Math.abs(offset - this.#offset) > driftMilliseconds) this.#offset = offset + 0.5;
    return this.#offset + elapsed;
  }

  start(name: string, parent: SpanContext, options?: SpanOptions): Span {
    const startTime = options?.startTime ?? this.now();
    return this.tracer.startSpan(name, { startTime, ...options }, trace.setSpanContext(ROOT_CONTEXT, parent));
  }

  /** @param code of the failure */
  end(span: Span, code?: string, time = this.now()): void {
    if (code !== undefined) span.setAttribute('error.type', code).setStatus({ code: SpanStatusCode.ERROR });
    span.end(time);
  }
}
