/**
 * Downloads one content from other replicas. chunk-window.ts decides which chunks to request, and holders.ts from whom.
 * - Without any holder, the download asks all replicas again, a limited number of times.
 * - Received bytes are kept, in order, in the store's partial file. The next fetch, in this process or a later one,
 *   resumes there.
 * - The content becomes a blob only once the hash of the whole is verified (T7). If it is wrong, all bytes are
 *   discarded and fetched again.
 * - At a spoke, the hub gives the bytes that no replica gives (S21).
 */

import { createHash, type Hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { transferLimits } from '../../common/limits/transfers.ts';
import { ageOf } from '../../replica/environment/timers.ts';
import type { ByteRange, PartialBlob, Sha256 } from '../blobs/blobs.ts';
import { ChunkWindow, type Wanted } from './chunk-window.ts';
import { Holders } from './holders.ts';
import { type Chunk, encodeMessage, type Holding } from './messages.ts';
import type { HubSource, TransferContext } from './ports.ts';

export type DownloadStatus = 'PROGRESS' | 'COMPLETED' | 'UNAVAILABLE';

export interface Progress {
  readonly status: DownloadStatus;
  /** Bytes. */
  readonly downloaded: number;
}

/** How many chunks may be requested at once, and the pause after each. */
export interface Pace {
  readonly chunks: number;
  readonly pauseMilliseconds: number;
}

interface DownloadOptions extends TransferContext {
  /** Asks all replicas which of them have the content. */
  readonly ask: () => void;
  /** Says how much the download may take from Redis now. */
  readonly pace: () => Pace;
  readonly hub: HubSource | undefined;
  /** Whether another replica has the content. */
  readonly isElsewhere: () => Promise<boolean>;
}

export class Download {
  readonly sha256: Sha256;
  readonly size: number;
  readonly #options: DownloadOptions;
  readonly #watchers = new Set<(progress: Progress) => void>();
  /** Rises when all bytes are discarded and fetched again. */
  attempt = 0;
  #partial: PartialBlob | undefined;
  readonly #holders: Holders;
  /** The replicas that denied having it since all were last asked. */
  readonly #without = new Set<string>();
  #status: DownloadStatus = 'PROGRESS';
  #downloaded = 0;
  #reportedAt = Number.NEGATIVE_INFINITY;
  #reportedBytes = 0;
  #window: ChunkWindow | undefined;
  #hasBegun = false;
  #questions = 0;
  #stalls = 0;
  #timer: Disposable | undefined;
  readonly #stop = new AbortController();
  /** True once the replicas of the site are not asked any more. */
  #hasLeftPeers = false;
  #drops = false;
  /** Wakes the writer: a chunk has arrived, a pause is over, or the download is stopped. */
  #wake: () => void = () => {};

  constructor(sha256: Sha256, size: number, options: DownloadOptions) {
    this.sha256 = sha256;
    this.size = size;
    this.#options = options;
    this.#holders = new Holders(options.random);
  }

  get progress(): Progress {
    return { status: this.#status, downloaded: this.#downloaded };
  }

  /** Calls `changed` at once, then at intervals while the download progresses, and once at its end. */
  watch(changed: (progress: Progress) => void): Disposable {
    changed(this.progress);
    if (this.#status === 'PROGRESS') this.#watchers.add(changed);
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) };
  }

  /** Resolves once the byte at this offset may be read, or the download has ended. */
  beyond(offset: number): Promise<Progress> {
    const isReached = ({ status, downloaded }: Progress) =>
      status !== 'PROGRESS' || (downloaded > offset && offset < this.size - 1);
    return new Promise((resolve) => {
      if (isReached(this.progress)) return resolve(this.progress);
      const watching = this.watch((progress) => {
        if (!isReached(progress)) return;
        watching[Symbol.dispose]();
        resolve(progress);
      });
    });
  }

  /** Reads downloaded bytes. Ends early if they are not a partial any more. */
  read(range: ByteRange): Readable {
    return this.#partial?.read(range) ?? Readable.from([]);
  }

  /** Runs the download to its end and notifies the watchers. Never rejects. */
  async run(): Promise<void> {
    try {
      const isHere = await this.#fetch();
      this.#end(isHere ? 'COMPLETED' : 'UNAVAILABLE');
    } catch (error) {
      this.#options.logger.error({ err: error, sha256: this.sha256 }, 'the bytes of an attachment could not be stored');
      this.#end('UNAVAILABLE');
    }
  }

  /** Ends the download as unavailable; the received bytes stay for a later one. */
  stop(): void {
    this.#stop.abort();
    this.#leavePeers();
  }

  /** Ends the download as unavailable and deletes the received bytes. */
  drop(): void {
    this.#drops = true;
    this.stop();
  }

  answered(from: string, { size }: Holding): void {
    if (this.#window === undefined) return;
    const isFirst = this.#holders.isEmpty;
    if (size === this.size && this.#holders.add(from)) {
      this.#questions = 0;
      if (isFirst) this.#request(this.#window.wanted);
      return;
    }
    this.#without.add(from);
    const owed = this.#holders.owedBy(from, this.#window.wanted);
    this.#holders.delete(from);
    if (owed.length > 0) this.#askOthersFor(owed);
    else if (this.#holders.isEmpty && this.#nobodyHasIt()) this.#leavePeers();
  }

  received(chunk: Chunk): void {
    if (this.#window?.accept(chunk) !== true) return;
    this.#hasBegun = true;
    this.#stalls = 0;
    this.#options.counters.bytesFetched += chunk.bytes.length;
    this.#wait(transferLimits.transferRetryMilliseconds);
    this.#wake();
  }

  async #fetch(): Promise<boolean> {
    for (let attempt = 1; attempt <= transferLimits.transferAttempts; attempt += 1) {
      await using partial = await this.#options.blobs.openPartial(this.sha256);
      this.#partial = partial;
      this.attempt = attempt;
      const sha256 = await this.#hashOfAll(partial);
      if (sha256 === this.sha256) {
        await partial.keep(sha256);
        return true;
      }
      if (sha256 !== undefined) {
        this.#options.logger.warn(
          { sha256: this.sha256, attempt },
          'the fetched bytes have the wrong hash: fetching them again',
        );
        this.#holders.restart();
      }
      if (sha256 !== undefined || this.#drops) await partial.discard();
      if (sha256 === undefined || this.#stop.signal.aborted) break;
    }
    return false;
  }

  /** Undefined if the download was stopped before its end, or nobody gave the rest. */
  async #hashOfAll(partial: PartialBlob): Promise<Sha256 | undefined> {
    const { hub, isElsewhere, counters } = this.#options;
    const { signal } = this.#stop;
    const hash = createHash('sha256');
    for await (const bytes of partial.read()) {
      if (signal.aborted) break;
      hash.update(bytes);
    }
    this.#advanced(partial.size);
    if (hub === undefined || (await isElsewhere())) await this.#askPeers(partial, hash);
    for await (const bytes of hub?.(partial.size, signal) ?? []) {
      counters.bytesFetched += bytes.length;
      await this.#write(partial, hash, bytes);
    }
    return signal.aborted || partial.size < this.size ? undefined : hash.digest('hex');
  }

  async #askPeers(partial: PartialBlob, hash: Hash): Promise<void> {
    this.#window = new ChunkWindow(
      partial.size,
      this.size,
      transferLimits.transferChunkBytes,
      transferLimits.transferWindow,
    );
    if (partial.size < this.size) this.#askEverybody();
    try {
      await this.#fill(partial, this.#window, hash);
    } finally {
      this.#window = undefined;
      this.#timer?.[Symbol.dispose]();
    }
  }

  async #fill(partial: PartialBlob, window: ChunkWindow, hash: Hash): Promise<void> {
    while (partial.size < this.size && !this.#hasLeftPeers) {
      const { chunks, pauseMilliseconds } = this.#options.pace();
      this.#request(window.advance(partial.size, chunks));
      const bytes = window.take(partial.size);
      if (bytes === undefined) {
        await this.#chunkOrStop();
        continue;
      }
      await this.#write(partial, hash, bytes);
      if (pauseMilliseconds > 0 && partial.size < this.size) await this.#pause(pauseMilliseconds);
    }
  }

  async #write(partial: PartialBlob, hash: Hash, bytes: Uint8Array): Promise<void> {
    // Another thread writes them meanwhile.
    const written = partial.append(bytes);
    hash.update(bytes);
    await written;
    this.#advanced(partial.size);
  }

  #leavePeers(): void {
    this.#hasLeftPeers = true;
    this.#wake();
  }

  async #pause(milliseconds: number): Promise<void> {
    using _ = this.#options.timers.after(milliseconds, () => this.#wake());
    await this.#chunkOrStop();
  }

  #chunkOrStop(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
      if (this.#hasLeftPeers) resolve();
    });
  }

  #request(wanted: readonly Wanted[]): void {
    const { sha256 } = this;
    const { id: from } = this.#options;
    for (const chunk of wanted) {
      const holder = this.#holders.choose(chunk);
      if (holder === undefined) return;
      void this.#options.send(holder, encodeMessage({ kind: 'request', from, sha256, ...chunk }));
      this.#wait(transferLimits.transferRetryMilliseconds);
    }
  }

  /** Requests chunks again, which a holder did not send. */
  #askOthersFor(wanted: readonly Wanted[]): void {
    this.#stalls += 1;
    if (this.#stalls > transferLimits.transferStalls) {
      this.#leavePeers();
      return;
    }
    this.#request(wanted);
    this.#askEverybody();
  }

  #askEverybody(): void {
    this.#without.clear();
    this.#questions += 1;
    if (
      this.#questions > (this.#hasBegun ? transferLimits.transferQuestionsOnceBegun : transferLimits.transferQuestions)
    ) {
      this.#leavePeers();
      return;
    }
    this.#options.ask();
    if (this.#holders.isEmpty) this.#wait(transferLimits.locateMilliseconds);
  }

  /** After this time without progress, asks again, or leaves the holders that owe chunks. */
  #wait(milliseconds: number): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#options.timers.after(milliseconds, () => {
      if (this.#downloaded !== this.#reportedBytes) this.#report();
      const wanted = this.#window?.wanted ?? [];
      if (this.#holders.isEmpty) this.#askEverybody();
      else if (wanted.length === 0) this.#wait(milliseconds);
      else {
        this.#holders.leaveDebtors(wanted);
        this.#askOthersFor(wanted);
      }
    });
  }

  #nobodyHasIt(): boolean {
    const peers = this.#options.peers();
    return peers.length > 0 && peers.every((peer) => this.#without.has(peer));
  }

  #advanced(downloaded: number): void {
    this.#downloaded = downloaded;
    if (ageOf(this.#reportedAt, this.#options.timers) >= transferLimits.fetchProgressMilliseconds) this.#report();
  }

  #report(): void {
    this.#reportedAt = this.#options.timers.now();
    this.#reportedBytes = this.#downloaded;
    for (const changed of this.#watchers) changed(this.progress);
  }

  #end(status: 'COMPLETED' | 'UNAVAILABLE'): void {
    this.#status = status;
    if (status === 'COMPLETED') this.#options.counters.fetchesCompleted += 1;
    else if (!this.#drops) this.#options.counters.fetchesUnavailable += 1;
    for (const changed of this.#watchers) changed(this.progress);
    this.#watchers.clear();
  }
}
