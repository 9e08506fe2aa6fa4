/**
 * `npm run bench -- scale` measures how an embedded server bears many documents, beside SQLite.
 * Options: `--documents N,M` (such as 10000,1000000,10000000), `--only tideline|sqlite` (prints, and leaves results.md alone).
 */
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { measureScale, type Scale, type Subject } from './measure.ts';

const { values: options } = parseArgs({
  options: { documents: { type: 'string', default: '10000,1000000' }, only: { type: 'string' } },
});
const counts = options.documents.split(',').map(Number);
const all: readonly Subject[] = ['tideline', 'sqlite'];
const subjects = all.filter((subject) => options.only === undefined || options.only === subject);

interface Measure {
  readonly name: keyof Scale;
  readonly work: string;
  readonly unit: string;
}

const measures: readonly Measure[] = [
  { name: 'importFirst', work: 'import, first million', unit: 'documents per second' },
  { name: 'importLast', work: 'import, last million', unit: 'documents per second' },
  { name: 'amplification', work: 'written to the disk by the import, per byte of JSON', unit: 'bytes' },
  { name: 'start', work: 'start from its own disk', unit: 'seconds' },
  { name: 'reads', work: 'first reads by `_id`', unit: 'documents per second' },
  { name: 'page', work: 'processor time of a page of 20 by index', unit: 'microseconds' },
  { name: 'mutation', work: 'processor time of a mutation', unit: 'microseconds' },
  {
    name: 'longestHold',
    work: 'longest block of the event loop while mutations and checkpoints are written',
    unit: 'milliseconds',
  },
  { name: 'heap', work: 'heap in use at the end', unit: 'megabytes' },
];

interface Column {
  readonly subject: Subject;
  readonly key: string;
  readonly scale: Scale;
}

const columns: Column[] = [];
using compiled = new Compiled();
for (const documents of counts)
  for (const subject of subjects) {
    const scale = await measureScale(compiled, subject, documents);
    const key = `${formatNumber(documents)} documents`;
    columns.push({ subject, key, scale });
    const numbers = measures.map(({ name }) => `${name} ${formatNumber(scale[name])}`);
    console.error(`${subject}, ${key}: ${numbers.join(', ')}`);
  }

publish('Many documents beside SQLite', [
  'An embedded server has documents of seven small fields, two of which have an index. SQLite has the same documents as JSON, with the same',
  'two indexes. Both flush each transaction to the disk before they answer.',
  '',
  markdownTable([
    ['', ...columns.map(({ subject, key }) => `${subject}, ${key}`)],
    ...measures.map(({ name, work, unit }) => [
      `${work} (${unit})`,
      ...columns.map(({ scale }) => formatNumber(scale[name])),
    ]),
  ]),
  '## Method',
  '',
  '`npx tideline import` fills Tideline over HTTP, in transactions of 500 documents; SQLite reads the same file in its own process, in as large',
  'transactions. Each then starts again on its files, which the system still has in memory. Pages are read over HTTP from both; SQLite has a',
  'plain `node:http` server. Mutations set one field of one document, among a hundredth of all. Processor times are medians, taken once',
  'the server has compared the checksums of its documents, which it does in the background after a start.',
]);
