/**
 * `npm run bench -- collation` compares pages in the order of a language with pages in the order of code points.
 * Options: `--documents N` (the smaller size), `--rounds R`.
 */
import { parseArgs } from 'node:util';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, int, string } from '../../definitions/language.ts';
import { type Api, openApi } from '../../test/schema/api.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';

const { values: options } = parseArgs({
  options: { documents: { type: 'string', default: '20000' }, rounds: { type: 'string', default: '15' } },
});
const [documents, rounds] = [Number(options.documents), Number(options.rounds)];
const [requestsOfRound, warmUpRounds, batch, teams] = [200, 5, 1_000, 20];

const people = (type: string, collation?: string) =>
  collection(type, { team: int(), name: string({ collation, index: true }) }, { indexes: [['team', 'name']] });
const definitions = checkDefinitions({ plain: people('PlainPerson'), collated: people('CollatedPerson', 'sv') });
const sides = ['plain', 'collated'] as const;
type Side = (typeof sides)[number];

const syllables = [
  'an',
  'Ber',
  'cé',
  'Ös',
  'ten',
  'de ',
  'Vri',
  'Åk',
  'mül',
  'Zo',
  'li',
  'ña',
  'Em',
  'son',
  'ka',
  'Łu',
];
const scattered = (place: number): number => Math.imul(place + 1, 0x9e3779b1) >>> 0;
const nameOf = (place: number): string =>
  Array.from({ length: 6 }, (_, at) => syllables[(scattered(place) >>> (8 + 4 * at)) & 15]).join('');

async function microsecondsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

/** @returns the microseconds for each document, on each side */
async function fill(api: Api, count: number): Promise<readonly number[]> {
  const times = { plain: 0, collated: 0 };
  for (let from = 0; from < count; from += batch) {
    const all = Array.from({ length: batch }, (_, at) => ({ team: at % teams, name: nameOf(from + at) }));
    for (const side of from % (2 * batch) === 0 ? sides : sides.toReversed()) {
      const write = `mutation ($all: [JSON!]!) { upsertMany(collection: "${side}", documents: $all) { __typename } }`;
      // A read makes the indexes take the changes that they would put off.
      const read = `{ a: ${side}(orderBy: { name: ASC }, first: 1) { __typename nodes { name } }
        b: ${side}(where: { team: { eq: 0 } }, orderBy: { name: ASC }, first: 1) { nodes { name } } }`;
      times[side] += await microsecondsOf(() => api.run(write, { all }).then(() => api.run(read)));
    }
  }
  return sides.map((side) => times[side] / count);
}

const pageOf = (side: Side, where: string) => `query ($after: String, $offset: Int) {
  page: ${side}(${where} orderBy: { name: ASC }, first: 20, after: $after, offset: $offset) {
    nodes { _id name } pageInfo { endCursor hasNextPage } } }`;

/** @param matches of the filter; 0 for first pages @returns the microseconds for a page on each side, and their ratio */
async function measure(api: Api, where: string, matches: number): Promise<readonly number[]> {
  const times: Record<Side, number[]> = { plain: [], collated: [] };
  for (let round = 0; round < warmUpRounds + rounds; round += 1)
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      const query = pageOf(side, where);
      const cursors: unknown[] = [];
      for (let at = 0; at < requestsOfRound; at += 1) {
        const offset = scattered(round * requestsOfRound + at) % (matches - 40);
        cursors.push(matches > 0 ? Object(await api.run(query, { offset })).page.pageInfo.endCursor : null);
      }
      const time = await microsecondsOf(async () => {
        for (const after of cursors) await api.run(query, { after });
      });
      if (round >= warmUpRounds) times[side].push(time / requestsOfRound);
    }
  const ratios = times.collated.map((time, round) => time / (times.plain[round] ?? Number.NaN));
  return [median(times.plain), median(times.collated), median(ratios)];
}

// The timers of the replica do not keep the process alive.
const alive = setInterval(() => {}, 1_000);
const table = [['documents', 'work', 'code points (µs)', 'Swedish (µs)', 'ratio']];
for (const count of [documents, 10 * documents]) {
  await using api = await openApi(definitions);
  const [plain = 0, collated = 0] = await fill(api, count);
  const rows = {
    'the first page': await measure(api, '', 0),
    'a page after a cursor': await measure(api, '', count),
    'the same, within a team': await measure(api, 'where: { team: { eq: 3 } }', count / teams),
    'importing a document': [plain, collated, collated / plain],
  };
  for (const [work, figures] of Object.entries(rows))
    table.push([formatNumber(count), work, ...figures.map(formatNumber)]);
}
clearInterval(alive);

publish('Names in the order of a language', [
  'Two collections have the same names, most with accents, and the indexes `name` and `[team, name]`. One has',
  "`collation: 'sv'`. A page has 20 documents, and its cursor lies anywhere. The figures are processor time without HTTP,",
  `which would lower the ratios: medians of ${rounds} alternating rounds of ${requestsOfRound} requests.`,
  '',
  markdownTable(table),
]);
