/** Gives each attempt of a receiver a span, in the trace of the write that made its event. */
import { untilAborted } from '../jobs/waiting.ts';
import { codeOfThrown } from '../telemetry/tracing/error-code.ts';
import type { SinkSpans } from '../telemetry/tracing/sink-spans.ts';
import type { Receiver } from './receiver.ts';

export function tracedReceiver(receiver: Receiver, kind: 'webhook' | 'sink', sink: string, spans: SinkSpans): Receiver {
  return async (attempt) => {
    const trace = spans.begin(kind, sink, attempt.events);
    if (trace === undefined) return receiver(attempt);
    try {
      const received = trace.during(() => receiver({ ...attempt, traceHeaders: trace.headers }));
      // A handler may never return.
      const refusal = await untilAborted(received, attempt.signal);
      trace.end(refusal && String(refusal.status));
      return refusal;
    } catch (error) {
      trace.end(attempt.signal.aborted ? 'ABORTED' : codeOfThrown(error));
      throw error;
    }
  };
}
