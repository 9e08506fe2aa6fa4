/**
 * `npm run bench -- attachments` measures large files beside servers that do a part of the same.
 * Options: `--megabytes M` (of each file), `--rounds R`, `--seconds S` (of each measurement of the propagation),
 * `--only downloads|uploads|transfers|bucket|propagation` (prints, and leaves results.md alone).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { type Delays, Site } from '../site/site.ts';
import { markdownTable } from '../table.ts';
import type { Cost } from './costs.ts';
import { Files, type IdleMemory, type Work, works } from './files.ts';
import { measurePropagation, type Situation, writesPerSecond } from './propagation.ts';

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '500' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    only: { type: 'string' },
  },
});
const bytes = Number(options.megabytes) * 1e6;
const rounds = Number(options.rounds);
const seconds = Number(options.seconds);
const isAsked = (part: string): boolean => options.only === undefined || options.only === part;

/** The numbers of a cost, and how people read them. */
const numbers: readonly (readonly [keyof Cost, string, string])[] = [
  ['megabytesPerSecond', 'throughput', 'megabytes per second'],
  ['processorSeconds', 'processor time for a gigabyte', 'seconds'],
  ['peakMegabytes', 'peak of the memory', 'megabytes'],
];

const costs = new Map<Work, Map<string, Cost[]>>();
const delays = new Map<Situation, Delays[]>();
const text: string[] = [];

function record(work: Work, subject: string, cost: Cost): void {
  const ofWork = costs.get(work) ?? new Map<string, Cost[]>();
  costs.set(work, ofWork.set(subject, [...(ofWork.get(subject) ?? []), cost]));
  console.error(`${subject}: ${work}: ${numbers.map(([name]) => `${name} ${formatNumber(cost[name])}`).join(', ')}`);
}

function reportCosts(work: Work, ofWork: ReadonlyMap<string, readonly Cost[]>): void {
  const middle = (subject: string, name: keyof Cost) => median((ofWork.get(subject) ?? []).map((cost) => cost[name]));
  const subjects = [...ofWork.keys()];
  text.push(
    markdownTable([
      [work, ...numbers.map(([, title, unit]) => `${title} (${unit})`)],
      ...subjects.map((subject) => [subject, ...numbers.map(([name]) => formatNumber(middle(subject, name)))]),
    ]),
  );
}

function reportIdle({ atStart, settled }: IdleMemory): void {
  text.push(
    `The server with the bucket needs ${formatNumber(atStart)} MB at its start. A minute later it has ${formatNumber(settled)} MB, and gets its first file.\n`,
  );
}

function recordDelays(situation: Situation, measured: Delays): void {
  delays.set(situation, [...(delays.get(situation) ?? []), measured]);
  console.error(`${situation}: p50 ${formatNumber(measured.p50)}, p99 ${formatNumber(measured.p99)} milliseconds`);
}

function reportDelays(): void {
  const middle = (part: 'p50' | 'p99') =>
    Array.from(delays, ([situation, all]) => [situation, median(all.map((each) => each[part]))] as const);
  const [p50, p99] = [middle('p50'), middle('p99')];
  text.push(
    markdownTable([
      ['propagation of a write (milliseconds)', ...p50.map(([situation]) => situation)],
      ['p50', ...p50.map(([, value]) => formatNumber(value))],
      ['p99', ...p99.map(([, value]) => formatNumber(value))],
    ]),
  );
}

const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
// All that the processes store goes with it.
process.env.TMPDIR = folder;
try {
  using compiled = new Compiled();
  await using site = await Site.open(compiled, 'tideline', 2);
  await using files = new Files(site, compiled, folder, bytes);
  if (isAsked('downloads')) await files.downloads(rounds, record);
  if (isAsked('uploads')) await files.uploads(rounds, record);
  if (isAsked('transfers')) await files.transfers(rounds, record);
  const idle = isAsked('bucket') ? await files.throughBucket(rounds, record) : undefined;
  for (const work of works) {
    const ofWork = costs.get(work);
    if (ofWork) reportCosts(work, ofWork);
  }
  if (idle) reportIdle(idle);
  if (isAsked('propagation')) {
    await measurePropagation(site, files, rounds, seconds, recordDelays);
    reportDelays();
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}

publish('Large files beside other servers', [
  `Each file has ${formatNumber(bytes / 1e6)} MB. The other servers do less: \`nginx\` sends the same file, with the settings that Debian gives it. \`multer\` is`,
  'its own disk storage, which hashes the file besides. `@tus/server` has its own store for files, and does not hash them. The Redis stream',
  'has chunks as large as those between replicas, which nobody reads from a disk, verifies or stores. A second receiver of this stream hashes the',
  'chunks and stores them, as a replica must. Only it and Tideline flush files to the disk. The bucket is that of SeaweedFS, on the same machine.',
  '',
  ...text,
  '## Method',
  '',
  `Each number is the median of ${rounds} rounds, in which the subjects take turns. The processor time is that of all threads of the servers'`,
  "processes, without Redis and the client; for files between replicas, that of both ends. A write's propagation is measured from one replica to a",
  `subscriber of another, with ${writesPerSecond} writes per second for ${seconds} seconds. Meanwhile, the second replica fetches a file from the first one, again and`,
  'again.',
]);
