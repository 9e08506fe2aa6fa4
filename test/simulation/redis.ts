/**
 * The simulated Redis: the data of a site, and the effect of the scripts in replica/redis/scripts/. Entries are stored
 * as the real bytes. Each call is atomic.
 */
import { LogUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Head, LogId, Origin, Position } from '../../replica/crdt/version.ts';
import { admit } from '../../replica/log/admission.ts';
import { decodeEntry, encodeEntry, makeEntry, markAtStart } from '../../replica/log/entry.ts';
import { checkSeen, decodeFollowing, type StoredEntry } from '../../replica/log/following.ts';
import { baseFormat, firstFormat } from '../../replica/log/formats.ts';
import type { Batch, LogEntry, OriginClaim } from '../../replica/log/log.ts';
import type { LogBeginning, Manifest } from '../../replica/log/snapshots.ts';
import { emptySnapshots, SimulatedSnapshots, type SnapshotContents } from './redis-snapshots.ts';

interface KeptOrigin {
  readonly number: number;
  readonly secret: string;
}

export interface RedisContents {
  readonly head: Head | undefined;
  readonly stream: readonly StoredEntry[];
  readonly origins: ReadonlyMap<Origin, KeptOrigin>;
  readonly snapshots: SnapshotContents;
  readonly trimmedUpTo: Position;
  readonly format: number;
}

export const emptyRedis: RedisContents = {
  head: undefined,
  stream: [],
  origins: new Map(),
  snapshots: emptySnapshots,
  trimmedUpTo: 0,
  format: firstFormat,
};

export interface RedisObserver {
  /** Called for each entry in the step that appends it, to publish its bytes. */
  published(entry: LogEntry, bytes: Uint8Array): void;
  /** Called in the step in which a log begins in the place of a closed one. */
  begun(): void;
  /** Called in the step in which a manifest replaces another. */
  named?(manifest: Manifest): void;
}

export class SimulatedRedis {
  readonly #observer: RedisObserver;
  readonly #now: () => number;
  readonly snapshots: SimulatedSnapshots;
  /** The entries of logs that are being prepared. */
  readonly #prepared = new Map<LogId, { readonly stored: Map<Position, StoredEntry>; readonly until: number }>();
  #head: Head | undefined;
  #stream: StoredEntry[] = [];
  #origins = new Map<Origin, KeptOrigin>();
  #trimmedUpTo: Position = 0;
  /** Whether Redis is out of memory: it then refuses every write. */
  isFull = false;
  /** The format of the site. */
  format = firstFormat;

  /** @param now the server's own clock, in milliseconds */
  constructor(observer: RedisObserver, now: () => number) {
    this.#observer = observer;
    this.#now = now;
    this.snapshots = new SimulatedSnapshots({
      now,
      named: (manifest) => observer.named?.(manifest),
      checkRoom: () => this.#checkRoom(),
      checkSeen: (seen) => void this.#checkSeen(seen),
      trim: (upTo) => {
        const gone = this.#stream.splice(0, this.#indexAfter(upTo));
        this.#trimmedUpTo = gone.at(-1)?.last ?? this.#trimmedUpTo;
      },
    });
  }

  head(): Head | undefined {
    return this.#head;
  }

