/** V36. Summarises the rows of a scope, and reads which of them the server's answer drops. Pure. */
import { BloomFilter, filterBytesFor } from '../../common/comparison/bloom-filter.ts';
import { type Digest, digestsIn } from '../../common/comparison/digest.ts';
import { Sketch, sketchBytesFor } from '../../common/comparison/sketch.ts';
import { base64UrlOfBytes, bytesOfBase64Url } from '../../common/utf8.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import type { ScopeChange, SyncRow } from '../../resolvers/sync/rows.ts';
import { rowDigester, type Summary } from '../../resolvers/sync/summary.ts';

export interface Summarised {
  readonly summary: Summary;
  /** By id. */
  readonly digests: ReadonlyMap<string, Digest>;
}

export interface SummaryOptions {
  readonly key: string;
  /** As the server has estimated them; 0 in the first round. */
  readonly differences: number;
  /** What the request has left for this summary. The sketch of a first round always fits. */
  readonly roomBytes: number;
}

/** The first sketch finds changes in 1 % of the rows, each with two digests. It passes a firewall that takes 8 kB. */
const firstGuess = (rows: number) => Math.min(4 + rows / 50, 200);

/** The server's estimate is rough, and writes go on. */
const margin = 1.6;

/** A filter is answered by another filter, and needs one more round. */
const costOfFilter = (bytes: number) => 2.5 * bytes + 2_048;

const rowsAtOnce = 32;

/** Marks a row that the device keeps although its site has not sent it. */
export const asKept = (row: SyncRow): SyncRow & { readonly isKept: true } => ({ ...row, isKept: true });

export const isKept = (row: SyncRow): boolean => 'isKept' in row;

function formOf(rows: number, { differences, roomBytes }: SummaryOptions): Pick<Summary, 'kind'> & { length: number } {
  const sketch = sketchBytesFor(firstGuess(rows) + margin * differences);
  const filter = filterBytesFor(rows);
  if (differences === 0 || sketch <= Math.min(costOfFilter(filter), roomBytes))
    return { kind: 'sketch', length: sketch };
  return filter <= roomBytes
    ? { kind: 'filter', length: filter }
    : { kind: 'sketch', length: sketchBytesFor(firstGuess(rows)) };
}

/** @param rows by id */
export function* summarise(rows: ReadonlyMap<string, SyncRow>, options: SummaryOptions): Steps<Summarised> {
  const { key } = options;
  const { kind, length } = formOf(rows.size, options);
  const bytes = new Uint8Array(length);
  const set = kind === 'sketch' ? new Sketch(bytes) : new BloomFilter(bytes);
  const digestOf = rowDigester(key);
  const digests = new Map<string, Digest>();
  const add = ([id, row]: [string, SyncRow]) => {
    // A kept row must differ from the site's, which then removes it or sends its own in its place.
    const digest = digestOf(isKept(row) ? { value: { keptRow: id } } : row);
    digests.set(id, digest);
    set.add(digest);
  };
  yield* each(rows, add, rowsAtOnce);
  return { summary: { kind, key, rows: rows.size, bytes: base64UrlOfBytes(bytes) }, digests };
}

/** Turns `dropped` and `kept` into `removed`, as only this attempt knows what the digests mean. */
export function withRemovedIds({ dropped, kept, ...change }: ScopeChange, sent: Summarised | undefined): ScopeChange {
  if (!dropped && !kept) return change;
  const listed = new Set(digestsIn(bytesOfBase64Url(dropped ?? '')));
  const filter = kept === undefined ? undefined : new BloomFilter(bytesOfBase64Url(kept));
  const removed: string[] = [];
  for (const [id, digest] of sent?.digests ?? [])
    if (filter ? !filter.mayHave(digest) : listed.has(digest)) removed.push(id);
  return removed.length === 0 ? change : { ...change, removed };
}
