/**
 * Makes the object URLs for the tool `fileUrl`, and revokes them. A resolver cannot wait, so it gets a blank while the
 * bytes load, and its watches run again afterwards.
 */
import { deviceFileLimits } from '../../../common/limits/devices.ts';
import type { AttachmentRecord } from '../../../uploads/records/attachments.ts';
import { Retry } from '../../connection/retry.ts';
import { sleep } from '../../connection/retry-after.ts';
import type { Reads } from '../../device/reads.ts';
import type { FileContent } from '../../files/download.ts';
import { isWhole } from '../../files/file-states.ts';
import { objectUrlOf, svgType, svgUrlOf } from '../../files/object-urls.ts';
import type { UserFiles } from '../../files/user-files.ts';
import { blankUrl, type UrlSource } from '../rows/shown-files.ts';

type Entry =
  | { readonly kind: 'reading' | 'downloading'; readonly size: number }
  | { readonly kind: 'shown'; readonly size: number; readonly url: string }
  /** The device lacks the picture, and its download has failed. */
  | { readonly kind: 'missing' }
  /** The server's URL must serve: until the file is on the device, until other URLs make room, or for good. */
  | { readonly kind: 'remote' | 'crowded' | 'unshowable' };

export interface FileUrlsOptions {
  readonly files: UserFiles;
  readonly signal: AbortSignal;
  isConnected(): boolean;
  /** Runs the watches that show these files again. */
  changed(ids: readonly string[]): void;
  /** What the open watches have read. */
  watched(): Iterable<Reads>;
}

const { urlBytes, urlDownloadBytes, urlDownloadWaitMilliseconds } = deviceFileLimits;

/** Pictures arrive in bursts, and the watches run once for each burst. */
const burstMilliseconds = 10;

const retryMilliseconds = 10_000;

/** Any other file may be large, and the page may only link to it. So it is not downloaded unasked. */
const isPicture = ({ contentType, size }: AttachmentRecord): boolean =>
  contentType.startsWith('image/') && size <= urlDownloadBytes;

const bytesOf = (entry: Entry | undefined): number => (entry && 'size' in entry ? entry.size : 0);

function idsIn(all: Iterable<Reads>, ids = new Set<string>()): ReadonlySet<string> {
  for (const reads of all) {
    for (const { id } of reads.ids) ids.add(id);
    idsIn(reads.parts, ids);
  }
  return ids;
}

export class FileUrls implements UrlSource {
  readonly #options: FileUrlsOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #offered = new Map<string, Blob>();
  readonly #reads = new Set<Promise<unknown>>();
  readonly #downloads = new Set<Promise<unknown>>();
  /** The files to look at after the present burst. */
  readonly #due = new Set<string>();
  readonly #burst: Retry;
  readonly #retry: Retry;
  #bytes = 0;

