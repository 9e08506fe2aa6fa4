/**
 * Uploads that outlive their connection, and the process. Each consists of two partials of the blob store: the
 * bytes, and notes: what the client said at the start and, at the end, the attachment. An upload ends in steps that
 * can be repeated: the attachment is recorded, it is noted, and the bytes become a blob. So it ends once, wherever a
 * crash interrupts it.
 */
import { createHash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import type { BlobStore, PartialBlob } from './blobs/blobs.ts';

/** What a client said at the start of an upload. */
export interface UploadPlan {
  /** Bytes; undefined until the client knows it. */
  readonly size: number | undefined;
  /** Who uploads it; null if nobody is signed in. Others do not see the upload. */
  readonly subject: string | null;
  /** As the client wrote it. */
  readonly metadata: Readonly<Record<string, string | null>>;
}

export interface UploadResult {
  /** The attachment's id. */
  readonly attachment: string;
  /** The causality token of the transaction that recorded it. */
  readonly token: string;
}

interface Notes {
  readonly plan: UploadPlan;
  /** Undefined until the upload is over: all bytes are here, and the attachment is recorded. */
  readonly result: UploadResult | undefined;
}

export interface ResumableUpload extends Notes {
  /** The bytes received so far. */
  readonly offset: number;
}

/** An upload's id is 64 random hex digits, which nobody can guess, and the name of the partial with its bytes. */
export class ResumableUploads {
  readonly #blobs: Pick<BlobStore, 'openPartial' | 'partialSize'>;

  constructor(blobs: Pick<BlobStore, 'openPartial' | 'partialSize'>) {
    this.#blobs = blobs;
  }

  async create(id: string, plan: UploadPlan): Promise<void> {
    await using _bytes = await this.open(id);
    await this.#note(id, plan);
  }

  /** Undefined if this subject has no such upload. */
  async find(id: string, subject: string | null): Promise<ResumableUpload | undefined> {
    const notes = await this.#notes(id);
    if (notes?.plan.subject !== subject) return undefined;
    const offset = await this.#blobs.partialSize(id);
    if (offset !== undefined) return { plan: notes.plan, result: undefined, offset };
    return notes.result && { ...notes, offset: notes.plan.size ?? 0 };
  }

  /** Notes the size of an upload that was begun without one. */
  async declareSize(id: string, size: number): Promise<void> {
    await this.#note(id, { size });
  }

  /** Opens the bytes. At most one request at a time may do so. */
  open(id: string): Promise<PartialBlob> {
    return this.#blobs.openPartial(id);
  }

  /** Notes the result. The upload is over once its bytes are a blob, too. */
  async end(id: string, result: UploadResult): Promise<void> {
    await this.#note(id, result);
  }

  async remove(id: string): Promise<void> {
    for (const name of [notesOf(id), id]) await (await this.#blobs.openPartial(name)).discard();
  }

  async #note(id: string, note: Partial<UploadPlan & UploadResult>): Promise<void> {
    await using notes = await this.#blobs.openPartial(notesOf(id));
    await notes.append(Buffer.from(`${JSON.stringify(note)}\n`));
  }

  async #notes(id: string): Promise<Notes | undefined> {
    const name = notesOf(id);
    if ((await this.#blobs.partialSize(name)) === undefined) return undefined;
    await using notes = await this.#blobs.openPartial(name);
    const lines = (await text(notes.read())).trim().split('\n');
    try {
      const noted: UploadPlan & Partial<UploadResult> = Object.assign({}, ...lines.map((line) => JSON.parse(line)));
      const { size, subject, metadata, attachment, token } = noted;
      const isOver = attachment !== undefined && token !== undefined;
      return { plan: { size, subject, metadata }, result: isOver ? { attachment, token } : undefined };
    } catch {
      // The machine crashed before the notes were on its disk.
      return undefined;
    }
  }
}

/** The name of the partial with the notes. Nobody knows an id whose bytes would have this name. */
const notesOf = (id: string): string => createHash('sha256').update(id).digest('hex');
