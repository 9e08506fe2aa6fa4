/** The results as a section of results.md. */
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import type { Comparison } from './comparison.ts';
import { signedIn } from './data.ts';
import type { OrdinaryUse } from './ordinary-use.ts';
import type { Load } from './server.ts';

/** Tideline comes first in each pair. */
export interface Peers extends Readonly<Record<'lists' | 'writes' | 'searches' | 'scans', readonly Comparison[]>> {
  readonly loads: readonly [Load, Load];
  readonly disk: { readonly tideline: number; readonly postgres: { readonly all: number; readonly log: number } };
  /** Of PostgreSQL. */
  readonly version: string;
}

/** The larger site comes first in each pair. */
export interface Growth {
  readonly comparisons: readonly Comparison[];
  readonly heapBytes: readonly [number, number];
}

interface Results {
  readonly sizes: { readonly issues: number; readonly visits: number; readonly workspaces: number };
  readonly peers: Peers;
  readonly withWorkspaces: Growth | undefined;
  readonly withIssues: Growth | undefined;
  readonly use: OrdinaryUse | undefined;
}

const whole = (count: number): string => count.toLocaleString('en-US');
const pair = (values: readonly number[]): string => values.map(formatNumber).join(' / ');

const heading = (first: string) => [first, 'p50 (ms)', 'CPU time (ms)', 'ratio'];
const rowsOf = (comparisons: readonly Comparison[]) =>
  comparisons.map(({ work, costs, ratio }) => [
    work.name,
    pair(costs.map(({ milliseconds }) => milliseconds)),
    pair(costs.map(({ processorMilliseconds }) => processorMilliseconds)),
    ratio.toFixed(2),
  ]);

function requestTable({ lists, writes, searches }: Peers): string {
  const requests = [...lists, ...writes];
  const mean = Math.exp(requests.reduce((sum, { ratio }) => sum + Math.log(ratio), 0) / requests.length);
  return markdownTable([
    heading('a member asks for'),
    ...rowsOf(requests),
    ...(requests.length > 1 ? [['the geometric mean of these', '', '', mean.toFixed(2)]] : []),
    ...rowsOf(searches),
  ]);
}

function loadTable({ loads, disk }: Peers): string {
  const [ours = 0, theirs = 0] = loads.map(({ processorSeconds, rows }) => (1e6 * processorSeconds) / rows);
  const [rate = 0, rateOfPeer = 0] = loads.map(({ rows, seconds }) => rows / seconds);
  const megabytes = [disk.tideline / 1e6, disk.postgres.all / 1e6];
  return markdownTable([
    ['`tideline import`, and COPY with its indexes', 'measured', 'ratio'],
    ['CPU time for a document (microseconds)', pair([ours, theirs]), (ours / theirs).toFixed(2)],
    ['documents per second', pair([rate, rateOfPeer]), ''],
    ['on disk afterwards (megabytes)', pair(megabytes), (disk.tideline / disk.postgres.all).toFixed(2)],
  ]);
}

function growthTable({ sizes, withWorkspaces, withIssues }: Results): string {
  const growths = [withWorkspaces, withIssues];
  const rowOf = (name: string, ratios: readonly (number | undefined)[]) => [
    name,
    ...ratios.map((ratio) => ratio?.toFixed(2) ?? '–'),
  ];
  const works = (withWorkspaces ?? withIssues)?.comparisons ?? [];
  const heaps = growths.map((growth) => growth && growth.heapBytes[0] / growth.heapBytes[1]);
  return markdownTable([
    ['times the cost above', `${whole(sizes.workspaces)} workspaces`, `${whole(10 * sizes.issues)} issues`],
    ...works.map(({ work }, place) =>
      rowOf(
        work.name.replace(/ \(.*/, ''),
        growths.map((growth) => growth?.comparisons[place]?.ratio),
      ),
    ),
    rowOf(`the heap, ${formatNumber(((withIssues ?? withWorkspaces)?.heapBytes[1] ?? Number.NaN) / 1e6)} MB`, heaps),
  ]);
}

const growthLines = (results: Results) => [
  '## When other tenants grow',
  '',
  "The further workspaces and issues belong to others, so the members' answers stay the same. Tideline is compared with",
  'itself:',
  '',
  growthTable(results),
];

const useLines = ({ loads, drags, refused, openingMilliseconds, dragMilliseconds }: OrdinaryUse) => [
  '## On default settings',
  '',
  'On a server that has just started, one member subscribes to the largest board, with its comment counts. The first',
  `events of its four columns take ${formatNumber(openingMilliseconds)} ms. Within ten seconds, the member then loads`,
  `the board ${loads} times and drags ${drags} cards. A drag reaches its column after ${formatNumber(dragMilliseconds)} ms`,
  `(p50). The rate limit refuses ${refused === 0 ? 'none' : refused} of these requests.`,
  '',
];

export function report(results: Results): readonly string[] {
  const { sizes, peers, use } = results;
  return [
    `The tracker has 200 workspaces of uneven size, 2,000 users, ${whole(sizes.issues)} issues and`,
    `${whole(2 * sizes.issues)} comments. Members see their own workspaces, by a rule over a collection of memberships.`,
    `The peer is PostgreSQL ${peers.version.split(' ')[0]} with row-level security, behind PostGraphile 4.14.1. Each pair`,
    'of numbers is Tideline / peer. A ratio compares CPU time: below 1, Tideline needs less.',
    '',
    requestTable(peers),
    `Scans read all issues, or ${whole(sizes.visits)} small documents:`,
    '',
    markdownTable([heading('without an index, the admin asks for'), ...rowsOf(peers.scans)]),
    loadTable(peers),
    `The peer's bytes include ${formatNumber(peers.disk.postgres.log / 1e6)} MB of write-ahead log, and Tideline's its log.`,
    '',
    ...(results.withWorkspaces || results.withIssues ? growthLines(results) : []),
    ...(use ? useLines(use) : []),
    '## Method',
    '',
    'Tideline is an embedded site. Both servers flush each write to the disk before they answer, and PostgreSQL has its',
    'default settings. Both have indexes on (workspace, status, rank), (workspace, createdAt), (assignee, createdAt) and',
    '(issue, createdAt), and one of the words in titles and descriptions. Only PostgreSQL needs one on createdAt alone.',
    'Only Tideline has one of labels, because PostgreSQL would not use it under row-level security. For the same reason,',
    'its search is a function that checks the membership itself. The texts are made-up words in ASCII; other scripts',
    'take longer to split into words.',
    '',
    `${signedIn.length} members are signed in. They take turns with one request at a time, and each cycles through their own`,
    'workspaces, of which most have three. A member keeps one token, and one socket for live queries. The servers',
    'take turns in rounds after a warm-up, and the benchmark fails if two answers differ; only a full page by relevance',
    'may have other issues. CPU time is the mean for a request, over all threads of Tideline, or all processes of',
    "PostgreSQL and PostGraphile. That of writes includes Tideline's checkpoints, but not PostgreSQL's, which come minutes",
    "later. That of an import leaves out the command and psql. The members' rate limit is raised, except on default",
    'settings. The heap is measured after a restart, all lists and a garbage collection, and includes buffers.',
  ];
}
