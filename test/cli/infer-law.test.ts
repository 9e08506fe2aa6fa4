/** With the definition that is proposed for a file, its values read back, whether it is imported before or after. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'csv-stringify/sync';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { Server } from '../../cli/client/server.ts';
import { pageReaderOf } from '../../cli/export/export-collection.ts';
import { openSource } from '../../cli/import/document-source.ts';
import { importFile } from '../../cli/import/import-file.ts';
import { proposalOfFile, proposalOfStored } from '../../cli/infer/proposals.ts';
import { definitionsSource } from '../../cli/infer/source.ts';
import type { Proposal } from '../../cli/infer/survey.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { scaled, seed } from '../seed.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { expectReadBack, type Row, selectionOf } from './read-back.ts';
import { workbookOf } from './workbooks.ts';

const headers = [
  ...[
    'Flight Date',
    'flight_date',
    'flightDate',
    'name',
    'Name',
    'Größe',
    'Цена',
    'Όνομα',
    'الاسم',
    '日付',
    '名前',
    '🙂',
  ],
  ...['id', 'ID', 'and', 'null', '__x', 'constructor', 'toString', 'document', 'conflicts', 'count', 'key', 'field2'],
  ...[
    '1st',
    '2024',
    '$',
    'No.',
    "it's",
    'a "b" \\',
    `*/ \`\${x}\``,
    'line\u2028end',
    'edge',
    'Order',
    'filter',
    'sourceId',
  ],
];
const keys = [...headers, '', 'a.b', ' padded '];

const digits = (length: number) => fc.stringMatching(new RegExp(`^[1-9][0-9]{${length - 1}}$`));
const instant = fc.date({ min: new Date(0), max: new Date(4e12), noInvalidDate: true }).map((at) => at.toISOString());
const texts = [
  fc.constantFrom('open', 'OPEN', 'in_review', 'constructor'),
  fc.constantFrom('NA', 'true', 'yes', 'x y', 'Ωμέγα', '0x1F'),
  fc.stringMatching(/^0[0-9]{4}$/),
  fc.uuid(),
  digits(25),
  digits(22).map((text) => `0.${text}`),
  instant,
  instant.map((text) => text.slice(0, 10)),
  instant.map((text) => `${text.slice(0, 19)}Z`),
  instant.map((text) => `${text.slice(0, 19)}+02:00`),
];
const numbers = [fc.integer(), fc.maxSafeInteger(), fc.integer({ min: -9999, max: 9999 }).map((n) => n / 4)];
const cells = [
  ...texts,
  ...numbers.map((each) => each.map(String)),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(String),
  fc.bigInt({ min: 2n ** 63n, max: 2n ** 64n - 1n }).map(String),
  fc.constantFrom('1.10', '12.50', '3.05', '2.0', '1.5e-7'),
  fc.constantFrom('TRUE', 'false'),
];

type Values = fc.Arbitrary<unknown>;

/** Each column draws from one or two kinds, and may have gaps. */
const columnOf = (kinds: fc.Arbitrary<Values>, gaps: readonly unknown[]): fc.Arbitrary<Values> =>
  fc
    .tuple(fc.array(kinds, { minLength: 1, maxLength: 2 }), fc.subarray([...gaps]))
    .map(([drawn, missing]) => fc.oneof(...drawn, ...drawn, ...missing.map((gap) => fc.constant(gap))));

const objectsOf = (
  names: readonly string[],
  column: fc.Arbitrary<Values>,
  most: number,
): fc.Arbitrary<fc.Arbitrary<Row>> =>
  fc
    .uniqueArray(fc.tuple(fc.constantFrom(...names), column), {
      minLength: 2,
      maxLength: most,
      selector: ([key]) => key,
    })
    .map((columns) => fc.record(Object.fromEntries(columns), { noNullPrototype: true }));

const plainJson = fc.constantFrom<Values>(...texts, ...numbers, fc.boolean(), fc.constant(''), fc.constant(1e21));
const innerKeys = keys.filter((key) => key !== '$');
const jsonOf = (depth: number): fc.Arbitrary<Values> => {
  if (depth === 0) return plainJson;
  const inner = columnOf(jsonOf(depth - 1), [null]);
  const lists = inner.map((items) => fc.array(items, { maxLength: 2 }));
  return fc.oneof(plainJson, plainJson, lists, objectsOf(innerKeys, columnOf(jsonOf(depth - 1), [null, undefined]), 3));
};

const rowsOf = (rows: fc.Arbitrary<fc.Arbitrary<Row>>) =>
  rows.chain((row) => fc.array(row, { minLength: 2, maxLength: 25, size: 'max' }));

interface Sample {
  readonly ending: string;
  readonly content: string | Buffer;
  readonly rows: readonly Row[];
}

const withoutGaps = (rows: readonly Row[]): readonly Row[] => JSON.parse(JSON.stringify(rows));

/** A column of labels keeps a row of gaps from being a blank line, and shows that the first line is the header. */
const tableOf = (rows: readonly Row[]) => {
  const labelled = rows.map((row, at): Row => ({ ...row, row: at + 1 }));
  const names = Object.keys(labelled[0] ?? {});
  return { rows: withoutGaps(labelled), lines: [names, ...labelled.map((row) => names.map((name) => row[name]))] };
};

