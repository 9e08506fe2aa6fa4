/** Single requests to the routes of attachments, with the token of one user. */
import { fileTransferLimits } from '../../common/limits/file-transfers.ts';
import { lineLimits } from '../../common/limits/lines.ts';
import { BatchSize } from '../connection/batch-size.ts';
import type { Connection } from '../connection/connection.ts';
import { probes } from '../connection/documents.ts';
import { failureOf, parsed, SilenceError } from '../connection/http.ts';
import { BlockedError, finalErrors, RequestError, raise } from '../connection/request-error.ts';
import { anySignal, throwIfAborted, unlessAborted } from '../connection/signals.ts';
import type { User } from '../connection/users.ts';
import type { WatchedRequest } from '../connection/watchdog.ts';
import { joined } from './joined.ts';
import { PausedError, type TransferGate } from './transfer-gate.ts';

type Direction = 'up' | 'down';

export interface FileRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PATCH' | 'DELETE';
  /** Below `/attachments/`. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array<ArrayBuffer>;
  /** The bytes of a file that the request sends or asks for. A pause or the signal cuts such a request. */
  readonly piece?: { readonly direction: Direction; readonly bytes: number; readonly signal?: AbortSignal | undefined };
}

export interface FileAnswer {
  readonly status: number;
  readonly headers: Headers;
  /** Of a file. A range that was cut has the bytes that came. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Undefined unless the answer is JSON. */
  readonly json: Readonly<Record<string, unknown>> | undefined;
  /** What the answer means if the caller did not expect it. */
  failure(): Error;
}

const { leastPieceBytes, requestsAtOnce, silenceMilliseconds } = fileTransferLimits;

const address = { href: '/attachments' };

const notPassedOn = (status: number) =>
  new BlockedError(
    finalErrors(
      'NOT_FOUND',
      `/attachments answers ${status}, and not as Tideline does: let proxies and routes pass on all paths below it, with their bodies`,
    ),
  );

export class FileRoute {
  readonly gate: TransferGate;
  readonly #connection: Connection;
  readonly #user: User;
  readonly #signal: AbortSignal;
  readonly #waiting: (() => void)[] = [];
  readonly #sizes = { up: new BatchSize(), down: new BatchSize() };
  /** By method and path, how often a request has stalled since its last answer. */
  readonly #stalls = new Map<string, number>();
  #running = 0;

  constructor(connection: Connection, user: User, signal: AbortSignal, gate: TransferGate) {
    this.gate = gate;
    this.#connection = connection;
    this.#user = user;
    this.#signal = signal;
  }

  get isConnected(): boolean {
    return this.#connection.status.get().isConnected;
  }

  /** The size of the next piece: what the network has lately transferred in a few seconds. */
  pieceBytes(direction: Direction): number {
    return Math.max(leastPieceBytes, Math.floor(this.#sizes[direction].bytesAt(performance.now())));
  }

  /** One small request to the GraphQL endpoint. @throws unless it passes */
  probe(): Promise<unknown> {
    const options = { user: this.#user, signal: this.#signal, isPrompt: true, waiting: raise, failed: raise };
    return this.#connection.request(probes.typename, {}, options);
  }

  /** @throws {RequestError} another user is signed in @throws {PausedError} @throws {Error} there is no answer */
  async send(request: FileRequest): Promise<FileAnswer> {
    if (this.#running < requestsAtOnce) this.#running += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await this.#measure(request);
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#running -= 1;
    }
  }

  async #measure({ piece, ...request }: FileRequest): Promise<FileAnswer> {
    if (piece === undefined) return await this.#watch(request, []);
    const passage = this.gate.signal;
    const throwIfCut = () => {
      throwIfAborted(piece.signal);
      if (passage.aborted) throw new PausedError();
    };
    throwIfCut();
    const size = this.#sizes[piece.direction];
    const shrink = () => size.failed(Math.max(piece.bytes, 2 * leastPieceBytes));
    const sentAt = performance.now();
    try {
      const answer = await this.#watch(request, piece.signal ? [passage, piece.signal] : [passage]);
      if (answer.status < 300) size.answered((request.body ?? answer.bytes).length, sentAt, performance.now());
      // Firewalls refuse a large body with all kinds of statuses.
      else if (request.body && !isOfTideline(answer)) shrink();
      return answer;
    } catch (error) {
      throwIfCut();
      if (request.body || error instanceof SilenceError) shrink();
      throw error;
    }
  }

  async #watch(request: FileRequest, cuts: readonly AbortSignal[]): Promise<FileAnswer> {
    const key = `${request.method} ${request.path}`;
    const stalls = this.#stalls.get(key) ?? 0;
    const mostMilliseconds = silenceMilliseconds * (1 + stalls);
    const watched = this.#connection.watchdog.watch({ bytes: request.body?.length, stalls, mostMilliseconds });
    try {
      const answer = await this.#exchange(request, watched, anySignal([this.#signal, watched.signal, ...cuts]));
      this.#stalls.delete(key);
      return answer;
    } catch (error) {
      if (watched.hasStalled) this.#stalls.set(key, stalls + 1);
      const wasSilent = performance.now() - watched.heardAt >= lineLimits.quietMilliseconds;
      throw wasSilent && !(error instanceof RequestError) ? new SilenceError(address, watched.hasStalled) : error;
    } finally {
      watched.end();
    }
  }

  async #exchange({ path, ...init }: FileRequest, watched: WatchedRequest, signal: AbortSignal): Promise<FileAnswer> {
    // The browser's cache would keep a file after the right to read it has ended.
    const response = await this.#connection.fetchAs(this.#user, `attachments/${path}`, {
      ...init,
      cache: 'no-store',
      signal,
    });
    watched.heard();
    const { ok, status, headers } = response;
    const isFile = ok && !path.startsWith('uploads');
    const bytes = isFile ? await bytesOf(response, watched, signal) : new Uint8Array();
    const json = isFile ? undefined : parsed<Record<string, unknown>>(await unlessAborted(response.text(), signal));
    const failure = () => {
      const error = failureOf(address, response, json);
      const isNotFound = error instanceof RequestError && error.code === 'NOT_FOUND';
      // A proxy's limit on bodies says nothing about this file, and its operator can raise it.
      const isProxyLimit = status === 413 && !isOfTideline({ headers, json });
      return isNotFound || isProxyLimit ? notPassedOn(status) : error;
    };
    return { status, headers, bytes, json, failure };
  }
}

async function bytesOf(
  response: Response,
  watched: WatchedRequest,
  signal: AbortSignal,
): Promise<Uint8Array<ArrayBuffer>> {
  // React Native has no streams.
  const reader = response.body?.getReader?.();
  if (reader === undefined) return new Uint8Array(await response.arrayBuffer());
  const read = () => unlessAborted(reader.read(), signal);
  const parts: Uint8Array[] = [];
  try {
    for (let part = await read(); !part.done; part = await read()) {
      watched.heard();
      parts.push(part.value);
    }
  } catch (error) {
    if (response.status !== 206 || parts.length === 0) throw error;
  }
  return joined(parts);
}

/** Whether the refusal of an upload's request comes from the server, and not from a proxy. */
export const isOfTideline = ({ headers, json }: Pick<FileAnswer, 'headers' | 'json'>): boolean =>
  headers.has('tus-resumable') || Array.isArray(json?.errors);

/** Whether the server has judged this very file. Anything else may pass. */
export const isRefusal = (error: unknown): error is RequestError =>
  error instanceof RequestError &&
  !(error instanceof BlockedError) &&
  !error.isTemporary &&
  error.code !== 'INTERNAL_SERVER_ERROR';
