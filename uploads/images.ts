/** Images in a smaller size, made when somebody asks for them, if the optional package sharp is installed. */
import { buffer } from 'node:stream/consumers';
import { LRUCache } from 'lru-cache';
import { attachmentLimits } from '../common/limits/attachments.ts';
import type { AttachmentRecord, Attachments } from './records/attachments.ts';
import { type ImageBox, parametersOf } from './records/image-box.ts';

/** Types that sharp reads and browsers show. */
const resizableTypes = /^image\/(?:jpeg|png|webp|avif|gif)$/;

export class Images {
  readonly #attachments: Pick<Attachments, 'open'>;
  /** By content and box. An entry without bytes stands for an image that could not be made. */
  readonly #images = new LRUCache<string, { readonly bytes: Buffer | undefined }>({
    maxSize: attachmentLimits.cachedImageBytes,
    sizeCalculation: ({ bytes }) => Math.max(bytes?.length ?? 0, attachmentLimits.cachedImageEntryBytes),
  });
  /** Resolves once all images asked for so far are made: one at a time, as each takes memory and a processor. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(attachments: Pick<Attachments, 'open'>) {
    this.#attachments = attachments;
  }

  /** Whether an attachment is an image that this server can make smaller, as far as it knows without trying. */
  async canResize(record: AttachmentRecord, box: ImageBox): Promise<boolean> {
    const made = this.#images.peek(keyOf(record, box));
    if (made !== undefined) return made.bytes !== undefined;
    const { contentType, size } = record;
    return (
      resizableTypes.test(contentType) &&
      size <= attachmentLimits.resizedImageBytes &&
      (await loadSharp()) !== undefined
    );
  }

  /** In the format of the original. Undefined if it cannot be made. @throws {AttachmentUnavailableError} */
  resized(record: AttachmentRecord, box: ImageBox): Promise<Buffer | undefined> {
    const key = keyOf(record, box);
    const image = this.#last.then(async () => {
      const made = this.#images.get(key) ?? { bytes: await this.#resize(record, box) };
      this.#images.set(key, made);
      return made.bytes;
    });
    this.#last = image.catch(() => {});
    return image;
  }

  async #resize(record: AttachmentRecord, { width, height, fit }: ImageBox): Promise<Buffer | undefined> {
    const sharp = await loadSharp();
    if (sharp === undefined) return undefined;
    const original = await buffer(await this.#attachments.open(record));
    const isJpeg = record.contentType === 'image/jpeg';
    // Cameras write JPEGs with small flaws, which browsers pass over as well.
    const failOn = isJpeg ? 'none' : 'warning';
    try {
      const isPhoto = isJpeg && !(await sharp(original, { failOn }).metadata()).isProgressive;
      const limitInputPixels = isPhoto ? attachmentLimits.resizedPhotoPixels : attachmentLimits.resizedImagePixels;
      return await sharp(original, { failOn, limitInputPixels, animated: true })
        .autoOrient()
        .resize({ width, height, fit: fit === 'COVER' ? 'cover' : 'inside', withoutEnlargement: true })
        .toBuffer();
    } catch {
      return undefined;
    }
  }
}

/** The type is a part of it, as the same bytes may have been uploaded as no image. */
const keyOf = ({ sha256, contentType }: AttachmentRecord, box: ImageBox): string =>
  `${contentType} ${sha256}?${parametersOf(box)}`;

/** It takes a tenth of a second to load, so that happens at the first request for an image. */
const loadSharp = () =>
  import('sharp').then(
    (module) => module.default,
    () => undefined,
  );
