/** V36. Compares the rows of a scope with a device's summary. */
import * as z from 'zod';
import { BloomFilter, filterBytesFor } from '../../common/comparison/bloom-filter.ts';
import { bytesOfDigests, type Digest } from '../../common/comparison/digest.ts';
import { Sketch, sketchUnitBytes } from '../../common/comparison/sketch.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import type { ScopeChange } from './rows.ts';
import type { Summary } from './summary.ts';

export interface Comparison {
  /** The rows that the device lacks, or has in another version. */
  readonly missing: readonly string[];
  /** Tells the device which of its rows to drop. */
  readonly surplus: Pick<ScopeChange, 'dropped' | 'kept'>;
  /** About how many digests still differ afterwards; undefined if none does. */
  readonly rest: number | undefined;
}

const digestsAtOnce = 256;

/** A Bloom filter overlooks about 2 % of the differences. */
const overlooked = 0.025;

const summaries = z
  .object({
    kind: z.enum(['sketch', 'filter']),
    key: z.string().regex(/^[0-9a-f]{16}$/),
    rows: z.int().min(0),
    bytes: z.string().regex(/^[\w-]{2,}$/),
  })
  .refine(({ kind, bytes }) => {
    const length = Buffer.byteLength(bytes, 'base64url');
    return length <= syncLimits.summaryBytes && (kind === 'filter' || length % sketchUnitBytes === 0);
  });

/** @throws {BadUserInputError} */
export function checkedSummary(json: unknown): Summary {
  const { data } = summaries.safeParse(json);
  if (data !== undefined) return data;
  const form = `{ kind, key, rows, bytes } with at most ${syncLimits.summaryBytes} bytes`;
  throw new BadUserInputError('summary', `must be ${form}: to load all rows, pass \`anew: true\` instead`);
}

/** @param digests by id */
export function compare({ kind, bytes, rows }: Summary, digests: ReadonlyMap<string, Digest>): Steps<Comparison> {
  const decoded = Buffer.from(bytes, 'base64url');
  return kind === 'sketch' ? bySketch(new Sketch(decoded), digests) : byFilter(new BloomFilter(decoded), rows, digests);
}

function* bySketch(sketch: Sketch, digests: ReadonlyMap<string, Digest>): Steps<Comparison> {
  yield* each(digests.values(), (digest) => sketch.subtract(digest), digestsAtOnce);
  const estimate = sketch.estimate();
  const difference = yield* sketch.decode();
  if (difference === undefined) return { missing: [], surplus: {}, rest: estimate };
  const wanted = new Set(difference.subtracted);
  const missing: string[] = [];
  yield* each(digests, ([id, digest]) => wanted.has(digest) && missing.push(id), digestsAtOnce);
  return { missing, surplus: { dropped: encoded(bytesOfDigests(difference.added)) }, rest: undefined };
}

function* byFilter(filter: BloomFilter, deviceRows: number, digests: ReadonlyMap<string, Digest>): Steps<Comparison> {
  const missing: string[] = [];
  const shared: Digest[] = [];
  const sort = ([id, digest]: [string, Digest]) => (filter.mayHave(digest) ? shared.push(digest) : missing.push(id));
  yield* each(digests, sort, digestsAtOnce);
  const kept = new BloomFilter(new Uint8Array(filterBytesFor(shared.length)));
  yield* each(shared, (digest) => kept.add(digest), digestsAtOnce);
  const differences = missing.length + Math.max(0, deviceRows - shared.length);
  return { missing, surplus: { kept: encoded(kept.bytes) }, rest: Math.ceil(overlooked * differences) };
}

const encoded = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64url');
