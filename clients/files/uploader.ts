/**
 * Uploads the files that only the device has, by the tus protocol, one piece after the other. The file with the least
 * left goes first, so a film delays no photo.
 *
 * No tus library fits: uploads must follow the connection's current user, server and backoff, read their bytes through
 * the client's storage, and use no API that React Native lacks.
 */

import { deviceFileLimits } from '../../common/limits/devices.ts';
import { fileTransferLimits } from '../../common/limits/file-transfers.ts';
import { base64UrlOf } from '../../common/utf8.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import { finalErrors, RequestError, temporaryErrors } from '../connection/request-error.ts';
import type { Status } from '../connection/status.ts';
import { dropIfErased, lastErasureAt } from './attached-files.ts';
import { Backoff } from './backoff.ts';
import type { FileCache } from './file-cache.ts';
import type { FileEntry, OwnFile } from './file-entries.ts';
import { type FileAnswer, type FileRequest, type FileRoute, isOfTideline, isRefusal } from './file-route.ts';
import { isOnlyHere } from './file-states.ts';
import type { FileStore } from './file-store.ts';
import { Obstacles } from './obstacles.ts';
import { PausedError } from './transfer-gate.ts';

type Upload = FileEntry & { readonly own: OwnFile };

export interface UploaderOptions {
  readonly store: FileStore;
  readonly cache: FileCache;
  readonly route: FileRoute;
  readonly status: Status;
  readonly signal: AbortSignal;
  isLeader(): boolean;
}

const { chunkBytes } = deviceFileLimits;
const { leastPieceBytes } = fileTransferLimits;

/** Without a bucket, only one replica has an upload. After so many pieces that found another, HEAD looks for it. */
const mostMissedPieces = 6;

/** The upload then begins anew. Hundreds of pieces meet long runs of bad luck, so the search grows with the loss. */
const mostMisses = (sent: number): number => mostMissedPieces + Math.min(60, sent / leastPieceBytes);

const tooLarge = ({ filename = 'a file', size }: RecordFields) =>
  new RequestError(
    finalErrors('PAYLOAD_TOO_LARGE', `${filename} has ${size} bytes, which is too much: raise MAX_UPLOAD_BYTES`),
  );

const notStored = () =>
  new RequestError(temporaryErrors('STORE_UNAVAILABLE', 'the server cannot store files now: the upload goes on later'));

function tusMetadata(
  attachment: string,
  { fields: { filename, contentType, metadata }, lastErasure }: OwnFile,
): string {
  const values = { filetype: contentType, idFrom: 'filetype', metadata, ...(filename && { filename }) };
  const base64Of = (text: string) => base64UrlOf(text).replace(/-/g, '+').replace(/_/g, '/');
  return Object.entries({ ...values, attachment, lastErasure: String(lastErasure) })
    .map(([key, value]) => `${key} ${base64Of(value)}`)
    .join();
}

export class Uploader {
  readonly backoff: Backoff;
  readonly #options: UploaderOptions;
  /** The ids of the files that were added here. */
  readonly #own = new Set<string>();
  /** The ids of the files that the server may have to erase. */
  readonly #discarded = new Set<string>();
  /** The uploads of which the server has just the bytes that their entries say. */
  readonly #inStep = new Set<string>();
  /** By id, how often in a row the upload has failed while the server answers. Such a file lets the others go first. */
  readonly #faults = new Map<string, number>();
  readonly #obstacles: Obstacles;
  #misses = 0;
  /** Half of the last piece that a proxy has refused as too large. */
  #mostPieceBytes: number = chunkBytes;
  /** Whether a proxy turns HEAD into GET, as nginx does if it has a cache. */
  #isHeadLost = false;
  #isRunning = false;
  /** Resolves when the loop has ended. */
  ended: Promise<void> = Promise.resolve();

  constructor(options: UploaderOptions) {
    this.#options = options;
    this.#obstacles = new Obstacles(options.route, options.signal);
    this.backoff = new Backoff(options.signal);
  }

