/** The attachment service of this replica: its blob store, and the transfer of bytes from and to other replicas. */
import { Readable } from 'node:stream';
import type { Principal } from '../access/principal.ts';
import { AttachmentUnavailableError, ForbiddenError, StoreUnavailableError } from '../common/errors.ts';
import { attachmentLimits } from '../common/limits/attachments.ts';
import type { Channel } from '../replica/gossip/channel.ts';
import type { ByteRange, Presentation } from './blobs/blobs.ts';
import { FaultLog } from './blobs/fault-log.ts';
import { BucketUploads } from './bucket-uploads.ts';
import { checkedStream, hasHash } from './checked-stream.ts';
import { FolderUploads } from './folder-uploads.ts';
import { Holds } from './holds.ts';
import { MovingUploads } from './moving-uploads.ts';
import {
  type Attachment,
  type AttachmentRecord,
  type AttachmentState,
  type Attachments,
  attachmentsPath,
  type FetchEvent,
  fileUrlMark,
  resumablePath,
} from './records/attachments.ts';
import { type ImageBox, parametersOf } from './records/image-box.ts';
import type { ResumableUploads, UploadNotes } from './resumable-uploads.ts';
import { type SignedUrls, signatureParameter } from './signing/signed-urls.ts';
import type { Download } from './transfer/download.ts';
import { readEarly } from './transfer/early-bytes.ts';
import type { HubSource, TransferCounters, TransferOptions } from './transfer/ports.ts';
import { Transfer } from './transfer/transfer.ts';
import { UploadSession } from './upload-session.ts';

/** S21. The hub of a spoke, as far as it keeps the bytes of attachments. Nothing rejects because it is away. */
export interface HubAttachments {
  /** Whether it says that it would give them now. */
  has(record: AttachmentRecord): Promise<boolean>;
  /** Whether it may still need this content from the spoke. */
  mayLack(record: AttachmentRecord): Promise<boolean>;
  /** Undefined if there is no reason to ask it. */
  source(record: AttachmentRecord): HubSource | undefined;
}

export interface AttachmentsOptions extends Omit<TransferOptions, 'id' | 'channel'> {
  /** The replica's id, by which others request bytes. It is known once the replica is ready. */
  readonly id: () => string;
  /** Undefined if there are no other replicas. */
  readonly channel: ((id: string) => Channel) | undefined;
  /** The URL by which clients reach this server; undefined if it is not known. */
  readonly publicUrl: URL | undefined;
  /** Undefined if everybody may read every attachment. */
  readonly openSignedUrls: (() => Promise<SignedUrls>) | undefined;
  /** The maximum size of each uploaded file. */
  readonly maximumUploadBytes: number;
  /** Undefined unless the site is a spoke. */
  readonly hub?: HubAttachments | undefined;
  readonly hasSpokes?: boolean;
}

/** A spoke with one replica downloads like any other, and has nobody to talk to. */
const noChannel: Channel = { send: async () => {}, subscribe: async () => ({ [Symbol.asyncDispose]: async () => {} }) };

/** The parts that need a replica that is ready. */
interface Started {
  readonly transfer: Transfer | undefined;
  readonly signedUrls: SignedUrls | undefined;
}

/** Until `start` resolves, whatever uploads, signs or asks other replicas throws StoreUnavailableError. */
export class AttachmentService implements Attachments {
  readonly #options: AttachmentsOptions;
  readonly #resumable: ResumableUploads;
  readonly #holds: Holds;
  readonly #diskFaults: FaultLog;
  readonly #uploads = new Set<UploadSession>();
  #started: Started | undefined;
  #moving: Promise<void> | undefined;
  #isClosing = false;

  constructor(options: AttachmentsOptions) {
    this.#options = options;
    this.#holds = new Holds(options.blobs);
    this.#diskFaults = new FaultLog(options.logger, 'an upload cannot be written to the disk');
    const { blobs } = options;
    const inFolder = new FolderUploads(blobs);
    const inBucket = blobs.uploadObjects && new BucketUploads(blobs.uploadObjects, blobs);
    this.#resumable = inBucket ? new MovingUploads(inFolder, inBucket, () => this.beginUploads(() => {})) : inFolder;
  }

  /** Call it once the replica is ready. Resolves once the service answers other replicas; Redis may still be away. */
  async start(): Promise<void> {
    const { hub, openSignedUrls } = this.#options;
    const id = this.#options.id();
    const signedUrls = await openSignedUrls?.();
    const channel = this.#options.channel?.(id) ?? (hub && noChannel);
    const transfer = channel && new Transfer({ ...this.#options, id, channel });
    await transfer?.open();
    this.#started = { transfer, signedUrls };
    this.#moving = this.#moveUploads().catch((err: unknown) => {
      this.#options.logger.warn({ err }, 'unfinished uploads stay on the disk until their clients continue them here');
    });
  }