  constructor(options: FileUrlsOptions) {
    const { files, signal } = options;
    this.#options = options;
    this.#burst = new Retry(() => this.#flush(), { firstMilliseconds: burstMilliseconds, signal });
    this.#retry = new Retry(() => this.retry(), { firstMilliseconds: retryMilliseconds, signal });
    files.subscribe((id) => this.#isOutdated(id) && this.#mark(id));
    signal.addEventListener('abort', () => {
      for (const id of [...this.#entries.keys()]) this.#set(id, undefined);
    });
  }

  urlOf(file: AttachmentRecord, ofServer?: string): string | undefined {
    if (this.#options.signal.aborted) return undefined;
    const entry = this.#entries.get(file.id) ?? this.#begin(file);
    this.#entries.set(file.id, entry);
    if (entry.kind === 'shown') return entry.url;
    if (entry.kind === 'reading') return blankUrl;
    return entry.kind === 'downloading' || entry.kind === 'missing' ? (ofServer ?? blankUrl) : undefined;
  }

  prefetch(file: AttachmentRecord): boolean {
    const { store, cache, prefetcher } = this.#options.files;
    if (isPicture(file) && cache.inRows.has(file.id)) prefetcher.want(new Set([file.id]), false);
    return isPicture(file) || isWhole(store.entries.get(file.id));
  }

  loads(withDownloads: boolean): readonly Promise<unknown>[] {
    const mayArrive = withDownloads && this.#options.isConnected() && !this.#options.files.isPaused;
    return [...this.#reads, ...(mayArrive ? this.#downloads : [])];
  }

  /** Lets a file that is in memory show without a read from the storage. @returns a function that ends this */
  offer(id: string, blob: Blob): () => void {
    this.#offered.set(id, blob);
    return () => void this.#offered.delete(id);
  }

  /** Downloads the missing pictures again, as far as a watch still shows them. */
  retry(): void {
    const missing = [...this.#entries].filter(([, { kind }]) => kind === 'missing');
    for (const [id] of missing) {
      this.#set(id, undefined);
      this.#mark(id);
    }
  }

  #begin(file: AttachmentRecord): Entry {
    const { id, size, contentType } = file;
    const isHere = isWhole(this.#options.files.store.entries.get(id));
    if (size > urlBytes) return { kind: 'unshowable' };
    if (!isHere && !isPicture(file)) return { kind: 'remote' };
    if (this.#bytes + size > urlBytes) {
      this.#burst.schedule();
      return { kind: 'crowded' };
    }
    const offered = contentType === svgType ? undefined : this.#offered.get(id);
    const entry: Entry = offered ? shown(offered, file) : { kind: isHere ? 'reading' : 'downloading', size };
    this.#set(id, entry);
    if (!offered) this.#track(this.#load(file, entry), isHere);
    return entry;
  }

  #track(load: Promise<void>, isHere: boolean): void {
    const all = isHere ? this.#reads : this.#downloads;
    const wait = isHere ? load : Promise.race([load, sleep(performance.now() + urlDownloadWaitMilliseconds)]);
    const tracked: Promise<unknown> = wait.then(() => all.delete(tracked));
    all.add(tracked);
  }

  async #load(file: AttachmentRecord, loading: Entry): Promise<void> {
    const { id } = file;
    const content = await this.#options.files.reads.read(id, undefined, undefined).catch(() => undefined);
    const entry: Entry = content ? await loaded(content, file) : { kind: 'missing' };
    if (this.#entries.get(id) !== loading) return revoke(entry);
    this.#set(id, entry);
    // A storage that fails would fail again at once, so only the timer tries again.
    if (entry.kind === 'missing') this.#retry.schedule();
    else this.#mark(id);
  }

  #set(id: string, entry: Entry | undefined): void {
    const former = this.#entries.get(id);
    this.#bytes += bytesOf(entry) - bytesOf(former);
    revoke(former);
    if (entry) this.#entries.set(id, entry);
    else this.#entries.delete(id);
  }

  /** A URL ends with the user's right to the file. A file that was not on the device may have arrived. */
  #isOutdated(id: string): boolean {
    const { cache, store } = this.#options.files;
    const kind = this.#entries.get(id)?.kind;
    if (kind === undefined) return false;
    if (!cache.mayKeep(id)) return true;
    return (kind === 'missing' || kind === 'remote') && isWhole(store.entries.get(id));
  }

  #mark(id: string): void {
    this.#due.add(id);
    this.#burst.schedule();
  }

  #flush(): void {
    for (const id of this.#due) if (this.#isOutdated(id)) this.#set(id, undefined);
    const ids = [...this.#due, ...this.#makeRoom()];
    this.#due.clear();
    if (ids.length > 0) this.#options.changed(ids);
  }

  /** If files lack room, revokes the URLs that no watch shows. @returns the files that may fit now */
  #makeRoom(): readonly string[] {
    const crowded = [...this.#entries].filter(([, { kind }]) => kind === 'crowded').map(([id]) => id);
    if (crowded.length === 0) return [];
    const watched = idsIn(this.#options.watched());
    const unused = [...this.#entries].filter(([id, { kind }]) => kind === 'shown' && !watched.has(id));
    for (const [id] of unused) this.#set(id, undefined);
    for (const id of crowded) this.#set(id, undefined);
    return unused.length > 0 ? crowded : [];
  }
}

function shown(blob: Blob, { size, contentType }: AttachmentRecord): Entry {
  try {
    return { kind: 'shown', size, url: objectUrlOf(blob, contentType) };
  } catch {
    return { kind: 'unshowable' };
  }
}

async function loaded({ chunks }: FileContent, file: AttachmentRecord): Promise<Entry> {
  try {
    const blob = new Blob([...chunks]);
    return file.contentType === svgType
      ? { kind: 'shown', size: file.size, url: await svgUrlOf(blob) }
      : shown(blob, file);
  } catch {
    // React Native makes no Blob of bytes.
    return { kind: 'unshowable' };
  }
}

function revoke(entry: Entry | undefined): void {
  if (entry?.kind === 'shown') URL.revokeObjectURL(entry.url);
}