/** An import reads these as missing values unless their column has other texts, and says so. */
const hasMissingMark = (rows: readonly Row[]) =>
  Object.keys(rows[0] ?? {}).some((key) => {
    const others = rows.map((row) => row[key]).filter((cell) => cell !== undefined && cell !== 'NA');
    return (
      rows.some((row) => row[key] === 'NA') &&
      others.every((cell) => /^(?:[-\d.e]+|[-\d]+T[\d:.+Z]+|true|false)$/i.test(String(cell)))
    );
  });

const xmlText = (cell: unknown) =>
  typeof cell === 'string' ? cell.replaceAll('&', '&amp;') : typeof cell === 'number' ? cell : null;

const samples = fc.oneof(
  rowsOf(objectsOf(headers, columnOf(fc.constantFrom<Values>(...cells), [undefined]), 8))
    .filter((rows) => !hasMissingMark(rows))
    .map(tableOf)
    .map(({ rows, lines }): Sample => ({ ending: 'csv', content: stringify(lines), rows })),
  rowsOf(
    objectsOf(
      headers,
      fc.constantFrom<Values>(...numbers, ...texts.slice(2)).map((each) => fc.option(each, { nil: undefined })),
      8,
    ),
  )
    .map(tableOf)
    .map(
      ({ rows, lines }): Sample => ({
        ending: 'xlsx',
        content: workbookOf({ A: lines.map((line) => line.map(xmlText)) }),
        rows,
      }),
    ),
  fc.tuple(rowsOf(objectsOf(keys, columnOf(jsonOf(2), [null, undefined]), 8)), fc.boolean()).map(
    ([rows, isList]): Sample => ({
      ending: 'json',
      content: isList ? JSON.stringify(rows) : rows.map((row) => JSON.stringify({ ...row, row: 1 })).join('\n'),
      rows: withoutGaps(isList ? rows : rows.map((row) => ({ ...row, row: 1 }))),
    }),
  ),
);

const stopped = new AbortController().signal;
const warn = () => {};

async function importInto(server: TestServer, collection: string, path: string, { idField }: Proposal) {
  using printed = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  using _ = vi.spyOn(console, 'log').mockImplementation(() => {});
  const work = { collection, path, idField, url: `${server.url}/graphql`, batchDocuments: 100, from: 1, stopped };
  // With --text, an import reads a doubtful column as `infer` does, and asks nothing.
  const code = await importFile({ ...work, header: 1, text: [], commandFrom: () => '' });
  expect(code, `${collection}: ${printed.mock.calls.join()}`).toBe(0);
}

it('every value of a file reads back through its proposed definition', async () => {
  await using folder = await temporaryFolder();
  const [DATA_DIR, COLLECTIONS] = [join(folder.path, 'data'), join(folder.path, 'collections.ts')];
  const cases = [];
  {
    await using undefinedServer = await openServer({ DATA_DIR });
    for (const [at, { ending, content, rows }] of (await fc.sample(samples, { seed, numRuns: scaled(24) })).entries()) {
      const path = join(folder.path, `${at}.${ending}`);
      await writeFile(path, content);
      await using source = await openSource(path);
      const proposal = await proposalOfFile(source, { idField: undefined, header: 1, stopped, warn });
      for (const name of ['before', 'stored']) await importInto(undefinedServer, `${name}${at}`, path, proposal);
      const read = pageReaderOf(new Server({ url: `${undefinedServer.url}/graphql` }), `stored${at}`);
      const stored = await proposalOfStored(read, stopped, warn);
      cases.push(
        { collection: `before${at}`, path, proposal, rows },
        { collection: `after${at}`, path, proposal, rows },
        { collection: `stored${at}`, path, proposal: stored, rows },
      );
    }
  }
  for (const { collection, proposal } of cases)
    await writeFile(join(folder.path, `${collection}.ts`), definitionsSource(collection, proposal.fields));
  const names = cases.map(({ collection }) => collection);
  const imports = names.map((name) => `import ${name} from './${name}.ts';`).join('\n');
  await writeFile(COLLECTIONS, `${imports}\nexport default { ${names.map((name) => `...${name}`).join()} };`);

  await using server = await openServer({ DATA_DIR, COLLECTIONS });

  const definitions = await loadDefinitions(COLLECTIONS);
  for (const { collection, path, proposal, rows } of cases) {
    if (collection.startsWith('after')) await importInto(server, collection, path, proposal);
    const { fields = {} } = definitions.get(collection) ?? {};
    const { data, errors } = await server.ask(
      `{ all: ${collection}(first: 100) { nodes { _id ${selectionOf(fields)} } } }`,
    );
    expect(errors).toEqual([]);
    const nodes: readonly Row[] = Object(data).all.nodes;
    const what = definitionsSource(collection, proposal.fields);
    expectReadBack(fields, nodes, rows, what);
    const { idField } = proposal;
    if (idField)
      expect(nodes.map(({ _id }) => _id).sort(), what).toEqual(rows.map((row) => String(row[idField])).sort());
  }
});
