/** The mark among the recorded results of a transaction whose resolver has skipped its work. */
import type { Idempotency, RecordedResult } from './crdt/delta.ts';

/**
 * As the result of its last request, this marks a transaction as skipped: it counts, but not as its client meant it. No
 * sync reports its key, so a client that has lost the answer asks again, and learns that (V140).
 */
export const skipMark: readonly string[] = ['\0'];

const isSkipMark = (result: RecordedResult | undefined): boolean =>
  result?.kind === 'IDS' && result.ids[0] === skipMark[0];

export const isSkipped = (keyed: Pick<Idempotency, 'results'> | undefined): boolean =>
  isSkipMark(keyed?.results?.at(-1));

export const withoutSkipMark = (results: readonly RecordedResult[] | undefined): readonly RecordedResult[] =>
  results?.filter((result) => !isSkipMark(result)) ?? [];
