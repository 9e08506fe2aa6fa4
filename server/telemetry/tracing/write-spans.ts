/**
 * The spans of a write after its commit, at each replica: append, apply and deliver. The context of a sampled commit
 * travels beside the log, in a message before each append: docs/decisions/0036-trace-contexts-beside-the-log.md.
 */
import { type Span, type SpanContext, SpanKind } from '@opentelemetry/api';
import { LRUCache } from 'lru-cache';
import { telemetryLimits, tracingLimits } from '../../../common/limits/telemetry.ts';
import type { ObservedWrite, WriteObserver } from '../../../replica/environment/write-observer.ts';
import type { OpenTraceChannel, TraceChannel } from '../../../replica/gossip/trace-channel.ts';
import { eventIdOf, nameOf } from '../../../replica/names/event-id.ts';
import type { Spans } from './spans.ts';
import { headersOf, isSampled, spanContextIn } from './trace-context.ts';

/** A write whose readers are being told. */
interface Showing {
  readonly span: Span;
  readonly startTime: number;
  events: number;
  readers: number;
}

/** After the line that names the sender, a message has one for each write: name, traceparent and tracestate. */
const lineForm = /^(\S{1,128}) (\S{55}) (.{0,512})$/;

export interface WriteSpansOptions {
  readonly spans: Spans;
  /** Tells the messages of this process from others. */
  readonly sender: string;
  readonly replicaName: string;
  readonly hasSinks: boolean;
}

export class WriteSpans implements WriteObserver {
  readonly #options: WriteSpansOptions;
  /** The contexts of commits that have not come by the log yet. */
  readonly #contextsByWrite = new LRUCache<string, SpanContext>({ max: tracingLimits.contexts });
  readonly #contextsByEvent = new LRUCache<string, SpanContext>({ max: tracingLimits.contexts });
  #channel: TraceChannel | undefined;
  #showing: Showing | undefined;

  constructor(options: WriteSpansOptions) {
    this.#options = options;
  }

  /** For a replica that has peers. */
  connect(open: OpenTraceChannel): void {
    this.#channel = open((text) => this.#received(text));
  }

  staged(write: ObservedWrite, commit: SpanContext): void {
    if (isSampled(commit)) this.#contextsByWrite.set(nameOf(write), commit);
  }

  /** The context of the commit that made a sink's event; undefined if it was not sampled, or is forgotten. */
  contextOfEvent(id: string): SpanContext | undefined {
    return this.#contextsByEvent.peek(id);
  }

  appending(writes: readonly ObservedWrite[]): ((isTaken: boolean) => void) | undefined {
    const { spans, sender } = this.#options;
    const lines = [sender];
    const appends: Span[] = [];
    for (const write of writes) {
      const commit = this.#contextOf(write);
      if (commit === undefined) continue;
      const { traceparent, tracestate = '' } = headersOf(commit);
      lines.push(`${nameOf(write)} ${traceparent} ${tracestate}`);
      const attributes = { 'tideline.append.transactions': writes.length };
      appends.push(spans.start('append', commit, { kind: SpanKind.CLIENT, attributes }));
    }
    if (appends.length === 0) return undefined;
    this.#channel?.send(lines.join('\n'));
    return (isTaken) => {
      for (const span of appends) spans.end(span, isTaken ? undefined : 'LOG_UNAVAILABLE');
    };
  }

  showing(write: ObservedWrite, from: 'log' | 'journal'): void {
    const commit = this.#contextOf(write);
    if (commit === undefined) return;
    const { spans, replicaName, hasSinks } = this.#options;
    if (from === 'log') this.#contextsByWrite.delete(nameOf(write));
    if (from === 'log' && hasSinks) this.#contextsByEvent.set(eventIdOf(write), commit);
    const startTime = spans.now();
    const attributes = { 'tideline.replica': replicaName, 'tideline.apply.from': from };
    const span = spans.start('apply', commit, { kind: SpanKind.CONSUMER, attributes, startTime });
    this.#showing = { span, startTime, events: 0, readers: 0 };
  }

  shown(): void {
    if (this.#showing === undefined) return;
    const { span, events, readers } = this.#showing;
    this.#showing = undefined;
    if (events > 0) span.setAttributes({ 'tideline.events': events, 'tideline.readers': readers });
    this.#options.spans.end(span);
  }

  /** Counts an event of the write that is being shown. @returns a function to call once its readers have it */
  event(operationName: string | undefined, readers: number): (() => void) | undefined {
    const showing = this.#showing;
    if (showing === undefined) return undefined;
    showing.events += 1;
    showing.readers += readers;
    if (showing.events > tracingLimits.deliveries) return undefined;
    const { spans } = this.#options;
    const name = operationName?.slice(0, telemetryLimits.loggedNameCharacters);
    const attributes = { 'graphql.operation.name': name, 'tideline.readers': readers };
    // Started late: if all its readers are behind, an event is never executed.
    return () =>
      spans.end(spans.start('deliver', showing.span.spanContext(), { attributes, startTime: showing.startTime }));
  }

  #contextOf(write: ObservedWrite): SpanContext | undefined {
    return this.#contextsByWrite.size === 0 ? undefined : this.#contextsByWrite.peek(nameOf(write));
  }

  #received(text: string): void {
    if (text.startsWith(this.#options.sender)) return;
    for (const line of text.split('\n', tracingLimits.contexts)) {
      const [, name, traceparent, tracestate] = lineForm.exec(line) ?? [];
      const commit = spanContextIn({ traceparent, tracestate: tracestate || undefined });
      if (name !== undefined && commit !== undefined) this.#contextsByWrite.set(name, commit);
    }
  }
}
