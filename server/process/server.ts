/** A server that listens on a port of its own. */
import type { ImportFile } from '../../definitions/app-modules.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import type { Replica } from '../../replica/replica.ts';
import { openParts } from '../../replica/store/open-parts.ts';
import type { ProcessConfiguration } from '../config/configuration.ts';
import { openCertificate } from '../http/certificate.ts';
import { createListener } from '../http/listener.ts';
import { untilAborted } from '../jobs/waiting.ts';
import type { System } from '../system.ts';
import { openTideline } from '../tideline.ts';
import { withinTime } from '../traffic/within-time.ts';

export interface Server {
  /** The URL of the server, without a path. */
  readonly url: string;
  readonly replica: Replica;
  /** Resolves once the replica serves; until then, only health and status requests are answered. */
  readonly ready: Promise<void>;
  /** Hands the work to other replicas. Resolves after the shutdown delay, or at `close`. Idempotent. */
  drain(): Promise<void>;
  /** Accepts no more requests, finishes the running ones, flushes, and releases everything. Idempotent. */
  close(): Promise<void>;
}

/**
 * @param stopping ends the wait for the replica before the port opens
 * @param importFile has run the app's tideline.config.ts
 * @throws {TidelineError} if the start fails; nothing stays open. @throws {Error} Node's error if it cannot listen
 */
export function serve(
  configuration: ProcessConfiguration,
  system: System,
  stopping = new AbortController().signal,
  importFile?: ImportFile,
): Promise<Server> {
  const { host, port, certificateFiles: files, definitionsFile, shutdownDelaySeconds } = configuration;
  return openParts(async (closers) => {
    const definitions = await loadDefinitions(definitionsFile, importFile);
    const certificate = files && (await openCertificate({ files, logger: system.logger }));
    closers.defer(() => certificate?.close());
    const tideline = await openTideline(configuration, definitions, system);
    const listener = createListener(tideline, certificate, configuration.idleSeconds * 1_000);
    const nextTurn = shutdownDelaySeconds > 0 ? () => tideline.replica.turns.later() : undefined;
    closers.defer(() => listener.close(tideline.close, nextTurn));
    const { replica, ready, drain } = tideline;
    // A proxy without health checks passes over a closed port, but hands the refusals of a starting server to clients.
    if (shutdownDelaySeconds > 0)
      await withinTime(
        untilAborted(ready, stopping).catch(() => undefined),
        shutdownDelaySeconds * 1_000,
      );
    return { url: await listener.listen(host, port), replica, ready, drain };
  });
}
