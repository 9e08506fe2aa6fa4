/** What we want of Tideline with large files, and whether it does so. */
import { formatNumber, type Row } from '../results.ts';
import { markdownTable } from '../table.ts';

/** A table of the bars that the rows have numbers for. */
export function barsOf(rows: readonly Row[]): string {
  const measured = (work: string, subject: string) =>
    rows.find((row) => row.work === work && row.subject === subject)?.value ?? Number.NaN;
  const ratio = (work: string, subject: string, other: string) => measured(work, subject) / measured(work, other);
  const peakOf = (subject: string) => measured('with a bucket: peak of the memory', subject);
  const bars: readonly (readonly [name: string, most: number, value: number])[] = [
    [
      "processor time of a download, times nginx's",
      1.5,
      ratio('download: processor time for a gigabyte', 'tideline', 'nginx'),
    ],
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
    [
      'peak of the memory with a bucket (megabytes)',
      150,
      Math.max(peakOf('tideline, upload'), peakOf('tideline, download')),
    ],
  ];
  return markdownTable([
    ['what we want', 'at most', 'measured', 'met'],
    ...bars
      .filter(([, , value]) => !Number.isNaN(value))
      .map(([name, most, value]) => [name, formatNumber(most), formatNumber(value), value <= most ? 'yes' : 'no']),
  ]);
}
