/** The section of results.md about returns. */
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Return, type ReturnPlan, restSeconds, socketsInTurn } from './returns.ts';

interface Column {
  readonly heading: string;
  readonly figure: (measured: Return) => number;
  /** The cell, if the figure does not tell all. */
  readonly text?: (measured: Return) => string;
}

const count = (number: number) => number.toLocaleString('en-US');

function timeUntilLive({ members, live, during }: Return): string {
  const seconds = formatNumber(during.seconds);
  return live === members ? seconds : `only ${count(live)} after ${seconds}`;
}

const ofReturn: readonly Column[] = [
  {
    heading: 'all live (s)',
    figure: ({ members, live, during }) => (live === members ? during.seconds : Number.NaN),
    text: timeUntilLive,
  },
  { heading: 'processor time (s)', figure: ({ during }) => during.cores * during.seconds },
  { heading: 'p99 of a write (ms)', figure: ({ during }) => during.untilAnswer },
  { heading: 'slowest write (ms)', figure: ({ during }) => during.longestUntilAnswer },
  { heading: 'retries', figure: ({ retries }) => retries },
  { heading: 'failed writes', figure: ({ during }) => during.failedWrites },
];

const ofRest: readonly Column[] = [
  { heading: 'heap for each (kB)', figure: ({ heapBytes, members }) => heapBytes / members / 1_000 },
  { heading: 'cores', figure: ({ atRest }) => atRest.cores },
  { heading: 'p99 from write to event (ms)', figure: ({ atRest }) => atRest.untilEvent },
  { heading: 'failed writes', figure: ({ atRest }) => atRest.failedWrites },
];

/** A row for each version, and one with their ratios. */
function rowsOf(columns: readonly Column[], returns: readonly Return[]): string[][] {
  const rows = returns.map((one) => [
    `${one.workload}${one.version.suffix}`,
    ...columns.map(({ figure, text }) => text?.(one) ?? formatNumber(figure(one))),
  ]);
  const [own, other] = returns;
  if (own === undefined || other === undefined) return rows;
  return [
    ...rows,
    [`${own.workload}: ratio`, ...columns.map(({ figure }) => formatNumber(figure(own) / figure(other)))],
  ];
}

export function returnsReport(plan: ReturnPlan, returns: readonly Return[]): string[] {
  const { workloads, writesPerSecond, limitSeconds } = plan;
  const members = count(returns[0]?.members ?? 0);
  const byWorkload = workloads.map((workload) => returns.filter((one) => one.workload === workload));
  const table = (title: string, columns: readonly Column[]) =>
    markdownTable([
      [title, ...columns.map(({ heading }) => heading)],
      ...byWorkload.flatMap((compared) => rowsOf(columns, compared)),
    ]);
  const method = `The members are in teams of 20, each with 300 issues and 600 comments, under the rules of the tracker. A board is four live
columns of 50 cards. A device with \`autoSync\` has the scopes that it derives for that board, and returns with its last token.
After a restart, all members return at once and in a mixed order, while ${writesPerSecond} writes a second go to all teams over HTTP. One process on the
server's machine plays all clients. It opens ${socketsInTurn} sockets in each turn of its event loop, so that the writes are sent on time. A write's wait
counts from the time at which it was due. A return that takes longer than ${limitSeconds} s is finished without writes.

The figures at rest are of ${restSeconds} s with the same writes. The heap is what it has grown by since the restart, after a collection and with
buffers, so it includes the documents that were read. Each member's result is checked at the end.`;
  return [
    table(`${members} return, ${writesPerSecond} writes a second`, ofReturn),
    '',
    table(`${members} at rest`, ofRest),
    '',
    method,
  ];
}