  create(log: LogId, keepMilliseconds: number, format = baseFormat): Head {
    if (this.#head) return this.#head;
    this.#checkRoom();
    this.snapshots.beginLog(keepMilliseconds);
    this.#head = { log, position: 0, mark: markAtStart(log) };
    this.#stream = [];
    this.#origins = new Map();
    this.#trimmedUpTo = 0;
    this.format = format;
    return this.#head;
  }

  append({ format, shared, transactions }: Batch, seen: Head, secret: string): readonly LogEntry[] {
    const head = this.#checkSeen(seen);
    if (format !== this.format) throw new LogUnavailableError('Redis: the site is written in another format', true);
    const { groups, numbers } = admit(transactions, (origin) => this.#origins.get(origin)?.number ?? 0);
    if (groups.length === 0) return [];
    this.#checkRoom();
    let { position, mark } = head;
    const entries = groups.map((group) => {
      const entry = makeEntry(head.log, position, mark, shared, group);
      position = entry.last;
      mark = entry.mark;
      return entry;
    });
    const encoded = entries.map((entry) => ({ entry, bytes: encodeEntry(entry) }));
    for (const { entry, bytes } of encoded) this.#stream.push({ last: entry.last, bytes });
    for (const [origin, number] of numbers) this.#origins.set(origin, { number, secret });
    this.#head = { log: head.log, position, mark };
    for (const { entry, bytes } of encoded) this.#observer.published(entry, bytes);
    return entries;
  }

  prepareLog(entries: readonly LogEntry[], keepMilliseconds: number): void {
    this.#checkRoom();
    for (const entry of entries) {
      const kept = this.#prepared.get(entry.log)?.stored ?? new Map<Position, StoredEntry>();
      kept.set(entry.last, { last: entry.last, bytes: encodeEntry(entry) });
      this.#prepared.set(entry.log, { stored: kept, until: this.#now() + keepMilliseconds });
    }
  }

  beginLog({ manifest, head, origins, over }: LogBeginning, lease: string): boolean {
    if (!this.snapshots.holds('heal', lease) || !isSameHead(this.#head, over)) return false;
    const prepared = this.#prepared.get(head.log);
    const isThere = prepared !== undefined && prepared.until > this.#now();
    const stream = isThere ? [...prepared.stored.values()].sort((a, b) => a.last - b.last) : [];
    if ((stream.at(-1)?.last ?? 0) !== head.position) return false;
    this.#checkRoom();
    this.snapshots.begin(manifest);
    this.#prepared.delete(head.log);
    this.#stream = stream;
    this.#origins = new Map([...origins].map(([origin, number]) => [origin, { number, secret: '' }]));
    this.#head = head;
    this.#observer.begun();
    this.#observer.named?.(manifest);
    return true;
  }

  read(log: LogId, after: Position, limit: number): readonly LogEntry[] {
    const stored: StoredEntry[] = [];
    let bytes = 0;
    for (let index = this.#indexAfter(after); stored.length < limit && bytes < logLimits.readBytes; index += 1) {
      const entry = this.#stream[index];
      if (!entry) break;
      stored.push(entry);
      bytes += entry.bytes.length;
    }
    return decodeFollowing(this.#head, log, after, stored);
  }

  origins(): ReadonlyMap<Origin, number> {
    return new Map([...this.#origins].map(([origin, { number }]) => [origin, number]));
  }

  raiseFormat(log: LogId, format: number): void {
    this.#checkRoom();
    if (this.#head?.log === log) this.format = Math.max(this.format, format);
  }

  claim({ origin, number, secret, nextSecret }: OriginClaim): boolean {
    const kept = this.#origins.get(origin);
    if (kept?.number !== number || kept.secret !== secret || secret === '') return false;
    this.#checkRoom();
    this.#origins.set(origin, { number, secret: nextSecret });
    return true;
  }

  /** A copy of the present contents, for `setBack`. */
  get contents(): RedisContents {
    return {
      head: this.#head,
      stream: [...this.#stream],
      origins: new Map(this.#origins),
      snapshots: this.snapshots.contents,
      trimmedUpTo: this.#trimmedUpTo,
      format: this.format,
    };
  }

  /** Replaces the bytes of the entry with a position by others. */
  damageEntry(position: Position): void {
    const at = this.#indexAfter(position - 1);
    const entry = this.#stream[at];
    if (entry) this.#stream[at] = { ...entry, bytes: Buffer.from('no entry') };
  }

  /** The last position that was trimmed; 0 if the log is complete. */
  get trimmedUpTo(): Position {
    return this.#trimmedUpTo;
  }

  get stream(): readonly StoredEntry[] {
    return this.#stream;
  }

  /** The size of all entries in the stream. */
  get logBytes(): number {
    return this.#stream.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  setBack({ head, stream, origins, snapshots, trimmedUpTo, format }: RedisContents): void {
    this.format = format;
    this.#trimmedUpTo = trimmedUpTo;
    this.snapshots.setBack(snapshots);
    this.#prepared.clear();
    this.#head = head;
    this.#stream = [...stream];
    this.#origins = new Map(origins);
  }

  #checkRoom(): void {
    if (this.isFull) throw new LogUnavailableError('Redis: OOM command not allowed', true);
  }

  #checkSeen(seen: Head): Head {
    const head = this.#head;
    checkSeen(head, seen, () => {
      const next = this.#stream[this.#indexAfter(seen.position)];
      return next && decodeEntry(next.bytes);
    });
    return head;
  }

  /** The index of the first entry that ends after a position. */
  #indexAfter(position: Position): number {
    let low = 0;
    let high = this.#stream.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#stream[middle]?.last ?? 0) <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

const isSameHead = (one: Head | undefined, other: Head | undefined): boolean =>
  one?.log === other?.log && one?.position === other?.position && one?.mark === other?.mark;
