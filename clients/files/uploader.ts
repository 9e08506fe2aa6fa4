/**
 * Uploads the files that only the device has, by the tus protocol, one chunk after the other. The file with the least
 * left goes first, so a film delays no photo.
 */

import { deviceFileLimits } from '../../common/limits/devices.ts';
import { base64UrlOf } from '../../common/utf8.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import type { Status } from '../connection/status.ts';
import { dropIfErased, lastErasureAt } from './attached-files.ts';
import { Backoff } from './backoff.ts';
import type { FileCache } from './file-cache.ts';
import { type FileAnswer, type FileRequest, type FileRoute, isRefusal } from './file-route.ts';
import { type FileEntry, type FileStore, isOnlyHere, type OwnFile } from './file-store.ts';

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

/** Without a bucket, only one replica has an upload. After so many requests that found another, it begins anew. */
const mostMisses = 6;

const tooLarge = ({ filename = 'a file', size }: RecordFields) =>
  new RequestError(
    finalErrors(
      'PAYLOAD_TOO_LARGE',
      `${filename} has ${size} bytes, which is too much: raise MAX_UPLOAD_BYTES, and let proxies take ${chunkBytes} bytes at once`,
    ),
  );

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
  /** X48. The ids of the files that the server may have to erase. */
  readonly #discarded = new Set<string>();
  /** The uploads of which the server has just the bytes that their entries say. */
  readonly #inStep = new Set<string>();
  /** By id, how often in a row the server has answered with a fault. Such a file lets the others go first. */
  readonly #faults = new Map<string, number>();
  #misses = 0;
  #isRunning = false;
  /** Resolves when the loop has ended. */
  ended: Promise<void> = Promise.resolve();

  constructor(options: UploaderOptions) {
    this.#options = options;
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
  }

  wake(): void {
    if (!this.#isRunning) this.ended = this.#run();
  }

  #next(): Upload | undefined {
    const { signal, isLeader } = this.#options;
    const costOf = ({ id, size, own }: Upload) =>
      (this.#faults.get(id) ?? 0) * 2 ** 40 + size - (own.upload?.sent ?? 0);
    if (signal.aborted || !isLeader()) return undefined;
    let next: Upload | undefined;
    for (const one of this.due) if (!next || costOf(one) < costOf(next)) next = one;
    return next ?? this.nextDiscarded;
  }

  async #run(): Promise<void> {
    const { status } = this.#options;
    this.#isRunning = true;
    for (let upload = this.#next(); upload !== undefined; upload = this.#next()) {
      try {
        await this.#step(upload).catch((error: unknown) => this.#failed(upload, error));
        // The request for the offset may pass while each chunk fails.
        if (this.#standsStill(upload)) continue;
        this.#faults.delete(upload.id);
        this.backoff.succeeded();
        status.set({ error: undefined });
      } catch (error) {
        status.set({ error: error instanceof RequestError ? error : undefined });
        await this.backoff.failed(error);
      }
    }
    status.set({ error: undefined });
    this.#inStep.clear();
    this.#isRunning = false;
  }

  #standsStill({ id, own }: Upload): boolean {
    return own.upload !== undefined && this.#options.store.entries.get(id)?.own?.upload?.sent === own.upload.sent;
  }

  /** @throws the error, unless it is final */
  async #failed({ id, own }: Upload, error: unknown): Promise<void> {
    this.#inStep.delete(id);
    if (!isRefusal(error)) throw error;
    const { errors } = error.code === 'PAYLOAD_TOO_LARGE' ? tooLarge(own.fields) : error;
    await this.#options.store.changeOwn(id, { upload: undefined, discardedFor: undefined, errors });
  }

  async #step({ id, size, own }: Upload): Promise<void> {
    if (own.discardedFor) return await this.#discard(id, own.discardedFor, own.uploaded?.token);
    const [{ store, route }, { upload, lastErasure }] = [this.#options, own];
    if (lastErasure === undefined) return await store.changeOwn(id, { lastErasure: await lastErasureAt(route, id) });
    if (upload === undefined) return await this.#create(id, own);
    const [{ name, sent }, path] = [upload, `uploads/${upload.name}`];
    let answer: FileAnswer;
    if (!this.#inStep.has(id)) answer = await this.#send(id, { method: 'HEAD', path });
    else if (sent < size) {
      const body = (await store.chunk(id, Math.floor(sent / chunkBytes)))?.subarray(sent % chunkBytes);
      if (body === undefined) return;
      const headers = { 'content-type': 'application/offset+octet-stream', 'upload-offset': String(sent) };
      answer = await this.#send(id, { method: 'PATCH', path, headers, body });
    } else answer = await this.#send(id, { method: 'GET', path });

    const [{ status, headers, json }, offset] = [answer, answer.headers.get('upload-offset')];
    const isMissed = status === 404 || status === 410;
    this.#misses = isMissed ? this.#misses + 1 : 0;
    if (isMissed) return this.#misses % mostMisses > 0 ? undefined : await store.changeOwn(id, { upload: undefined });
    // Another tab has continued the upload, or the replica is busy with it.
    if (status === 409 || status === 423) throw new Error(`the upload answers ${status}`);
    if (status < 300 && typeof json?.id === 'string') return await this.#finish(id, json.id, headers);
    if (status >= 300 || offset === null) throw answer.failure();
    this.#inStep.add(id);
    await store.changeOwn(id, { upload: { name, sent: Number(offset) } });
  }

  /** X48. If an earlier release or a proxy refuses the request, the upload is left to expire. */
  async #discard(id: string, documents: readonly DocumentName[], token: string | undefined): Promise<void> {
    const { store, cache } = this.#options;
    const isUnused = () => !cache.named.has(id) && !cache.inRows.has(id);
    for (const document of documents) {
      if (!isUnused() || !store.entries.get(id)?.own?.discardedFor) break;
      const path = `uploads/${id}?collection=${encodeURIComponent(document.collection)}&id=${encodeURIComponent(document.id)}`;
      const headers: Record<string, string> = token === undefined ? {} : { 'causality-token': token };
      const { status, failure } = await this.#send(id, { method: 'DELETE', path, headers });
      if (status === 401 || status === 429 || status >= 500) throw failure();
      if (status === 204) await cache.drop(id, ({ own }) => isUnused() && (!own || own.discardedFor !== undefined));
    }
    await store.changeOwn(id, { discardedFor: undefined });
  }

  async #create(id: string, own: OwnFile): Promise<void> {
    const { store, cache, route } = this.#options;
    const headers = { 'upload-length': String(own.fields.size), 'upload-metadata': tusMetadata(id, own) };
    const answer = await this.#send(id, { method: 'POST', path: 'uploads', headers });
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
    // X46. The user has added the file again meanwhile, so the next step asks first.
    if (store.entries.get(id)?.own?.lastErasure === undefined) return;
    await store.changeOwn(id, { upload: undefined, uploaded });
  }

  async #send(id: string, request: FileRequest): Promise<FileAnswer> {
    const headers = { ...request.headers, 'tus-resumable': '1.0.0' };
    const answer = await this.#options.route.send({ ...request, headers });
    if (answer.status === 500) this.#faults.set(id, (this.#faults.get(id) ?? 0) + 1);
    return answer;
  }
}
