/**
 * Finds the chunks of a snapshot that the next one can reuse. It reads the log between the two, so any replica can
 * write the next.
 */
import { isUndecodable, LogReplacedError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { turnLimits } from '../../../common/limits/turns.ts';
import type { Head } from '../../crdt/version.ts';
import type { TableRow } from '../../log/chunk-table.ts';
import { deltasOf } from '../../log/entry.ts';
import type { DocumentKey, Log, LogEntry } from '../../log/log.ts';
import { backlogKey } from '../../sites/records.ts';
import { rulingKey } from '../../state/prefix/rulings.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import { compareStrings } from '../../values/value.ts';

export const isAfter = (key: DocumentKey, end: DocumentKey | 'REST'): boolean =>
  end !== 'REST' && (compareStrings(key.collection, end.collection) || compareStrings(key.id, end.id)) > 0;

export interface Range {
  readonly row: TableRow;
  readonly end: DocumentKey | 'REST';
  readonly isSmall: boolean;
  isChanged: boolean;
}

/** The pages of a log between two heads. @throws {LogReplacedError} the log does not lead from one to the other */
export async function* pagesBetween(log: Pick<Log, 'read'>, from: Head, to: Head) {
  let { position, mark } = from;
  while (position < to.position) {
    const read = await log.read(from.log, position, logLimits.readEntries);
    const [first, ...others] = read.filter(({ last }) => last <= to.position);
    if (first?.before !== mark) throw new LogReplacedError(`nothing follows on position ${position}`);
    ({ last: position, mark } = others.at(-1) ?? first);
    yield [first, ...others] as const;
  }
  if (mark !== to.mark) throw new LogReplacedError(`position ${position} has another chain hash`);
}

/**
 * Marks the ranges that a transaction has touched since their labels, and the small ones beside them.
 * @param ranges in their order @param pages the log between the beginnings of the two generations
 * @param backlog at a spoke, the count of the newest record at the second beginning
 */
export async function markChanged(
  ranges: readonly Range[],
  pages: AsyncIterable<readonly LogEntry[]>,
  step: () => Promise<void>,
  backlog: number,
): Promise<void> {
  try {
    let bytes = 0;
    let before = backlog;
    for await (const page of pages) {
      if (ranges.every(({ isChanged }) => isChanged)) return;
      for (const entry of page) {
        markTouched(ranges, entry);
        // Each transaction may have added a record.
        for (const upTo = Math.max(0, before - entry.count); before > upTo; before -= 1) {
          const range = rangeOf(ranges, backlogKey(before));
          if (range) range.isChanged = true;
        }
        bytes += entry.body.length;
        if (bytes < turnLimits.entryBytesPerTurn) continue;
        bytes = 0;
        await step();
      }
    }
  } catch (error) {
    if (!(error instanceof LogReplacedError || isUndecodable(error))) throw error;
    for (const range of ranges) range.isChanged = true;
  }
  for (const ordered of [ranges, ranges.toReversed()])
    for (const [index, range] of ordered.entries())
      if (range.isSmall && ordered[index - 1]?.isChanged) range.isChanged = true;
}

const rangeOf = (ranges: readonly Range[], key: DocumentKey): Range | undefined =>
  ranges[partitionPoint(0, ranges.length - 1, (at) => isAfter(key, ranges[at]?.end ?? 'REST'))];

function markTouched(ranges: readonly Range[], entry: LogEntry): void {
  for (const [index, { operations, conditions }] of deltasOf(entry).entries()) {
    const position = entry.first + index;
    for (const key of conditions ? [...operations, rulingKey(entry.log, position)] : operations) {
      const range = rangeOf(ranges, key);
      if (range && position > range.row.label) range.isChanged = true;
    }
  }
}
