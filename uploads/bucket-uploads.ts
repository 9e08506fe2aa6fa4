/**
 * Resumable uploads in a bucket, which any replica continues. An upload is a few notes and the segments of its bytes.
 * No object is ever replaced, so of two requests that write at one offset, the first wins, and no replica holds a lock
 * that its crash would leave.
 *
 * S3's multipart uploads would not do: each part needs 5 MiB, a delayed request can replace a part, and the final name
 * must be known at the start, while a blob is named by its hash.
 */
import type { Readable } from 'node:stream';
import { attachmentLimits } from '../common/limits/attachments.ts';
import type { Blobs, PartialBlob, UploadObjects } from './blobs/blobs.ts';
import type { ResumableUpload, ResumableUploads, UploadPlan, UploadResult } from './resumable-uploads.ts';
import type { UploadSession } from './upload-session.ts';

const notes = ['length', 'plan', 'result'] as const;
type Note = (typeof notes)[number];

/** A bucket lists the notes first, and then the segments, the last one first: one short list tells the offset. */
const segmentPrefix = 'segment-';
const segmentAt = (start: number) => segmentPrefix + String(Number.MAX_SAFE_INTEGER - start).padStart(16, '0');
const startOf = (name: string) => Number.MAX_SAFE_INTEGER - Number(name.slice(segmentPrefix.length));

export class BucketUploads implements ResumableUploads {
  readonly #objects: UploadObjects;
  readonly #blobs: Pick<Blobs, 'createPartial'>;

  constructor(objects: UploadObjects, blobs: Pick<Blobs, 'createPartial'>) {
    this.#objects = objects;
    this.#blobs = blobs;
  }

  /** Leaves an upload that exists as it is. */
  async create(id: string, plan: UploadPlan): Promise<void> {
    await this.#note(id, 'plan', plan);
  }

  async find(id: string): Promise<ResumableUpload | undefined> {
    const { names, offset } = await this.#look(id);
    const noted = async <Value>(note: Note): Promise<Value | undefined> => {
      const bytes = names.includes(note) ? await this.#objects.read(id, note) : undefined;
      return bytes && JSON.parse(Buffer.from(bytes).toString());
    };
    const [length, begun, result] = await Promise.all([
      noted<number>('length'),
      noted<UploadPlan>('plan'),
      noted<UploadResult>('result'),
    ]);
    if (begun === undefined) return undefined;
    const plan = { ...begun, size: begun.size ?? length };
    return {
      plan,
      offset: result === undefined ? offset : (plan.size ?? 0),
      result,
      declareSize: (size) => this.#note(id, 'length', size),
      append: (source, session) => this.#append(id, offset, source, session),
      collect: (session) => this.#collect(id, plan, session),
      end: async (result, session) => {
        await session.keep();
        await this.#note(id, 'result', result);
        // The bucket has logged its fault, and what is left expires with the upload.
        await this.#objects.delete(id, segmentPrefix).catch(() => {});
      },
      remove: () => this.#objects.delete(id, ''),
    };
  }

  async #look(id: string): Promise<{ readonly names: readonly string[]; readonly offset: number }> {
    const names: string[] = [];
    for await (const { name, size } of this.#objects.list(id, notes.length + 1)) {
      if (name.startsWith(segmentPrefix)) return { names, offset: startOf(name) + size };
      names.push(name);
    }
    return { names, offset: 0 };
  }

  #note(id: string, note: Note, value: unknown): Promise<boolean> {
    return this.#objects.create(id, note, Buffer.from(JSON.stringify(value)));
  }

  /** A segment gathers on the disk, so that a slow client takes no memory, while the one before it is sent. */
  async #append(id: string, offset: number, source: Readable, session: UploadSession): Promise<number | undefined> {
    let end = offset;
    let gathering: PartialBlob | undefined;
    let sent = Promise.resolve(true);
    /** @returns whether the segments before this one are stored */
    const send = (segment: PartialBlob): Promise<boolean> => {
      const [start, before] = [end, sent];
      end += segment.size;
      sent = (async () => {
        await using _ = segment;
        return (await before) && (segment.size === 0 || (await this.#add(id, start, segment, session)));
      })();
      // It is awaited later.
      sent.catch(() => {});
      return before;
    };
    try {
      for await (const bytes of session.counted('file', source, offset)) {
        gathering ??= await session.stored(this.#blobs.createPartial());
        await session.stored(gathering.append(bytes));
        if (gathering.size < attachmentLimits.bucketPartBytes) continue;
        const goesOn = send(gathering);
        gathering = undefined;
        if (!(await goesOn)) break;
      }
    } finally {
      if (gathering !== undefined) void send(gathering);
      await sent;
    }
    return (await sent) ? end : undefined;
  }

  /** @returns false if another request was first */
  async #add(id: string, start: number, segment: PartialBlob, session: UploadSession): Promise<boolean> {
    if (segment.size < attachmentLimits.leastSegmentCostBytes)
      session.spend(attachmentLimits.leastSegmentCostBytes - segment.size);
    const bytes = Buffer.allocUnsafeSlow(segment.size);
    let filled = 0;
    for await (const piece of segment.read({ start: 0, end: segment.size - 1 })) filled += piece.copy(bytes, filled);
    if (!(await this.#objects.create(id, segmentAt(start), bytes.subarray(0, filled)))) return false;
    // The name was also free if the upload has ended, or was removed.
    const { names } = await this.#look(id);
    if (names.includes('plan') && !names.includes('result')) return true;
    await this.#objects.delete(id, segmentAt(start));
    return false;
  }

  async #collect(id: string, { size }: UploadPlan, session: UploadSession): Promise<PartialBlob | undefined> {
    const partial = await session.stored(this.#blobs.createPartial());
    let isWhole = false;
    try {
      // Each segment's length gives the name of the next one.
      while (partial.size < (size ?? 0)) {
        const bytes = await this.#objects.read(id, segmentAt(partial.size));
        if (bytes === undefined || bytes.length === 0) break;
        await session.stored(partial.append(bytes));
      }
      isWhole = partial.size === size;
      return isWhole ? partial : undefined;
    } finally {
      if (!isWhole) await partial.discard();
    }
  }
}
