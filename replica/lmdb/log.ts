/**
 * The log of an embedded site on LMDB. Entries, origins and head are written in one transaction, which is on disk when
 * append resolves.
 */
import { LogUnavailableError, MalformedBytesError, StoreUnavailableError } from '../../common/errors.ts';
import { forgettingLimits } from '../../common/limits/erasure.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Head, LogId, Origin, Position } from '../crdt/version.ts';
import { admit } from '../log/admission.ts';
import { decodeEntry, encodeEntry, entriesAfter, markAtStart } from '../log/entry.ts';
import { checkSeen, decodeFollowing, type StoredEntry } from '../log/following.ts';
import { baseFormat } from '../log/formats.ts';
import { isLogId, isMark } from '../log/ids.ts';
import type { KeptFormat } from '../log/journal.ts';
import type { Batch, Log, LogEntry, OriginClaim } from '../log/log.ts';
import { parseNumber } from '../log/sealed.ts';
import { numberKey, numberOfKey } from './keys.ts';
import type { Store, Write } from './store.ts';
import type { Table } from './table.ts';

const headKey = Buffer.from('head');

/** The stored head, with the size of all entries that are still in the log. */
interface StoredHead extends Head {
  readonly logBytes: number;
}

export class LmdbLog implements Log {
  readonly storage = 'EMBEDDED';
  readonly durability = { kind: 'durable' } as const;
  /** Never set: each write reports a failing disk itself. */
  readonly problem = undefined;
  readonly mayBeRestored: boolean;
  readonly #store: Store;
  readonly #meta: Table;
  readonly #entries: Table;
  readonly #origins: Table;
  readonly #maximumBytes: number;
  readonly #tables: { readonly position: Position };
  readonly #format: KeptFormat;
  #head: StoredHead | undefined;

  /** @param tables what they lack is in the log alone @throws {MalformedBytesError} the head is damaged */
  constructor(
    store: Store,
    meta: Table,
    maximumBytes: number,
    tables: { readonly position: Position },
    format: KeptFormat,
  ) {
    this.#format = format;
    this.#store = store;
    this.#meta = meta;
    this.#entries = store.table('log');
    this.#origins = store.table('origins');
    this.#maximumBytes = maximumBytes;
    this.#tables = tables;
    const head = meta.get(headKey);
    this.#head = head === undefined ? undefined : decodeHead(head);
    this.mayBeRestored = head !== undefined;
  }

  get format(): number {
    return this.#format.siteFormat;
  }

  async head(): Promise<Head | undefined> {
    return this.#head === undefined ? undefined : publicHead(this.#head);
  }

  async create(log: LogId, _keepMilliseconds?: number, format = baseFormat): Promise<Head> {
    if (this.#head === undefined) await refusing(this.#format.keepSiteFormat(format));
    return this.#store.inTurn(async () => {
      const head = this.#head ?? { log, position: 0, mark: markAtStart(log), logBytes: 0 };
      if (this.#head === undefined) await this.#commit([[this.#meta, headKey, encodeHead(head)]], head);
      return publicHead(head);
    });
  }

