import { tracingLimits } from '../../../common/limits/telemetry.ts';
import { withinTime } from '../../traffic/within-time.ts';
import type { Sdk } from './sdk.ts';
import { readTracingSettings } from './settings.ts';
import type { Tracing, TracingOptions } from './tracing.ts';

const scope = 'tideline';

/** Where all copies of OpenTelemetry's API keep what an application registers. */
const registry = Symbol.for('opentelemetry.js.api.1');

const loadTracing = () => import('./tracing.ts');

/** @returns undefined if tracing is off. Nothing of OpenTelemetry is loaded then */
export async function openTracing(
  options: TracingOptions,
  closers: AsyncDisposableStack,
): Promise<Tracing | undefined> {
  const registered = registry in globalThis ? (await loadTracing()).registeredTracer(scope) : undefined;
  const own = registered === undefined ? await ownSdk(options, closers) : undefined;
  const tracer = registered ?? own?.tracer;
  return tracer && (await loadTracing()).tracingBy(tracer, own, options);
}

async function ownSdk(options: TracingOptions, closers: AsyncDisposableStack): Promise<Sdk | undefined> {
  const settings = readTracingSettings(options.environment ?? {}, options.logger);
  if (settings === undefined) return undefined;
  const sdk = (await import('./sdk.ts')).openSdk(settings, scope, options.replicaName, options.logger);
  closers.defer(async () => {
    // The exporter has logged a failure.
    const flushed = sdk.shutdown().catch(() => undefined);
    await withinTime(flushed, tracingLimits.flushMilliseconds);
  });
  return sdk;
}
