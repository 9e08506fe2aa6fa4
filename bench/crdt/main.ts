/**
 * `npm run bench -- crdt` compares the merge core with other CRDT libraries at the same work.
 * Options: `--documents N`, `--seconds S` (the most that one kind of work of one subject may take), `--runs R`,
 * `--only NAME` (prints, and leaves results.md alone).
 */
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { subjects } from './subjects.ts';

const { values: options } = parseArgs({
  options: {
    documents: { type: 'string', default: '100000' },
    seconds: { type: 'string', default: '1.5' },
    runs: { type: 'string', default: '3' },
    only: { type: 'string' },
  },
});

interface Work {
  readonly key: string;
  readonly title: string;
  readonly unit: string;
}

const speeds: readonly Work[] = [
  { key: 'create', title: 'create a document, with its delta', unit: 'documents/s' },
  { key: 'update', title: 'update a field, with its delta', unit: 'updates/s' },
  { key: 'increment', title: 'increment a counter, with its delta', unit: 'increments/s' },
  { key: 'apply', title: 'apply updates one by one', unit: 'updates/s' },
  { key: 'applyBatched', title: 'apply updates in batches of 100', unit: 'updates/s' },
  { key: 'encode', title: 'encode a delta', unit: 'deltas/s' },
  { key: 'decode', title: 'decode a delta', unit: 'deltas/s' },
  { key: 'save', title: 'save', unit: 'documents/s' },
  { key: 'load', title: 'load', unit: 'documents/s' },
  { key: 'loadAndRead', title: 'load, and read each document', unit: 'documents/s' },
];

const sizes: readonly Work[] = [
  { key: 'createBytes', title: 'delta of a new document', unit: 'bytes' },
  { key: 'deltaBytes', title: 'delta of an update', unit: 'bytes' },
  { key: 'headBytes', title: 'head that deltas share if they are sent together', unit: 'bytes' },
  { key: 'batchedBytes', title: 'delta of an update in a batch of 100, with its head', unit: 'bytes' },
  { key: 'savedBytes', title: 'saved document, fresh', unit: 'bytes' },
  { key: 'updatedSavedBytes', title: 'saved document, after its updates', unit: 'bytes' },
  { key: 'freshHeap', title: 'memory of a document, fresh', unit: 'bytes' },
  { key: 'updatedHeap', title: 'memory of a document, after its updates', unit: 'bytes' },
];

interface Numbers {
  readonly documents: number;
  readonly updates: number;
  readonly values: Readonly<Record<string, number>>;
}

function isNumbers(message: unknown): message is Numbers {
  return typeof message === 'object' && message !== null && 'documents' in message && 'values' in message;
}

/** The subjects take turns, so that other load on the machine affects all alike. */
async function measureAll(names: readonly string[], runs: number): Promise<ReadonlyMap<string, readonly Numbers[]>> {
  using compiled = new Compiled();
  const numbersBySubject = new Map<string, Numbers[]>(names.map((name) => [name, []]));
  for (let run = 0; run < runs; run++) {
    for (const name of names) {
      const message = await compiled.run('bench/crdt/child', [name, options.documents, options.seconds]);
      if (!isNumbers(message)) throw new Error(`${name} has sent no numbers`);
      numbersBySubject.get(name)?.push(message);
    }
  }
  return numbersBySubject;
}

const names = subjects.map(({ name }) => name).filter((name) => options.only === undefined || name === options.only);
const numbersBySubject = await measureAll(names, Number(options.runs));

const medianOf = (name: string, read: (numbers: Numbers) => number | undefined): number =>
  median((numbersBySubject.get(name) ?? []).map((numbers) => read(numbers) ?? Number.NaN));
const valueOfWork = (name: string, { key }: Work): number => medianOf(name, ({ values }) => values[key]);

const line = (work: Work): readonly string[] => [
  `${work.title} (${work.unit})`,
  ...names.map((name) => formatNumber(valueOfWork(name, work))),
];
const heading = (title: string): readonly string[] => [title, ...names];
const countLine = (title: string, read: (numbers: Numbers) => number): readonly string[] => [
  title,
  ...names.map((name) => formatNumber(medianOf(name, read))),
];

publish('The merge core beside CRDT libraries', [
  `A replica creates ${formatNumber(Number(options.documents))} documents with six fields, and then updates two fields of each, in scattered order. Each`,
  'write is a transaction of its own, and returns the delta for other replicas. Another replica loads the fresh documents and applies',
  'the updates; both must end with equal documents.',
  '',
  '## Speed: more is better',
  '',
  markdownTable([heading('per second'), ...speeds.map(line)]),
  '## Size: less is better',
  '',
  markdownTable([heading('bytes'), ...sizes.map(line)]),
  '## How much was done',
  '',
  `Each task ends after ${options.seconds} seconds (updates after twice as long). A slower subject is measured with the documents that it`,
  'has processed by then.',
  '',
  markdownTable([
    heading('number of'),
    countLine('documents', ({ documents }) => documents),
    countLine('updates', ({ updates }) => updates),
  ]),
  '## Method',
  '',
  ...subjects.map(({ name, note }) => `- ${name}: ${note}.`),
  '',
  'Seconds are processor time of all threads of a process, including its compiler and garbage collector. Memory is measured after a',
  'full garbage collection, on and off the heap of V8, including WebAssembly. A dash: the library has no separate step for this.',
  '',
  `Each number is the median of ${options.runs} runs, each in a process of its own, after a warm-up on small stores.`,
]);
