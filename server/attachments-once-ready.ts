/** Attachments that open once the replica is ready, and are unavailable until then. */
import type { Principal } from '../access/principal.ts';
import { StoreUnavailableError } from '../common/errors.ts';
import type { Replica } from '../replica/replica.ts';
import type { Presentation } from '../uploads/blobs/blobs.ts';
import type { Attachment, AttachmentRecord, FetchEvent } from '../uploads/records/attachments.ts';
import type { ImageBox } from '../uploads/records/image-box.ts';
import type { AttachmentService } from '../uploads/service.ts';

export class AttachmentsOnceReady implements AttachmentService {
  /** Rejects if the replica will never be ready. */
  readonly opened: Promise<void>;
  #service: AttachmentService | undefined;
  #isClosed = false;

  constructor(replica: Replica, open: () => Promise<AttachmentService>) {
    this.opened = replica.ready.then(async () => {
      // A replica that is closed during its start never becomes ready, and does not report it in any other way.
      if (this.#isClosed) throw new StoreUnavailableError('this replica is stopping');
      this.#service = await open();
    });
  }

  get isOpen(): boolean {
    return this.#service !== undefined;
  }

  get counters(): AttachmentService['counters'] {
    return this.#service?.counters;
  }

  get signedUrls() {
    return this.#current().signedUrls;
  }

  get resumable() {
    return this.#current('write').resumable;
  }

  url(attachment: Attachment, principal: Principal, box?: ImageBox) {
    return this.#current().url(attachment, principal, box);
  }

  uploadUrl(id: string) {
    return this.#current().uploadUrl(id);
  }

  state(record: AttachmentRecord) {
    return this.#current().state(record);
  }

  base64(record: AttachmentRecord) {
    return this.#current().base64(record);
  }

  isAvailable(record: AttachmentRecord) {
    return this.#current().isAvailable(record);
  }

  open(record: AttachmentRecord, range?: { start: number; end: number }) {
    return this.#current().open(record, range);
  }

  openFile(record: AttachmentRecord) {
    return this.#current().openFile(record);
  }

  directUrl(record: AttachmentRecord, presentation: Presentation) {
    return this.#current().directUrl(record, presentation);
  }

  fetch(record: Attachment) {
    return this.#current().fetch(record);
  }

  watchFetch(record: Attachment, notify: (event: FetchEvent) => void) {
    return this.#current().watchFetch(record, notify);
  }

  evict(record: AttachmentRecord) {
    return this.#current().evict(record);
  }

  deleteBlob(sha256: string, keptBefore: number) {
    return this.#current().deleteBlob(sha256, keptBefore);
  }

  beginUploads(charge: (bytes: number) => void) {
    return this.#current('write').beginUploads(charge);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#service?.close();
  }

  #current(asked: 'read' | 'write' = 'read'): AttachmentService {
    if (this.#service === undefined) throw new StoreUnavailableError('this replica has not caught up yet', {}, asked);
    return this.#service;
  }
}
