/**
 * S21. A spoke's requests to its hub for the bytes of attachments. They have connections of their own, so no file
 * stands in the way of a write.
 */

import type * as http from 'node:http';
import { pipeline, type Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { linkedFileLimits } from '../../common/limits/linked-sites.ts';
import { transferLimits } from '../../common/limits/transfers.ts';
import type { Logger } from '../../common/logger.ts';
import { pause, type Timers } from '../../replica/environment/timers.ts';
import { owedCollection, owedId } from '../../replica/hub-records/owed-attachments.ts';
import type { Replica } from '../../replica/replica.ts';
import { FaultLog } from '../../uploads/blobs/fault-log.ts';
import { type AttachmentRecord, attachmentsWith } from '../../uploads/records/attachments.ts';
import { fieldsOf } from '../../uploads/records/uploaded-file.ts';
import type { HubAttachments } from '../../uploads/service.ts';
import type { HubSource } from '../../uploads/transfer/ports.ts';
import { wait } from '../jobs/waiting.ts';
import { linkedAttachmentsPath, offsetHeader, textOfWish } from './attachment-paths.ts';
import { agentFor, protocolOf } from './forward-proxy.ts';
import type { HubSettings } from './hub-settings.ts';

export interface HubFilesOptions {
  readonly settings: Pick<HubSettings, 'url' | 'proxy' | 'authorization' | 'name'>;
  readonly replica: Pick<Replica, 'read' | 'hub'>;
  /** Whether the site has stored that its link is down. */
  readonly isOffline: () => boolean;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** What the hub says to the bytes of a file. */
export type Reception =
  | { readonly kind: 'WHOLE' }
  | { readonly kind: 'PART'; readonly offset: number }
  | { readonly kind: 'REFUSED'; readonly status: number; readonly problem: string };

interface Piece {
  readonly offset: number;
  readonly length: number;
  readonly body: Readable | undefined;
}

interface Request {
  readonly method: 'GET' | 'POST' | 'PATCH';
  readonly headers?: http.OutgoingHttpHeaders;
  readonly body?: Readable | string | undefined;
  readonly signal: AbortSignal;
}

interface Question {
  readonly wishes: string[];
  readonly answers: Promise<unknown>;
}

export class HubFiles implements HubAttachments, Disposable {
  readonly isOffline: () => boolean;
  readonly #options: HubFilesOptions;
  readonly #agent: http.Agent;
  readonly #faults: FaultLog;
  /** The one that still gathers wishes. */
  #question: Question | undefined;
  /** When the last question timed out; undefined if it did not. */
  #silentAt: number | undefined;

  constructor(options: HubFilesOptions) {
    this.#options = options;
    this.isOffline = options.isOffline;
    this.#agent = agentFor(options.settings, { keepAlive: true, maxSockets: linkedFileLimits.connections });
    this.#faults = new FaultLog(options.logger, 'the bytes of an attachment could not be fetched from the hub');
  }

  async has({ id }: AttachmentRecord): Promise<boolean> {
    const wish = this.#wishFor(id);
    if (wish === undefined || this.#isSilent) return false;
    if (this.#question === undefined || this.#question.wishes.length >= transferLimits.locateContents) {
      const wishes: string[] = [];
      this.#question = { wishes, answers: this.#ask(wishes) };
    }
    const place = this.#question.wishes.push(wish) - 1;
    const answers = await this.#question.answers;
    return Array.isArray(answers) && answers[place] === true;
  }

  async mayLack(record: AttachmentRecord): Promise<boolean> {
    if (!(await this.has(record))) return true;
    const { replica, settings } = this.#options;
    using view = replica.read();
    for (const id of attachmentsWith(view, record.sha256))
      if (view.get(owedCollection, owedId(id, settings.name))) return true;
    return false;
  }

  source({ id, size }: AttachmentRecord): HubSource | undefined {
    const wish = this.#wishFor(id);
    return wish === undefined ? undefined : (offset, signal) => this.#bytes(wish, offset, size, signal);
  }

  /** Sends a piece of a file. @throws if the connection fails, or the bytes do */
  async send({ id }: AttachmentRecord, { offset, length, body }: Piece, signal: AbortSignal) {
    const headers = { [offsetHeader]: offset, 'content-type': 'application/octet-stream' };
    const request = { method: 'PATCH', headers: { ...headers, 'content-length': length }, body } as const;
    try {
      return await receptionOf(await this.#request(`/${id}`, { ...request, signal }));
    } finally {
      // The hub may answer before it has read all.
      body?.destroy();
    }
  }

  /**
   * Sends the record of an attachment that the hub lacks.
   * @throws if the connection fails
   */
  async sendRecord(record: AttachmentRecord, signal: AbortSignal) {
    const form = new URLSearchParams({ ...fieldsOf(record), size: String(record.size) });
    return await receptionOf(await this.#request(`/${record.id}`, { method: 'POST', body: String(form), signal }));
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }

  /** Otherwise queries would wait for a hub that is away, again and again. */
  get #isSilent(): boolean {
    if (this.#silentAt === undefined) return false;
    const age = Math.abs(this.#options.timers.now() - this.#silentAt);
    return age < linkedFileLimits.questionMilliseconds || this.isOffline();
  }

  /** Undefined if no shared document contains the attachment: the hub never hears of those. */
  #wishFor(attachment: string): string | undefined {
    const { replica } = this.#options;
    using view = replica.read();
    const documents = view.documentsWith(attachment);
    // While the index is being built, the hub looks for a document itself.
    if (documents === undefined) return textOfWish({ attachment, through: { collection: '', id: '' } });
    for (const through of documents)
      if (replica.hub.shares(through.collection)) return textOfWish({ attachment, through });
    return undefined;
  }

  /** Undefined if the hub does not answer. */
  async #ask(wishes: readonly string[]): Promise<unknown> {
    const { timers } = this.#options;
    await pause(timers, transferLimits.locateGatherMilliseconds);
    if (this.#question?.wishes === wishes) this.#question = undefined;
    const late = new AbortController();
    using _ = timers.after(linkedFileLimits.questionMilliseconds, () => late.abort());
    try {
      return await json(await this.#request('', { method: 'POST', body: wishes.join('\n'), signal: late.signal }));
    } catch {
      return undefined;
    } finally {
      this.#silentAt = late.signal.aborted ? timers.now() : undefined;
    }
  }

  /** Gives up at once if nothing comes. Once bytes have come, it goes on after a cut. */
  async *#bytes(wish: string, start: number, size: number, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const { retryMilliseconds, fetchRetries } = linkedFileLimits;
    let retries = 0;
    for (let offset = start; offset < size && !signal.aborted;) {
      try {
        const headers = { range: `bytes=${offset}-` };
        const response = await this.#request(`/${wish}`, { method: 'GET', headers, signal });
        const status = response.statusCode ?? 0;
        if (response.headers['content-range'] !== `bytes ${offset}-${size - 1}/${size}`) {
          response.destroy();
          // These say that the file has not reached the hub, or has left the scope.
          if (status === 404 || status === 409) return;
          throw new Error(`the hub's address answered with the status ${status}, and not with the range asked for`);
        }
        for await (const bytes of response) {
          offset += bytes.length;
          if (offset > size) return;
          retries = fetchRetries;
          yield bytes;
        }
      } catch (error) {
        if (!signal.aborted) this.#faults.add(error);
      }
      if (offset < size && (retries-- === 0 || !(await wait(this.#options.timers, retryMilliseconds, signal)))) return;
    }
  }

  /** It follows no redirect, so the token goes to no other address. */
  #request(path: string, given: Request): Promise<http.IncomingMessage> {
    const { url, authorization } = this.#options.settings;
    const { method, headers, body, signal } = given;
    return new Promise((resolve, reject) => {
      const request = protocolOf(url).request(url + linkedAttachmentsPath + path, {
        ...{ method, signal, agent: this.#agent, headers: { ...headers, authorization } },
        timeout: linkedFileLimits.silenceMilliseconds,
      });
      let isOver = false;
      request.once('response', (response) => {
        isOver = true;
        resolve(response);
      });
      request.once('timeout', () => {
        isOver = true;
        request.destroy(new Error('the hub is silent'));
      });
      request.on('error', (error) => {
        // The hub, or a proxy, may have closed an idle connection just now.
        const isStale = request.reusedSocket && !isOver && !signal.aborted && typeof body !== 'object';
        isOver = true;
        if (isStale) resolve(this.#request(path, given));
        else reject(error);
      });
      if (typeof body === 'object') pipeline(body, request, (error) => error && reject(error));
      else request.end(body);
    });
  }
}

async function receptionOf(response: http.IncomingMessage): Promise<Reception> {
  const { statusCode: status = 0, headers } = response;
  const offset = Number(headers[offsetHeader]);
  let said = '';
  for await (const text of response.setEncoding('utf8')) if (said.length < 1_000) said += text;
  if (status === 204) return { kind: 'WHOLE' };
  if (status === 409 && Number.isSafeInteger(offset) && offset >= 0) return { kind: 'PART', offset };
  // The pages of proxies say nothing of use.
  const remedy = `its proxy must pass PATCH with bodies of ${linkedFileLimits.leastPieceBytes} bytes below ${linkedAttachmentsPath}`;
  const [, problem = `the hub's address answered with the status ${status}: ${remedy}`] =
    /^\{"errors":\[\{"message":"((?:[^"\\]|\\.)*)"/.exec(said) ?? [];
  return { kind: 'REFUSED', status, problem };
}
