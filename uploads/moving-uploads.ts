/**
 * The resumable uploads of a replica with a bucket. Those on its disk, begun without the bucket or by an earlier
 * release, move there: in the background, or when their client comes first.
 */
import type { ResumableUpload, ResumableUploads, UploadPlan } from './resumable-uploads.ts';
import type { UploadSession } from './upload-session.ts';

export class MovingUploads implements ResumableUploads {
  readonly #folder: ResumableUploads;
  readonly #bucket: ResumableUploads;
  readonly #beginUploads: () => UploadSession;
  readonly #movesById = new Map<string, Promise<ResumableUpload | undefined>>();

  /** @param beginUploads opens a session that charges no client */
  constructor(folder: ResumableUploads, bucket: ResumableUploads, beginUploads: () => UploadSession) {
    this.#folder = folder;
    this.#bucket = bucket;
    this.#beginUploads = beginUploads;
  }

  create(id: string, plan: UploadPlan): Promise<void> {
    return this.#bucket.create(id, plan);
  }

  async find(id: string): Promise<ResumableUpload | undefined> {
    return (await this.move(id)) ?? (await this.#bucket.find(id));
  }

  /** @returns the upload if it stays on the disk, as it is over */
  move(id: string): Promise<ResumableUpload | undefined> {
    return this.#movesById.getOrInsertComputed(id, () => this.#move(id).finally(() => this.#movesById.delete(id)));
  }

  async #move(id: string): Promise<ResumableUpload | undefined> {
    const here = await this.#folder.find(id);
    if (here === undefined || here.result !== undefined) return here;
    await using session = this.#beginUploads();
    await this.#bucket.create(id, here.plan);
    // An earlier move may have been interrupted, and the client may have continued at another replica since.
    const there = await this.#bucket.find(id);
    if (there !== undefined && there.offset < here.offset) {
      await using partial = await here.collect(session);
      const rest = partial?.read({ start: there.offset, end: here.offset - 1 });
      if (rest !== undefined) await there.append(rest, session).finally(() => rest.destroy());
    }
    await here.remove();
    return undefined;
  }
}