  append(batch: Batch, seen: Head, secret: string): Promise<readonly LogEntry[]> {
    return this.#store.inTurn(async () => {
      const head = this.#head;
      checkSeen(head, seen, () => this.#entryAfter(seen.position));
      const { groups, numbers } = admit(batch.transactions, (origin) => this.#lastNumber(origin));
      const { entries, head: end } = entriesAfter(head, batch.shared, groups);
      if (entries.length === 0) return entries;

      const writes: Write[] = [];
      let logBytes = head.logBytes;
      for (const entry of entries) {
        const bytes = encodeEntry(entry);
        logBytes += bytes.length;
        writes.push([this.#entries, numberKey(entry.last), bytes]);
      }
      for (const [origin, number] of numbers) {
        writes.push([this.#origins, Buffer.from(origin), encodeOrigin(number, secret)]);
      }
      const trimmed = this.#oldest(logBytes - this.#maximumBytes, head.position);
      const next = { ...end, logBytes: logBytes - trimmed.bytes };
      await this.#commit([...writes, ...trimmed.writes, [this.#meta, headKey, encodeHead(next)]], next);
      return entries;
    });
  }

  async read(log: LogId, after: Position, limit: number): Promise<readonly LogEntry[]> {
    return decodeFollowing(await this.head(), log, after, this.#stored(after, limit));
  }

  async origins(): Promise<ReadonlyMap<Origin, number>> {
    const origins = new Map<Origin, number>();
    for (const { key, value } of this.#origins.getRange()) {
      const origin = key.toString('latin1');
      origins.set(origin, decodeOrigin(origin, value));
    }
    return origins;
  }

  claimOrigin({ origin, number, secret, nextSecret }: OriginClaim): Promise<boolean> {
    return this.#store.inTurn(async () => {
      const key = Buffer.from(origin);
      if (this.#origins.get(key)?.equals(encodeOrigin(number, secret)) !== true) return false;
      await this.#commit([[this.#origins, key, encodeOrigin(number, nextSecret)]], this.#head);
      return true;
    });
  }

  /**
   * Replaces the log by one that is trimmed up to a head. No process can claim the origins that it begins with.
   * @param origins the last numbers at that head @param entries those that follow it
   */
  async beginAt(at: Head, origins: ReadonlyMap<Origin, number>, entries: readonly LogEntry[] = []): Promise<void> {
    await this.clear();
    const numbers = new Map(origins);
    const writes: Write[] = [];
    let head: StoredHead = { ...at, logBytes: 0 };
    for (const entry of entries) {
      const bytes = encodeEntry(entry);
      writes.push([this.#entries, numberKey(entry.last), bytes]);
      numbers.set(entry.origin, entry.lastNumber);
      head = { log: at.log, position: entry.last, mark: entry.mark, logBytes: head.logBytes + bytes.length };
    }
    for (const [name, last] of numbers) writes.push([this.#origins, Buffer.from(name), encodeOrigin(last, '')]);
    await this.#store.inTurn(() => this.#commit([...writes, [this.#meta, headKey, encodeHead(head)]], head));
  }

  async trim(position: Position): Promise<void> {
    const entry = this.#entryAfter(position - 1);
    const upTo = entry && entry.first <= position ? entry.last : position;
    const trimSome = async () => {
      const head = this.#head;
      if (head === undefined) return false;
      const { writes, bytes } = this.#oldest(forgettingLimits.commitBytes, upTo);
      const next = { ...head, logBytes: head.logBytes - bytes };
      await this.#commit([...writes, [this.#meta, headKey, encodeHead(next)]], next);
      return writes.length > 0;
    };
    while (await this.#store.inTurn(trimSome));
  }

  /** Deletes the log, as the site has moved away. Anything left by a crash in between is never read. */
  clear(): Promise<void> {
    return this.#store.inTurn(async () => {
      await this.#commit([[this.#meta, headKey, undefined]], undefined);
      for (const table of [this.#entries, this.#origins]) await table.database.clearAsync();
    });
  }

  async raiseFormat(log: LogId, format: number): Promise<void> {
    if (log === this.#head?.log) await refusing(this.#format.keepSiteFormat(format));
  }

  watchConnection(changed: (connected: boolean) => void): Disposable {
    changed(true);
    return { [Symbol.dispose]: () => undefined };
  }

  /** Only waits for pending writes: the data folder closes the store. */
  async close(): Promise<void> {
    await this.#store.inTurn(async () => undefined);
  }

  #lastNumber(origin: Origin): number {
    const bytes = this.#origins.get(Buffer.from(origin));
    return bytes === undefined ? 0 : decodeOrigin(origin, bytes);
  }

  #entryAfter(position: Position): LogEntry | undefined {
    const [stored] = this.#stored(position, 1);
    if (stored === undefined) return undefined;
    try {
      return decodeEntry(stored.bytes);
    } catch (error) {
      throw new LogUnavailableError(`the entry after ${position} does not decode`, true, { cause: error });
    }
  }

  *#stored(after: Position, limit: number): Generator<StoredEntry> {
    let bytes = 0;
    // An append's entries can be read a moment before it resolves and the head includes them: do not read past the
    // head.
    const end = numberKey((this.#head?.position ?? 0) + 1);
    for (const { key, value } of this.#entries.getRange({ start: numberKey(after + 1), end, limit })) {
      yield { last: numberOfKey(key), bytes: value };
      bytes += value.length;
      if (bytes >= logLimits.readBytes) return;
    }
  }

  /** The deletions of the oldest entries whose effects the checkpoint has, until they reach a size or a position. */
  #oldest(wantedBytes: number, upTo: Position): { writes: Write[]; bytes: number } {
    const writes: Write[] = [];
    let bytes = 0;
    if (wantedBytes <= 0) return { writes, bytes };
    for (const { key, value } of this.#entries.getRange({
      end: numberKey(Math.min(upTo, this.#tables.position) + 1),
    })) {
      writes.push([this.#entries, key, undefined]);
      bytes += value.length;
      if (bytes >= wantedBytes) break;
    }
    return { writes, bytes };
  }

  async #commit(writes: readonly Write[], head: StoredHead | undefined): Promise<void> {
    await refusing(this.#store.commit(writes));
    this.#head = head;
  }
}

/** A write that the disk does not take has changed nothing. @throws {LogUnavailableError} */
const refusing = (written: Promise<void>): Promise<void> =>
  written.catch((error: unknown) => {
    throw error instanceof StoreUnavailableError
      ? new LogUnavailableError(error.message, true, { cause: error })
      : error;
  });

/** The head of the log in a store, which another process may hold. @throws {MalformedBytesError} */
export function logHeadIn(meta: Table): Head | undefined {
  const bytes = meta.get(headKey);
  return bytes && publicHead(decodeHead(bytes));
}

const publicHead = ({ log, position, mark }: StoredHead): Head => ({ log, position, mark });

const encodeHead = ({ log, position, mark, logBytes }: StoredHead): Buffer =>
  Buffer.from(`${log}\n${position}\n${mark}\n${logBytes}`);

function decodeHead(bytes: Buffer): StoredHead {
  const [log, positionText, mark, logBytesText] = bytes.toString('latin1').split('\n');
  const position = parseNumber(positionText);
  const logBytes = parseNumber(logBytesText);
  if (!isLogId(log) || !isMark(mark) || position === undefined || logBytes === undefined) {
    throw new MalformedBytesError('the head of the stored log does not decode: restore the data folder from a backup');
  }
  return { log, position, mark, logBytes };
}

const encodeOrigin = (number: number, secret: string): Buffer => Buffer.from(`${number}\n${secret}`);

function decodeOrigin(origin: Origin, bytes: Buffer): number {
  const number = parseNumber(bytes.toString('latin1').split('\n')[0]);
  if (number === undefined) throw new MalformedBytesError(`the stored number of origin ${origin} does not decode`);
  return number;
}
