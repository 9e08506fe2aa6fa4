/**
 * `npm run bench -- access` measures what access control costs.
 * Options: `--rounds R` (of each comparison of two servers), `--subscribers N`, `--seconds S` (of a turn beside a busy client, and
 * without one), `--only rules|neighbours` (prints, and leaves results.md alone).
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { measureNeighbours, neighbourRounds } from './neighbours.ts';
import { measureRules, pairsOfServers } from './rules.ts';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '15' },
    subscribers: { type: 'string', default: '10000' },
    seconds: { type: 'string', default: '60' },
    only: { type: 'string' },
  },
});
const rounds = Number(options.rounds);
const subscribers = Number(options.subscribers);
const seconds = Number(options.seconds);
const isAsked = (part: string): boolean => options.only === undefined || options.only === part;
const definitions = join(import.meta.dirname, 'collections.ts');

const text: string[] = [];

using compiled = new Compiled();

if (isAsked('rules')) {
  const { rows, identifying } = await measureRules(compiled, definitions, rounds, subscribers);
  text.push(
    '## With a rule, and without',
    '',
    'The rule `owner = sub` shows users their own notes alone. Without it, the server is open: it asks nobody for a token, and each',
    'subscription has the filter `owner = …` itself.',
    '',
    markdownTable([['processor time of the server (microseconds)', 'with the rule', 'without', 'ratio'], ...rows]),
    `The server identifies the user of a known token in ${formatNumber(identifying)} microseconds.`,
    '',
  );
}

if (isAsked('neighbours')) {
  const { alone, beside, ratios, refused, asked } = await measureNeighbours(compiled, definitions, seconds);
  const work = 'p95 of a page of 20 documents';
  const change = 100 * (median(ratios) - 1);
  text.push(
    '## Beside a client that asks for too much',
    '',
    'Twenty clients read 300 pages of 20 documents a second. Meanwhile another asks for pages of 1,000 documents, a hundred times as many',
    'as its budget of a minute allows. It has some 600 connections, so it keeps that rate although the server slows down its answers.',
    '',
    markdownTable([
      ['', 'alone', 'beside the other'],
      [`${work} (milliseconds)`, formatNumber(alone.p95), formatNumber(beside.p95)],
      ['processor time of the server (%)', ...[alone, beside].map(({ processor }) => formatNumber(100 * processor))],
    ]),
    `The p95 changes by ${change.toFixed(0)} %. The ratios of the rounds were ${ratios.map((ratio) => ratio.toFixed(2)).join(', ')}.`,
    `The other client asked for ${asked.toFixed(0)} times its budget, and the server refused ${(100 * refused).toFixed(1)} % of its requests.`,
    '',
  );
}

publish('What access control costs', [
  ...text,
  '## Method',
  '',
  `The two servers of a comparison take turns in ${rounds} rounds, and ${pairsOfServers} pairs of servers follow each other; with subscribers, one pair does.`,
  'Times and ratios are medians; a ratio is of two times of one round. Each subscriber has a socket and a `sub` of its own.',
  `In each of ${neighbourRounds} rounds, clients are measured for ${seconds} seconds alone, and for as long beside the busy one.`,
  'The server has one processor, and has answered both kinds of requests before; all clients share another processor,',
  'on which the busy client has the lowest priority.',
]);
