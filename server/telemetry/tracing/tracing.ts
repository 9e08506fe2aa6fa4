/** Turns tracing on: with the SDK that the application has registered, or else with the one that `OTEL_*` sets up. */
import { ProxyTracer, trace } from '@opentelemetry/api';
import type { GraphQLSchema } from 'graphql';
import { tracingLimits } from '../../../common/limits/telemetry.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Definitions } from '../../../definitions/definitions.ts';
import type { Random } from '../../../replica/environment/random.ts';
import type { Closers } from '../../../replica/store/closers.ts';
import { withinTime } from '../../traffic/within-time.ts';
import { OperationSpans } from './operation-spans.ts';
import type { Sdk } from './sdk.ts';
import { readTracingSettings, type Variables } from './settings.ts';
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

const scope = 'tideline';

/** @returns undefined if tracing is off */
export async function openTracing(options: TracingOptions, closers: Closers): Promise<Tracing | undefined> {
  const { replicaName, definitions, schema, random } = options;
  const registered = trace.getTracer(scope);
  // The API returns a proxy as long as no SDK is registered.
  const isShared = !(registered instanceof ProxyTracer);
  const own = isShared ? undefined : await ownSdk(options, closers);
  if (!isShared && own === undefined) return undefined;
  const spans = new Spans(own?.tracer ?? registered, options);
  const hasSinks = (definitions.sinks ?? []).length > 0;
  const writes = new WriteSpans({ spans, replicaName, hasSinks, sender: Buffer.from(random(8)).toString('hex') });
  const operations = new OperationSpans(spans, writes, schema, own);
  return { operations, writes, sinks: new SinkSpans(spans, writes) };
}

async function ownSdk(options: TracingOptions, closers: Closers): Promise<Sdk | undefined> {
  const settings = readTracingSettings(options.environment ?? {}, options.logger);
  if (settings === undefined) return undefined;
  const sdk = (await import('./sdk.ts')).openSdk(settings, scope, options.replicaName, options.logger);
  closers.push(async () => {
    // The exporter has logged a failure.
    const flushed = sdk.shutdown().catch(() => undefined);
    await withinTime(flushed, tracingLimits.flushMilliseconds);
  });
  return sdk;
}
