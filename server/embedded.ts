/** Tideline within another application, which listens, and ends the process: docs/guide/in-your-application.md. */
import { existsSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { ConfigurationError, FolderInUseError } from '../common/errors.ts';
import { answerError } from '../common/http/answers.ts';
import type { Logger } from '../common/logger.ts';
import { checkDefinitions } from '../definitions/check.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { CollectionSources } from '../definitions/language.ts';
import { loadDefinitions } from '../definitions/load.ts';
import type { BlobStore } from '../uploads/blobs/blob-store.ts';
import type { ServerDefinition } from './config/define-server.ts';
import type { Environment } from './config/kinds.ts';
import type { SettingOptions } from './config/option-types.ts';
import { readOptions, settingNames, unknownOptions } from './config/options.ts';
import { answerFetch } from './http/fetch.ts';
import { timeoutsOf } from './http/listener.ts';
import { pathOf } from './http/request-target.ts';
import { openSystem } from './system.ts';
import { publishingErrors } from './telemetry/failure-channel.ts';
import { openTideline } from './tideline.ts';

export type { BlobInfo, BlobStore, ListedBlob } from '../uploads/blobs/blob-store.ts';
export type { ByteRange, Presentation } from '../uploads/blobs/blobs.ts';
export { defineServer, type ServerDefinition } from './config/define-server.ts';
export type { AppRoute } from './http/app-route-table.ts';
export type { Authenticate, CookieClaims } from './identity/settings.ts';

export interface TidelineOptions extends Omit<SettingOptions, 'blobStore'>, ServerDefinition {
  /** The variables to read settings from, such as `process.env`. An option wins over its variable. */
  readonly env?: Environment | undefined;
  /** Keeps files in place of the data folder: `s3://bucket/prefix`, or an object (docs/guide/blob-stores.md). */
  readonly blobStore?: string | BlobStore | undefined;
  /** What `defineCollections` returns. Without it, the server has only the generic API. */
  readonly collections?: CollectionSources | undefined;
  /** Receives the log, as pino's loggers do; without it, the log goes to standard error. */
  readonly logger?: Logger | undefined;
}

export interface EmbeddedTideline {
  /** Answers requests of node:http, and of what is built on it. Nothing may have read their bodies. */
  readonly handler: (request: IncomingMessage, response: ServerResponse) => void;
  /** Opens WebSockets: a listener for the event `upgrade` of the server. */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
  /** Answers web-standard requests. */
  readonly fetch: (request: Request) => Promise<Response>;
  /**
   * Gives your Node server the timeouts of the standalone server. With Node's own, a proxy answers some requests with
   * 502, and uploads end after five minutes.
   */
  readonly setTimeouts: (server: object) => void;
  /** Resolves once the replica serves; until then, only health and status requests are answered. */
  readonly ready: Promise<void>;
  /**
   * Hands the work to other replicas, and goes on serving. Call it on shutdown, before you close your server.
   * Resolves after `shutdownDelaySeconds`, or once `close` is called.
   */
  readonly drain: () => Promise<void>;
  /** Passes the cookies of this user's open connections to `authenticate` at once, as after a sign-out. */
  readonly reauthenticate: (subject: string) => void;
  /** Refuses new requests, finishes the running ones, flushes, and releases everything. Idempotent. */
  readonly close: () => Promise<void>;
}

/**
 * @throws {ConfigurationError}
 * @throws {DefinitionError}
 * @throws {TidelineError} if the start fails; nothing stays open
 */
export async function createTideline({ collections, logger, ...options }: TidelineOptions): Promise<EmbeddedTideline> {
  const named = (error: unknown) =>
    error instanceof ConfigurationError || error instanceof FolderInUseError
      ? error.naming(settingNames(options))
      : error;
  try {
    const unknown = unknownOptions(options);
    if (unknown.length > 0) throw new ConfigurationError(unknown);
    const configuration = readOptions(options, process.cwd(), existsSync);
    const machine = openSystem(configuration.logLevel);
    const environment = options.env === undefined ? machine.environment : { ...machine.environment, ...options.env };
    const system = { ...machine, environment, logger: logger ?? machine.logger };
    const definitions = await definitionsOf(collections, options.env);
    const tideline = await openTideline(configuration, definitions, system);
    const { drain, reauthenticate, close } = tideline;
    const ready = tideline.ready.catch((error: unknown) => Promise.reject(named(error)));
    // The server logs why it cannot serve, so an application need not await this.
    ready.catch(() => {});
    const mountPath = configuration.publicUrl?.pathname.replace(/\/$/, '') ?? '';
    const handler: EmbeddedTideline['handler'] = (request, response) => {
      request.url = ownUrl(request, mountPath);
      if (request.readableDidRead) refuseReadBody(request, response, system.logger);
      else tideline.handler(request, response);
    };
    const upgrade: EmbeddedTideline['upgrade'] = (request, socket, head) => {
      request.url = ownUrl(request, mountPath);
      tideline.upgrade(request, socket, head);
    };
    const setTimeouts = (server: object) => void Object.assign(server, timeoutsOf(configuration.idleSeconds * 1_000));
    return { handler, upgrade, fetch: answerFetch(handler), setTimeouts, ready, drain, reauthenticate, close };
  } catch (error) {
    throw named(error);
  }
}

async function definitionsOf(collections: CollectionSources | undefined, env: Environment = {}): Promise<Definitions> {
  if (collections !== undefined) return checkDefinitions(collections);
  return await loadDefinitions(env.COLLECTIONS?.trim() || undefined);
}

/** The fault is in the application's order of handlers, so its developer must find it in the log, too. */
function refuseReadBody(request: IncomingMessage, response: ServerResponse, logger: Logger): void {
  const problem = 'a parser has read the body of this request already: let Tideline answer before it';
  publishingErrors(logger).error({ pathname: pathOf(request) }, problem);
  answerError(response, 'INTERNAL_SERVER_ERROR', problem);
}

/**
 * Without the path below which Tideline is mounted. Express takes such paths away itself, and keeps the
 * whole URL beside it.
 */
function ownUrl(request: IncomingMessage, mountPath: string): string {
  const whole = 'originalUrl' in request ? String(request.originalUrl) : (request.url ?? '/');
  return mountPath !== '' && whole.startsWith(`${mountPath}/`) ? whole.slice(mountPath.length) : whole;
}
