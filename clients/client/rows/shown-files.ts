/** What the tool `fileUrl` gives on a device. The code that makes the URLs comes with the chunk for files. */
import { ignore } from '../../../common/ignore.ts';
import { deviceFileLimits } from '../../../common/limits/devices.ts';
import type { AttachmentRecord } from '../../../uploads/records/attachments.ts';
import { sleep } from '../../connection/retry-after.ts';
import type { UrlOf } from '../../device/engine-types.ts';

const { urlWaitMilliseconds } = deviceFileLimits;

/** A transparent pixel, which stands for a picture until the tab has its bytes. Null would break a non-null field. */
export const blankUrl = 'data:image/gif;base64,R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7';

export interface UrlSource {
  readonly urlOf: UrlOf;
  /** Brings a picture onto the device in the background. @returns whether `urlOf` can show the file */
  prefetch(file: AttachmentRecord): boolean;
  /** The reads from the storage that are under way, and if asked for, the downloads that have just begun. */
  loads(withDownloads: boolean): readonly Promise<unknown>[];
}

export class ShownFiles {
  #ask: () => void = ignore;
  /** Resolves when a resolver first asks for a file. */
  readonly asked = new Promise<void>((resolve) => {
    this.#ask = resolve;
  });
  #source: UrlSource | undefined;
  /** The files that resolvers have asked for before there was a source. */
  readonly #early = new Set<string>();
  #isUsed = false;
  #open: () => void = ignore;
  readonly #opened = new Promise<void>((resolve) => {
    this.#open = resolve;
  });

  readonly urlOf: UrlOf = (file, ofServer) => {
    this.#isUsed = true;
    if (this.#source) return this.#source.urlOf(file, ofServer);
    this.#early.add(file.id);
    this.#ask();
    return blankUrl;
  };

  /** For a query whose result nobody sees. */
  readonly prefetch: UrlOf = (file) => (this.#source?.prefetch(file) === false ? undefined : '');

  /** @returns the ids of the files that have shown as blanks so far */
  attach(source: UrlSource): readonly string[] {
    this.#source = source;
    this.#open();
    return [...this.#early];
  }

  hasBlank(result: object): boolean {
    return this.#isUsed && JSON.stringify(result).includes(blankUrl);
  }

  /** @returns undefined unless the answer has a blank that may soon be filled */
  waitFor(answer: object, withDownloads: boolean, until = performance.now() + urlWaitMilliseconds) {
    const loads = this.#source?.loads(withDownloads) ?? [this.#opened];
    if (loads.length === 0 || performance.now() >= until || !this.hasBlank(answer)) return undefined;
    const ended = new AbortController();
    return Promise.race([Promise.all(loads), sleep(until, ended.signal)]).then(() => ended.abort());
  }
}