  /** The files that the server lacks, and has not refused. */
  get due(): readonly Upload[] {
    const entries = Array.from(this.#own, (id) => this.#options.store.entries.get(id));
    return entries.filter(isOnlyHere).filter(({ own }) => own.errors === undefined);
  }

  get nextDiscarded(): Upload | undefined {
    const [id = ''] = this.#discarded;
    const entry = this.#options.store.entries.get(id);
    return entry?.own && { ...entry, own: entry.own };
  }

  changed(id: string): void {
    const own = this.#options.store.entries.get(id)?.own;
    if (own && !own.isAttached) this.#own.add(id);
    else this.#own.delete(id);
    if (own?.discardedFor) this.#discarded.add(id);
    else this.#discarded.delete(id);
    if (own) this.wake();
    if (!own || own.errors) this.#obstacles.forget(id);
  }

  wake(): void {
    if (!this.#isRunning) this.ended = this.#run();
  }

  #next(): Upload | undefined {
    const { signal, isLeader, route } = this.#options;
    const costOf = ({ id, size, own }: Upload) =>
      (this.#faults.get(id) ?? 0) * 2 ** 40 + size - (own.upload?.sent ?? 0);
    if (signal.aborted || !isLeader()) return undefined;
    if (route.gate.isPaused) return this.nextDiscarded;
    let next: Upload | undefined;
    for (const one of this.due) if (!next || costOf(one) < costOf(next)) next = one;
    return next ?? this.nextDiscarded;
  }

  async #run(): Promise<void> {
    const { status } = this.#options;
    this.#isRunning = true;
    for (let upload = this.#next(); upload !== undefined; upload = this.#next()) {
      try {
        this.#obstacles.sending(upload.id);
        await this.#step(upload);
        // The requests that begin an upload or ask for its offset may pass while each piece fails.
        if (this.#standsStill(upload)) continue;
        this.#faults.delete(upload.id);
        this.#obstacles.forget(upload.id);
        this.backoff.succeeded();
        status.set({ error: undefined });
      } catch (error) {
        await this.#failed(upload, error);
      }
    }
    status.set({ error: undefined });
    this.#inStep.clear();
    this.#faults.clear();
    this.#mostPieceBytes = chunkBytes;
    this.#isRunning = false;
  }

  #standsStill({ id, own }: Upload): boolean {
    const present = this.#options.store.entries.get(id)?.own?.upload;
    return present?.sent === (own.upload?.sent ?? 0);
  }

  async #failed(upload: Upload, error: unknown): Promise<void> {
    const { id, size, own } = upload;
    this.#inStep.delete(id);
    if (error instanceof PausedError) return this.#obstacles.forget(id);
    const verdict = this.#obstacles.judge({ id, size, loaded: own.upload?.sent ?? 0 }, error);
    if (isRefusal(verdict) && (await this.#refuse(upload, verdict))) return;
    if (verdict) this.#faults.set(id, (this.#faults.get(id) ?? 0) + 1);
    this.#options.status.set({ error: verdict });
    await this.backoff.failed(error);
  }

  /** A retry goes on from the bytes that came before a block. @returns whether the refusal is stored */
  async #refuse({ id, own }: Upload, error: RequestError): Promise<boolean> {
    const { errors } = error.code === 'PAYLOAD_TOO_LARGE' ? tooLarge(own.fields) : error;
    const upload = error.code === 'REQUEST_BLOCKED' ? own.upload : undefined;
    const stored = this.#options.store.changeOwn(id, { upload, discardedFor: undefined, errors });
    return await stored.then(
      () => true,
      () => false,
    );
  }

  async #step({ id, size, own }: Upload): Promise<void> {
    if (own.discardedFor) return await this.#discard(id, own.discardedFor, own.uploaded?.token);
    const { store, route } = this.#options;
    const { upload, lastErasure } = own;
    if (lastErasure === undefined) return await store.changeOwn(id, { lastErasure: await lastErasureAt(route, id) });
    if (upload === undefined) return await this.#create(id, own);
    const { name, sent } = upload;
    const path = `uploads/${name}`;
    let answer: FileAnswer | undefined;
    if (!this.#inStep.has(id)) answer = await this.#askOffset(path);
    else if (sent < size) answer = await this.#sendPiece(id, path, sent);
    else answer = await this.#send({ method: 'GET', path });
    if (answer === undefined) return;

    const { status, headers, json } = answer;
    const offset = headers.get('upload-offset');
    const isMissed = (status === 404 || status === 410) && isOfTideline(answer);
    if (isMissed) return await this.#missed(id, sent);
    this.#misses = 0;
    if (status === 409) throw new Error('another request has continued the upload');
    if (json === undefined && (status === 423 || status >= 500) && isOfTideline(answer)) throw notStored();
    if (status < 300 && typeof json?.id === 'string') return await this.#finish(id, json.id, headers);
    if (status >= 300 || offset === null) throw answer.failure();
    this.#inStep.add(id);
    await store.changeOwn(id, { upload: { name, sent: Number(offset) } });
  }

  async #askOffset(path: string): Promise<FileAnswer> {
    // Some firewalls refuse this header, so only a request that needs it has it.
    if (this.#isHeadLost)
      return await this.#send({ method: 'HEAD', path, headers: { 'x-http-method-override': 'HEAD' } });
    const answer = await this.#send({ method: 'HEAD', path });
    const isJson = answer.headers.get('content-type')?.startsWith('application/json') === true;
    this.#isHeadLost = isJson && (answer.status === 200 || answer.status === 404);
    return this.#isHeadLost ? await this.#askOffset(path) : answer;
  }

  /** @returns undefined if the file is gone, or a smaller piece must follow */
  async #sendPiece(id: string, path: string, sent: number): Promise<FileAnswer | undefined> {
    const { store, route } = this.#options;
    const chunk = await store.chunk(id, Math.floor(sent / chunkBytes));
    if (chunk === undefined) return undefined;
    const start = sent % chunkBytes;
    const body = chunk.subarray(start, start + Math.min(route.pieceBytes('up'), this.#mostPieceBytes));
    const headers = { 'content-type': 'application/offset+octet-stream', 'upload-offset': String(sent) };
    const answer = await this.#send({
      method: 'PATCH',
      path,
      headers,
      body,
      piece: { direction: 'up', bytes: body.length },
    });
    if (answer.status !== 413 || isOfTideline(answer) || body.length <= leastPieceBytes) return answer;
    this.#mostPieceBytes = Math.max(leastPieceBytes, Math.floor(body.length / 2));
    return undefined;
  }

