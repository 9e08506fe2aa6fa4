/**
 * OpenTelemetry's SDK, which sends spans to a collector. It is loaded only if tracing is on, and is not registered
 * globally: a process may have several servers. scripts/bundle-libraries.js puts its packages into this file's build.
 */
import type { SpanContext, Tracer } from '@opentelemetry/api';
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { defaultResource, resourceFromAttributes } from '@opentelemetry/resources';
import {
  AlwaysOnSampler,
  BatchSpanProcessor,
  ParentBasedSampler,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import type { Logger } from '../../../common/logger.ts';
import type { TracingSettings } from './settings.ts';
import { isSampled } from './trace-context.ts';

export interface Sdk {
  readonly tracer: Tracer;
  /** Ask before an operation's span is started: one that is not sampled costs the SDK a twentieth of a mutation. */
  maySample(parent: SpanContext | undefined): boolean;
  /** Sends the spans that have ended. */
  shutdown(): Promise<void>;
}

export function openSdk(settings: TracingSettings, scope: string, replicaName: string, logger: Logger): Sdk {
  const { url, headers, protocol, attributes, ratio, isParentBased, batches } = settings;
  const Exporter = protocol === 'http/json' ? JsonExporter : ProtobufExporter;
  const exporter = reporting(new Exporter({ url, headers }), logger);
  const always = new AlwaysOnSampler();
  const byTraceId = ratio === 1 ? always : new TraceIdRatioBasedSampler(ratio);
  const own = { 'service.name': 'tideline', 'service.instance.id': replicaName, ...attributes };
  const provider = new TracerProvider({
    resource: defaultResource().merge(resourceFromAttributes(own)),
    // `maySample` has drawn the roots.
    sampler: isParentBased ? new ParentBasedSampler({ root: always }) : byTraceId,
    spanProcessors: [new BatchSpanProcessor({ exporter, ...batches })],
  });
  return {
    tracer: provider.getTracer(scope),
    maySample: (parent) => !isParentBased || (parent ? isSampled(parent) : Math.random() < ratio),
    shutdown: () => provider.shutdown(),
  };
}

/** Logs the beginning and the end of each outage. */
function reporting(exporter: SpanExporter, logger: Logger): SpanExporter {
  let isFailing = false;
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const { error } = result;
        if (error && !isFailing)
          logger.warn({ problem: problemOf(error) }, 'the collector takes no spans: they are dropped');
        if (!error && isFailing) logger.info({}, 'the collector takes spans again');
        isFailing = error !== undefined;
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}

const problemOf = (error: Error): string => `${'code' in error ? (error.code ?? '') : ''} ${error.message}`.trim();
