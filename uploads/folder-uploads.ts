/**
 * Resumable uploads on one replica's disk. Each consists of two partials of the blob store: the bytes, named by the
 * id, and notes: what the client said at the start and, at the end, the attachment. An upload ends in steps that can be
 * repeated: the attachment is recorded, it is noted, and the bytes become a blob. So it ends once, wherever a crash
 * interrupts it.
 */
import { createHash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { erasureLimits } from '../common/limits/erasure.ts';
import type { Blobs } from './blobs/blobs.ts';
import type { ResumableUpload, ResumableUploads, UploadNotes, UploadPlan, UploadResult } from './resumable-uploads.ts';

export class FolderUploads implements ResumableUploads {
  readonly #blobs: Pick<Blobs, 'openPartial' | 'partialSize'>;

  constructor(blobs: Pick<Blobs, 'openPartial' | 'partialSize'>) {
    this.#blobs = blobs;
  }

  async create(id: string, plan: UploadPlan): Promise<void> {
    await using _bytes = await this.#blobs.openPartial(id);
    await this.#note(id, plan);
  }

  async find(id: string): Promise<ResumableUpload | undefined> {
    const notes = await this.#notes(notesOf(id));
    if (notes === undefined) return undefined;
    const offset = await this.#blobs.partialSize(id);
    if (offset !== undefined) return this.#upload(id, notes.plan, offset, undefined);
    return notes.result && this.#upload(id, notes.plan, notes.plan.size ?? 0, notes.result);
  }

  /** @param names of all partials. Only the notes are left of an upload that has ended, so its id is unknown. */
  async removeAmong(names: readonly string[], isRemoved: (upload: UploadNotes) => boolean): Promise<void> {
    const [all, idsByNotes] = [new Set(names), new Map(names.map((id) => [notesOf(id), id]))];
    for (const name of names) {
      if (all.has(notesOf(name)) || ((await this.#blobs.partialSize(name)) ?? 0) > erasureLimits.uploadNoteBytes)
        continue;
      const notes = await this.#notes(name);
      for (const part of notes && isRemoved(notes) ? [idsByNotes.get(name), name] : [])
        if (part !== undefined) await (await this.#blobs.openPartial(part)).discard();
    }
  }

  #upload(id: string, plan: UploadPlan, offset: number, result: UploadResult | undefined): ResumableUpload {
    return {
      plan,
      offset,
      result,
      declareSize: async (size) => {
        await this.#note(id, { size });
        return true;
      },
      append: async (source, session) => {
        await using partial = await this.#blobs.openPartial(id);
        await session.append(partial, 'file', source);
        return partial.size;
      },
      collect: () => this.#blobs.openPartial(id),
      end: async (result, session) => {
        await this.#note(id, result);
        await session.keep();
      },
      remove: async () => {
        for (const name of [notesOf(id), id]) await (await this.#blobs.openPartial(name)).discard();
      },
    };
  }

  async #note(id: string, note: Partial<UploadPlan & UploadResult>): Promise<void> {
    await using notes = await this.#blobs.openPartial(notesOf(id));
    await notes.append(Buffer.from(`${JSON.stringify(note)}\n`));
  }

  async #notes(name: string): Promise<UploadNotes | undefined> {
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