  async #missed(id: string, sent: number): Promise<void> {
    this.#misses += 1;
    // The probes beside slow pieces can fall into step with a round robin, which a further request shifts.
    if (this.#inStep.has(id) && this.#misses > 1 && Math.random() < 0.5) await this.#options.route.probe();
    if (this.#misses >= mostMissedPieces) this.#inStep.delete(id);
    if (this.#misses < mostMisses(sent)) return;
    this.#misses = 0;
    await this.#options.store.changeOwn(id, { upload: undefined });
    // The next attempt may end the same way, so it must wait.
    if (sent === 0) throw new Error('the server loses the upload');
  }

  /** If a proxy refuses the request, the upload is left to expire. */
  async #discard(id: string, documents: readonly DocumentName[], token: string | undefined): Promise<void> {
    const { store, cache } = this.#options;
    const isUnused = () => !cache.named.has(id) && !cache.inRows.has(id);
    for (const document of documents) {
      if (!isUnused() || !store.entries.get(id)?.own?.discardedFor) break;
      const path = `uploads/${id}?collection=${encodeURIComponent(document.collection)}&id=${encodeURIComponent(document.id)}`;
      const headers: Record<string, string> = token === undefined ? {} : { 'causality-token': token };
      const { status, failure } = await this.#send({ method: 'DELETE', path, headers });
      if (status === 401 || status === 429 || status >= 500) throw failure();
      if (status === 204) await cache.drop(id, ({ own }) => isUnused() && (!own || own.discardedFor !== undefined));
    }
    await store.changeOwn(id, { discardedFor: undefined });
    await cache.free(id);
  }

  async #create(id: string, own: OwnFile): Promise<void> {
    const { store, cache, route } = this.#options;
    const headers = { 'upload-length': String(own.fields.size), 'upload-metadata': tusMetadata(id, own) };
    const answer = await this.#send({ method: 'POST', path: 'uploads', headers });
    if (answer.status === 410) await dropIfErased(cache, route, id);
    if (!store.entries.has(id)) return;
    const name = /\/([0-9a-f]{64})$/.exec(answer.headers.get('location') ?? '')?.[1];
    if (answer.status !== 201 || name === undefined) throw answer.failure();
    this.#inStep.add(id);
    await store.changeOwn(id, { upload: { name, sent: 0 } });
  }

  async #finish(id: string, recorded: string, headers: Headers): Promise<void> {
    const problem = 'the bytes that the server got are not those of this file: add it again';
    if (recorded !== id) throw new RequestError(finalErrors('BAD_USER_INPUT', problem));
    this.#inStep.delete(id);
    const uploaded = { at: Date.now(), token: headers.get('causality-token') ?? undefined };
    const { store } = this.#options;
    // The user has added the file again meanwhile, so the next step must first ask the server for its last erasure.
    if (store.entries.get(id)?.own?.lastErasure === undefined) return;
    await store.changeOwn(id, { upload: undefined, uploaded });
  }

  #send(request: FileRequest): Promise<FileAnswer> {
    return this.#options.route.send({ ...request, headers: { ...request.headers, 'tus-resumable': '1.0.0' } });
  }
}
