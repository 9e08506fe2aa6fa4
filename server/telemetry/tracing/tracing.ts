/** The spans of a server whose tracing is on. */
import { ProxyTracer, type Tracer, trace } from '@opentelemetry/api';
import type { GraphQLSchema } from 'graphql';
import type { Logger } from '../../../common/logger.ts';
import type { Definitions } from '../../../definitions/definitions.ts';
import type { Random } from '../../../replica/environment/random.ts';
import { OperationSpans } from './operation-spans.ts';
import type { Sdk } from './sdk.ts';
import type { Variables } from './settings.ts';
import { SinkSpans } from './sink-spans.ts';
import { type Clocks, Spans } from './spans.ts';
import { WriteSpans } from './write-spans.ts';

export interface Tracing {
  readonly operations: OperationSpans;
  readonly writes: WriteSpans;
  readonly sinks: SinkSpans;
}

export interface TracingOptions extends Clocks {
  readonly environment?: Variables;
  readonly replicaName: string;
  readonly definitions: Definitions;
  readonly schema: GraphQLSchema;
  readonly random: Random;
  readonly logger: Logger;
}

/** @returns undefined unless the application has registered an SDK */
export function registeredTracer(scope: string): Tracer | undefined {
  const tracer = trace.getTracer(scope);
  // The API returns a proxy as long as no SDK is registered.
  return tracer instanceof ProxyTracer ? undefined : tracer;
}

/** @param own undefined if the tracer is the application's */
export function tracingBy(tracer: Tracer, own: Sdk | undefined, options: TracingOptions): Tracing {
  const { replicaName, definitions, schema, random } = options;
  const spans = new Spans(tracer, options);
  const hasSinks = (definitions.sinks ?? []).length > 0;
  const writes = new WriteSpans({ spans, replicaName, hasSinks, sender: Buffer.from(random(8)).toString('hex') });
  const operations = new OperationSpans(spans, writes, schema, own);
  return { operations, writes, sinks: new SinkSpans(spans, writes) };
}
