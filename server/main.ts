/** The server process: configuration, start, signals and exit. */
import { ConfigurationError } from '../common/errors.ts';
import { allowSlowHandshakesInProcess } from '../common/http/handshakes.ts';
import { shutdownLimits } from '../common/limits/shutdown.ts';
import type { ProcessConfiguration } from './config/configuration.ts';
import { loadEnvFiles } from './config/env-files.ts';
import { checkSettingsFiles } from './config/settings-file.ts';
import { type App, loadApp } from './process/app.ts';
import { faultsOf, firstWords } from './process/banner.ts';
import { faultOfListening, isPortTaken } from './process/listening.ts';
import { type Server, serve } from './process/server.ts';
import { onEndingSignal } from './process/signals.ts';
import { openSystem, type System } from './system.ts';
import { publishLoggedError } from './telemetry/failure-channel.ts';
import { withinTime } from './traffic/within-time.ts';

/** The part of the shutdown time reserved for the exit itself. */
const reserveMilliseconds = 250;

async function configure(): Promise<App> {
  try {
    checkSettingsFiles(process.execArgv);
    loadEnvFiles();
    return await loadApp(process.env, process.cwd());
  } catch (error) {
    return fail(error);
  }
}

async function start(configuration: ProcessConfiguration, system: System): Promise<Server> {
  allowSlowHandshakesInProcess();
  const unlistenable = await faultOfListening(configuration);
  // If only the port is taken, the folder may be in use too: after starting a second server by mistake one should see
  // both faults.
  if (unlistenable !== undefined && !isPortTaken(unlistenable)) return fail(unlistenable, configuration);
  try {
    return await serve(configuration, system, stopping.signal, importFile);
  } catch (error) {
    return fail(error, configuration, unlistenable);
  }
}

function fail(error: unknown, configuration?: ProcessConfiguration, other?: Error): never {
  const others = other === undefined ? [] : faultsOf(other, configuration);
  for (const line of new Set([...faultsOf(error, configuration), ...others])) console.error(line);
  process.exit(1);
}

const { configuration, importFile } = await configure();
const system = openSystem(configuration.logLevel);
const { logger } = system;
for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
  process.on(event, (err: unknown) => {
    const message = 'an uncaught error ends the process';
    publishLoggedError({ err }, message);
    logger.fatal({ err }, message);
    process.exit(1);
  });
}

const stopping = new AbortController();
let isClosing = false;
/** Undefined while it starts. */
let running: Server | undefined;
const starting = start(configuration, system);
onEndingSignal((signal) => void stop(signal), endDelay);
const tideline = await starting;
running = tideline;
for (const line of firstWords(tideline, configuration)) console.log(line);
logger.info({ id: tideline.replica.id, url: tideline.url }, 'listening');
tideline.ready.catch(async (error: unknown) => {
  // Only the operator can mend such a fault, so the process ends as it does for a wrong setting.
  if (!(error instanceof ConfigurationError) || isClosing) return;
  isClosing = true;
  await withinTime(tideline.close(), shutdownLimits.shutdownMilliseconds);
  fail(error, configuration);
});

async function stop(signal: string): Promise<void> {
  logger.info({ signal, delaySeconds: configuration.shutdownDelaySeconds }, 'shutting down');
  stopping.abort();
  await running?.drain();
  await close();
}

/** @returns false if it is over already */
function endDelay(): boolean {
  if (isClosing) return false;
  void close();
  return true;
}

async function close(): Promise<void> {
  if (isClosing) return;
  isClosing = true;
  const closing = starting.then((started) => started.close());
  const isClosed = await withinTime(closing, shutdownLimits.shutdownMilliseconds - reserveMilliseconds);
  if (!isClosed) logger.fatal('some parts did not close in time; all acknowledged writes are safe');
  process.exit(isClosed ? 0 : 1);
}
