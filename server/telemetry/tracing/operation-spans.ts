/**
 * The spans of an operation, its rules and its commit.
 * Source: https://opentelemetry.io/docs/specs/semconv/graphql/graphql-spans/
 */
import { type Context, context, ROOT_CONTEXT, type Span, SpanKind, trace } from '@opentelemetry/api';
import type { GraphQLSchema } from 'graphql';
import { telemetryLimits } from '../../../common/limits/telemetry.ts';
import { memoized } from '../../../common/memoized.ts';
import type { StagingObserver } from '../../../replica/environment/write-observer.ts';
import { nameOf } from '../../../replica/names/event-id.ts';
import type { Committed } from '../../../replica/replica.ts';
import type { Profile } from '../../../resolvers/profile.ts';
import type { OperationTracer } from '../../execution/execution.ts';
import type { Operation } from '../../operation/operation-cache.ts';
import { operationLine } from '../../operation/operation-text.ts';
import type { OperationRequest } from '../../operation/request.ts';
import type { OperationTrace } from '../../operation/trace.ts';
import { codeOfThrown } from './error-code.ts';
import type { Sdk } from './sdk.ts';
import type { Spans } from './spans.ts';
import { spanContextIn } from './trace-context.ts';
import type { WriteSpans } from './write-spans.ts';

/** What a sampler may decide by. */
const attributesOf = memoized(({ definition }: Operation) => ({
  'graphql.operation.type': definition.operation,
  'graphql.operation.name': definition.name?.value.slice(0, telemetryLimits.loggedNameCharacters),
}));

export class OperationSpans implements OperationTracer {
  readonly #spans: Spans;
  readonly #writes: WriteSpans;
  readonly #own: Sdk | undefined;
  readonly #documentOf: (operation: Operation) => string;

  /** @param own undefined with the application's SDK, whose spans must learn that an operation is not sampled */
  constructor(spans: Spans, writes: WriteSpans, schema: GraphQLSchema, own: Sdk | undefined) {
    this.#spans = spans;
    this.#writes = writes;
    this.#own = own;
    this.#documentOf = memoized((operation: Operation) => operationLine(schema, operation));
  }

  begin(operation: Operation | undefined, request: OperationRequest): OperationTrace | undefined {
    const parent = parentOf(request);
    if (this.#own?.maySample(trace.getSpanContext(parent)) === false) return undefined;
    const span = this.#spans.tracer.startSpan(
      operation?.definition.operation ?? 'GraphQL Operation',
      { kind: SpanKind.SERVER, attributes: operation && attributesOf(operation), startTime: this.#spans.now() },
      parent,
    );
    if (!span.isRecording() && this.#own) return undefined;
    if (span.isRecording() && operation) span.setAttribute('graphql.document', this.#documentOf(operation));
    return new Trace(this.#spans, this.#writes, span, parent);
  }
}

function parentOf({ extensions, traceHeaders }: OperationRequest): Context {
  // What is active on a WebSocket belongs to the request that opened it.
  const active = traceHeaders === undefined ? ROOT_CONTEXT : context.active();
  const sent = spanContextIn(extensions) ?? (trace.getSpan(active) ? undefined : spanContextIn(traceHeaders));
  return sent === undefined ? active : trace.setSpanContext(active, sent);
}

/** The checks of one run of a transaction. They alternate with its writes. */
interface Checks {
  readonly startTime: number;
  endTime: number;
  milliseconds: number;
  refusal: string | undefined;
}

class Trace implements OperationTrace {
  readonly #spans: Spans;
  readonly #writes: WriteSpans;
  readonly #span: Span;
  readonly #parent: Context;
  #checks: Checks | undefined;

  constructor(spans: Spans, writes: WriteSpans, span: Span, parent: Context) {
    this.#spans = spans;
    this.#writes = writes;
    this.#span = span;
    this.#parent = parent;
  }

  during<Value>(work: () => Value): Value {
    return context.with(trace.setSpan(this.#parent, this.#span), work);
  }

  judge<Result>(check: () => Result): Result {
    if (!this.#span.isRecording()) return check();
    const startTime = this.#spans.now();
    this.#checks ??= { startTime, endTime: startTime, milliseconds: 0, refusal: undefined };
    const checks = this.#checks;
    try {
      return check();
    } catch (error) {
      checks.refusal = codeOfThrown(error);
      throw error;
    } finally {
      checks.endTime = this.#spans.now();
      checks.milliseconds += checks.endTime - startTime;
    }
  }

  async commit(commit: (staged: StagingObserver) => Promise<Committed>): Promise<Committed> {
    if (!this.#span.isRecording()) return commit(() => {});
    this.#endChecks(this.#span);
    const span = this.#spans.start('commit', this.#span.spanContext(), { kind: SpanKind.PRODUCER });
    let code: string | undefined;
    try {
      return await commit((write) => {
        span.setAttribute('tideline.write', nameOf(write));
        this.#writes.staged(write, span.spanContext());
      });
    } catch (error) {
      code = codeOfThrown(error);
      throw error;
    } finally {
      this.#endChecks(span);
      this.#spans.end(span, code);
    }
  }

  end(code: string | undefined, profile?: Profile): void {
    this.#endChecks(this.#span);
    if (profile !== undefined && profile.reads.length > 0 && this.#span.isRecording()) {
      this.#span.setAttributes({
        'tideline.documents_read': profile.reads.reduce((sum, { documents }) => sum + documents, 0),
        'tideline.scans': profile.reads.filter(({ lastScan }) => lastScan !== undefined).length,
      });
    }
    this.#spans.end(this.#span, code);
  }

  #endChecks(parent: Span): void {
    if (this.#checks === undefined) return;
    const { startTime, endTime, milliseconds, refusal } = this.#checks;
    this.#checks = undefined;
    const attributes = { 'tideline.rules.milliseconds': milliseconds };
    this.#spans.end(this.#spans.start('rules', parent.spanContext(), { startTime, attributes }), refusal, endTime);
  }
}
