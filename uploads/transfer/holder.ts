/**
 * Serves local contents to other replicas.
 *
 * A chunk is served to any replica that requests it by content and offset; no state is kept per requester. At most
 * transferLimits.servedAtOnce requests are read and sent at once and transferLimits.servedWaiting wait; more are
 * dropped, as they will be repeated.
 */
import { transferLimits } from '../../common/limits/transfers.ts';
import type { Sha256 } from '../blobs/blobs.ts';
import { type ChunkRequest, checksumBytes, chunkHeadBytes, encodeMessage, type Holding } from './messages.ts';
import type { TransferContext } from './ports.ts';

export class Holder {
  readonly #options: TransferContext;
  /** By request: one that is repeated while it waits is served once. */
  readonly #waiting = new Map<string, () => Promise<void>>();
  readonly #serving = new Set<Promise<void>>();
  /** Reused buffers: otherwise a large content would create garbage of its own size faster than it is collected. */
  readonly #frames: Buffer[] = [];
  #closed = false;

  constructor(options: TransferContext) {
    this.#options = options;
  }

  answer(to: string, contents: readonly Sha256[]): void {
    this.#enqueue(`${to} ${contents.join()}`, async () => {
      const holdings: Holding[] = [];
      for (const sha256 of contents) holdings.push({ sha256, size: await this.#options.blobs.size(sha256) });
      if (holdings.length > 0) await this.#answer(to, holdings);
    });
  }

  serve(to: string, { sha256, offset, length }: ChunkRequest): void {
    this.#enqueue(`${to} ${sha256} ${offset} ${length}`, async () => {
      const { id: from, blobs, send, counters } = this.#options;
      const head = chunkHeadBytes(from);
      const frame = this.#frames.pop() ?? Buffer.allocUnsafe(head + transferLimits.transferChunkBytes + checksumBytes);
      const bytes = frame.subarray(head, head + length);
      if (await blobs.read(sha256, offset, bytes)) {
        const isSent = await send(to, encodeMessage({ kind: 'chunk', from, sha256, offset, bytes }, frame));
        // A message that could not be handed over may still be in transit: do not reuse its frame.
        if (isSent) this.#frames.push(frame);
        counters.bytesServed += length;
        return;
      }
      this.#frames.push(frame);
      await this.#answer(to, [{ sha256, size: await blobs.size(sha256) }]);
    });
  }

  /** Stops serving; resolves when the requests in progress are done. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#waiting.clear();
    await Promise.all(this.#serving);
  }

  async #answer(to: string, holdings: readonly Holding[]): Promise<void> {
    await this.#options.send(to, encodeMessage({ kind: 'answer', from: this.#options.id, holdings }));
  }

  #enqueue(what: string, serve: () => Promise<void>): void {
    if (this.#closed || this.#waiting.has(what)) return;
    if (this.#waiting.size >= transferLimits.servedWaiting) {
      this.#options.counters.requestsDropped += 1;
      return;
    }
    this.#waiting.set(what, serve);
    this.#serveWaiting();
  }

  #serveWaiting(): void {
    for (const [what, serve] of this.#waiting) {
      if (this.#serving.size >= transferLimits.servedAtOnce) return;
      this.#waiting.delete(what);
      const serving = serve()
        .catch((error: unknown) => {
          this.#options.logger.error({ err: error }, 'an attachment could not be read for another replica');
        })
        .finally(() => {
          this.#serving.delete(serving);
          this.#serveWaiting();
        });
      this.#serving.add(serving);
    }
  }
}