  get isReady(): boolean {
    return this.#started !== undefined;
  }

  /** Undefined without a channel and a hub, and before the start. */
  get counters(): Readonly<TransferCounters> | undefined {
    return this.#started?.transfer?.counters;
  }

  get signedUrls(): SignedUrls | undefined {
    return this.#ready('read').signedUrls;
  }

  get resumable(): ResumableUploads {
    this.#ready('write');
    return this.#resumable;
  }

  /** Whether there may be other replicas, which cannot continue the uploads that begin here. */
  get needsAffinity(): boolean {
    return this.#options.channel !== undefined && !this.#options.blobs.isShared;
  }

  /** Opens a session for the files of one request. @param charge see UploadSession */
  beginUploads(charge: (bytes: number) => void): UploadSession {
    this.#ready('write');
    const { blobs, maximumUploadBytes: maximumFileBytes } = this.#options;
    const failed = (error: unknown) => this.#diskFaults.add(error);
    const session = new UploadSession({ blobs, holds: this.#holds, maximumFileBytes, charge, failed });
    this.#uploads.add(session);
    void session.ended.then(() => this.#uploads.delete(session));
    return session;
  }

  url(attachment: Attachment, principal: Principal, box?: ImageBox): string {
    const { signedUrls } = this;
    const parameters = [
      ...(box === undefined ? [] : [parametersOf(box)]),
      ...(signedUrls === undefined ? [] : [`${signatureParameter}=${signedUrls.sign(attachment, principal)}`]),
    ];
    const plain = this.#urlOf(`${attachmentsPath}/${attachment.id}`);
    return parameters.length === 0 ? plain : `${plain}?${parameters.join('&')}`;
  }

  fileUrl(attachment: Attachment, principal: Principal): string {
    return this.url(attachment, principal) + fileUrlMark;
  }

  /** The URL of an upload that can be resumed, in the form of `url`. */
  uploadUrl(id: string): string {
    return this.#urlOf(`${resumablePath}/${id}`);
  }

  async state(attachment: Attachment): Promise<AttachmentState> {
    if (attachment.isAwaited) return 'NONE';
    const [isElsewhere, isHere] = await Promise.all([this.#isElsewhere(attachment), this.#isHere(attachment.sha256)]);
    if (isHere) return isElsewhere ? 'SYNCED' : 'LOCAL';
    return isElsewhere ? 'REMOTE' : 'NONE';
  }

  async base64({ sha256, size, isAwaited }: Attachment): Promise<string | undefined> {
    if (isAwaited || size > attachmentLimits.base64Bytes) return undefined;
    const bytes = Buffer.allocUnsafe(size);
    const isWhole = (await this.#options.blobs.read(sha256, 0, bytes)) && hasHash(bytes, sha256);
    return isWhole ? bytes.toString('base64') : undefined;
  }

  async open(record: AttachmentRecord, range?: ByteRange): Promise<Readable> {
    const { id, sha256, size } = record;
    const { blobs, logger } = this.#options;
    const stream = await blobs.open(sha256, range);
    if (stream !== undefined) {
      const length = range === undefined ? size : range.end - range.start + 1;
      const hash = length === size && !blobs.checksHashes ? sha256 : undefined;
      return await checkedStream(stream, length, hash, () => {
        logger.error({ sha256 }, 'the stored bytes of an attachment are damaged: upload it again');
        return new AttachmentUnavailableError(id);
      });
    }
    const download = this.#download(record);
    const bytes = download && (await readEarly(download, blobs, range ?? { start: 0, end: size - 1 }));
    if (bytes === undefined) throw this.unavailable(id);
    return Readable.from(bytes, { objectMode: false });
  }

  /** The error for bytes that nobody gives. */
  unavailable(id: string): AttachmentUnavailableError {
    const { hub, hasSpokes } = this.#options;
    return new AttachmentUnavailableError(id, hub ? 'hub' : hasSpokes ? 'spoke' : undefined);
  }

  /** @see Blobs.directUrl */
  async directUrl({ sha256 }: AttachmentRecord, presentation: Presentation): Promise<string | undefined> {
    return await this.#options.blobs.directUrl?.(sha256, presentation);
  }

  async isAvailable(record: AttachmentRecord): Promise<boolean> {
    return (await this.#isHere(record.sha256)) || (await this.#isElsewhere(record));
  }

  async fetch(record: Attachment): Promise<FetchEvent> {
    if (record.isAwaited) return eventOf(record, 'UNAVAILABLE', 0);
    if (await this.#isHere(record.sha256)) return eventOf(record, 'COMPLETED', record.size);
    const download = this.#download(record);
    if (download === undefined) return eventOf(record, 'UNAVAILABLE', 0);
    return eventOf(record, download.progress.status, download.progress.downloaded);
  }

  watchFetch(record: Attachment, notify: (event: FetchEvent) => void): Disposable {
    this.#ready('read');
    let watch: Disposable | undefined;
    let isOver = false;
    const begin = async () => {
      const isHere = (await this.#isHere(record.sha256)) && !record.isAwaited;
      if (isOver) return;
      const download = isHere || record.isAwaited ? undefined : this.#download(record);
      if (download !== undefined) {
        watch = download.watch(({ status, downloaded }) => notify(eventOf(record, status, downloaded)));
      } else if (isHere) notify(eventOf(record, 'COMPLETED', record.size));
      else notify(eventOf(record, 'UNAVAILABLE', 0));
    };
    begin().catch((error: unknown) => {
      this.#options.logger.error({ err: error }, 'the blob store cannot be read');
      if (!isOver) notify(eventOf(record, 'UNAVAILABLE', 0));
    });
    return {
      [Symbol.dispose]() {
        isOver = true;
        watch?.[Symbol.dispose]();
      },
    };
  }

  async evict(record: AttachmentRecord): Promise<void> {
    const { sha256 } = record;
    const { blobs, hub } = this.#options;
    if (hub && !blobs.isShared && (await this.#isHere(sha256)) && (await hub.mayLack(record)))
      throw new ForbiddenError('a spoke keeps a file until its hub says that it has it: evict it when that is so');
    await this.#transfer?.drop(sha256);
    if (!blobs.isShared) await this.#holds.delete(sha256);
  }

  /** Deletes bytes unless a request relies on them. @param keptBefore see Blobs */
  deleteBlob(sha256: string, keptBefore: number): Promise<boolean> {
    return this.#holds.delete(sha256, keptBefore);
  }

  /** Also deletes what a download has left. @throws {StoreUnavailableError} */
  async eraseBlob(sha256: string, erasedAtMilliseconds: number): Promise<void> {
    const { blobs } = this.#options;
    // The transfer may not run yet: a restored site repeats its erasures before this service starts.
    await this.#started?.transfer?.drop(sha256);
    if ((await blobs.partialSize(sha256)) !== undefined) await (await blobs.openPartial(sha256)).discard();
    if (this.#holds.has(sha256)) throw new StoreUnavailableError('an upload of the erased file is under way');
    // Another replica may have taken a new upload of the same bytes since.
    await this.#holds.delete(sha256, blobs.isShared ? erasedAtMilliseconds : undefined);
  }

  get isShared(): boolean {
    return this.#options.blobs.isShared;
  }

  /** A resumable upload keeps its file's name, also after its end. */
  async eraseUploads(isErased: (upload: UploadNotes) => boolean): Promise<void> {
    const { blobs } = this.#options;
    await new FolderUploads(blobs).removeAmong(await blobs.partialNames(), isErased);
    for (const id of (await blobs.uploadObjects?.ids?.()) ?? []) {
      const upload = await this.#resumable.find(id);
      if (upload && isErased(upload)) await upload.remove();
    }
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#moving;
    // Their requests have ended; wait until their files are deleted.
    await Promise.all(Array.from(this.#uploads, ({ ended }) => ended));
    this.#started?.signedUrls?.[Symbol.dispose]();
    await this.#started?.transfer?.close();
  }

  async #moveUploads(): Promise<void> {
    if (!(this.#resumable instanceof MovingUploads)) return;
    for (const name of await this.#options.blobs.partialNames()) if (!this.#isClosing) await this.#resumable.move(name);
  }

  #download(record: AttachmentRecord): Download | undefined {
    return this.#transfer?.download(record.sha256, record.size, this.#options.hub?.source(record));
  }

  async #isElsewhere(record: AttachmentRecord): Promise<boolean> {
    return (await this.#transfer?.isElsewhere(record.sha256)) || ((await this.#options.hub?.has(record)) ?? false);
  }

  get #transfer(): Transfer | undefined {
    return this.#ready('read').transfer;
  }

  #ready(asked: 'read' | 'write'): Started {
    if (this.#started === undefined) throw new StoreUnavailableError('this replica has not caught up yet', {}, asked);
    return this.#started;
  }

  #urlOf(path: string): string {
    return `${this.#options.publicUrl?.href.replace(/\/$/, '') ?? ''}${path}`;
  }

  async #isHere(sha256: string): Promise<boolean> {
    return (await this.#options.blobs.size(sha256)) !== undefined;
  }
}

function eventOf(attachment: Attachment, status: FetchEvent['status'], downloaded: number): FetchEvent {
  return { status, downloaded, total: attachment.size, attachment };
}
