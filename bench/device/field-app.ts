/** The part `field` of the benchmark: photos, scrolling back, a migration, and the start of a test site. */
import { join } from 'node:path';
import { runNode } from '../../test/suites/named-run.ts';
import { Tideline } from '../app/tideline.ts';
import { Compiled } from '../children.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { tidelineBackend } from './backends.ts';
import { measureMigration, type Waits } from './migration.ts';
import { bytesBetweenCuts, measurePhotos, photoBytes } from './photos.ts';
import { memberOf, rowsOf, workspaceOf } from './rows.ts';
import { measureScrolling } from './scrolling.ts';
import { measureTestSite } from './test-site.ts';

const scrolledIssues = 10_000;

async function scrolling(compiled: Compiled, folder: string) {
  await using server = await Tideline.start(compiled, folder, {
    COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
  });
  const backend = await tidelineBackend(server, rowsOf([scrolledIssues], 1));
  return await measureScrolling(backend, workspaceOf(scrolledIssues), memberOf(scrolledIssues, 0));
}

const counted = (count: number) => count.toLocaleString('en-US');
const megabytes = (bytes: number) => formatNumber(bytes / 1e6);
const waitsOf = ({ median, p99, longest }: Waits) => [median, p99, longest].map(formatNumber);

/** @returns the lines of its section */
export async function measureFieldApp(folder: string, photos: number, documents: number): Promise<string[]> {
  runNode('scripts/build.js');
  using compiled = new Compiled();
  const testSite = await measureTestSite();
  const { rowBytes, receivedBytes, sentBytes } = await scrolling(compiled, join(folder, 'scrolling'));
  const { sentShare, cuts, addMilliseconds, memoryBytes } = await measurePhotos(
    compiled,
    join(folder, 'photos'),
    photos,
  );
  const { seconds, reads, writes, idle } = await measureMigration(compiled, join(folder, 'migration'), documents);
  return [
    markdownTable([
      ['what', 'result'],
      [`${photos} photos through ${cuts} cuts: bytes sent beyond theirs (%)`, formatNumber(100 * (sentShare - 1))],
      ['to store a photo and its mutation (ms)', formatNumber(addMilliseconds)],
      [`the tab's memory with ${Math.ceil(photos / 10)} unsent photos (MB)`, megabytes(memoryBytes.few)],
      [`with ${photos} (MB)`, megabytes(memoryBytes.all)],
      ['the most while they are sent (MB)', megabytes(memoryBytes.sending)],
      ['20 pages of scrolling back: bytes received ÷ those of the rows', (receivedBytes / rowBytes).toFixed(2)],
      ['both directions', ((receivedBytes + sentBytes) / rowBytes).toFixed(2)],
      ['the first test site of a process (ms)', formatNumber(testSite.firstMilliseconds)],
      ['the median of 20 further ones (ms)', formatNumber(testSite.medianMilliseconds)],
      ['the slowest of them (ms)', formatNumber(testSite.longestMilliseconds)],
      [`\`tideline migrate\` over ${counted(documents)} documents (s)`, formatNumber(seconds)],
    ]),
    markdownTable([
      ['a request waits (ms)', 'median', 'p99', 'longest'],
      [`${counted(reads.requests)} reads during the migration`, ...waitsOf(reads)],
      [`${counted(idle.reads.requests)} before it`, ...waitsOf(idle.reads)],
      [`${counted(writes.requests)} writes during the migration`, ...waitsOf(writes)],
      [`${counted(idle.writes.requests)} before it`, ...waitsOf(idle.writes)],
    ]),
    '## Method',
    '',
    `Each figure is of one run, at an embedded server on the same machine. No peer was measured.

Headless Chromium stores photos of ${megabytes(photoBytes)} MB of noise while it is offline, each with a mutation, as a member under a
membership rule. A TCP proxy then cuts all connections after each ${megabytes(bytesBetweenCuts)} MB, and counts all that the page sends,
headers and mutations included. Memory is the JavaScript heap with its buffers, after a collection. It leaves out what the browser keeps for IndexedDB.

The window has 30 of ${counted(scrolledIssues)} issues of about 300 bytes. Each further page of 30 stays watched. Smaller rows cost relatively more.

A test site has the definitions of the template. The first one's time leaves out the loading of modules.

The migration splits a field in each document, while one client reads and another writes, each one request after the other. A write also waits for the disk.`,
  ];
}
