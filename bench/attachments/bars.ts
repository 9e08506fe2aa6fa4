/** What we want of Tideline with large files, and whether it does so. */
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';

/** One measured number. */
export interface Row {
  readonly work: string;
  readonly subject: string;
  readonly value: number;
}

/** A table of the bars that the rows have numbers for. */
export function barsOf(rows: readonly Row[]): string {
  const measured = (work: string, subject: string) =>
    rows.find((row) => row.work === work && row.subject === subject)?.value ?? Number.NaN;
  const ratio = (work: string, subject: string, other: string) => measured(work, subject) / measured(work, other);
  const bars: readonly (readonly [name: string, most: number, value: number])[] = [
    [
      "processor time of an upload, times multer's",
      1.2,
      ratio('upload in a form: processor time for a gigabyte', 'tideline', 'multer'),
    ],
    [
      "duration between replicas, times a Redis stream's",
      1.3,
      ratio('replica to replica: throughput', 'a Redis stream', 'tideline'),
    ],
    [
      'p99 of a write during a fetch, times that at rest',
      1.3,
      ratio('propagation of a write, p99', 'during a fetch', 'at rest'),
    ],
  ];
  return markdownTable([
    ['aim', 'at most', 'measured', 'met'],
    ...bars
      .filter(([, , value]) => !Number.isNaN(value))
      .map(([name, most, value]) => [name, formatNumber(most), formatNumber(value), value <= most ? 'yes' : 'no']),
  ]);
}
