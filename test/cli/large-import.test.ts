/** Files that an import sorts. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import type { Item } from '../../cli/client/reading.ts';
import { Server } from '../../cli/client/server.ts';
import { command as importing } from '../../cli/commands/import.ts';
import type { Outgoing, Place } from '../../cli/import/batcher.ts';
import { batchesOf } from '../../cli/import/batches.ts';
import { DocumentSorter } from '../../cli/import/document-sorter.ts';
import { importFile } from '../../cli/import/import-file.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { scaled } from '../seed.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { collect } from './collect.ts';
import { runCommand } from './start-script.ts';

let server: TestServer;
let folder: string;
beforeAll(async () => {
  server = await openServer();
  folder = await mkdtemp(join(tmpdir(), 'tideline-files-'));
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

const ids = fc.array(fc.option(fc.constantFrom('a', 'ab', 'b', 'c\n"', 'é', '\ud800'), { nil: undefined }), {
  maxLength: 150,
  size: 'max',
});

it('sorts by _id and then by line, however few documents fit into memory', async () => {
  await fc.assert(
    fc.property(ids, fc.constantFrom(1_000, 5_000, 1e6), async (all, runBytes) => {
      const documents = all.map(
        (id, number): Outgoing => ({ number, id: id ?? `new ${-number}`, hasNewId: !id, json: `${number}` }),
      );
      await using sorter = new DocumentSorter(runBytes);
      for (const document of documents) if (sorter.add(document)) await sorter.putAway();

      const inOrder = [...new Set(all)].sort().flatMap((id) => documents.filter(({ number }) => all[number] === id));
      expect((await collect(sorter.sorted())).flat()).toEqual(inOrder);
    }),
    { numRuns: scaled(20) },
  );
});

/** A sort with room for a few documents. */
const littleMemory = 1_000;

it.each([
  ['a temporary folder', '.'],
  ['no temporary folder', 'missing'],
])('continues after any batch with all that is left, and adds no document twice, with %s', async (_, name) => {
  vi.stubEnv('TMPDIR', join(folder, name));
  onTestFinished(() => void vi.unstubAllEnvs());
  const warnings: string[] = [];
  const warn = (_: string, message: string) => warnings.push(message);
  const batchesFrom = (items: readonly Item[], sortBytes: number | undefined, { number: from, id: fromId }: Place) =>
    collect(
      batchesOf({
        mergeRepeats: true,
        items: (async function* () {
          yield* items.filter(({ number }) => number >= from);
        })(),
        ...{ unit: 'line', idField: undefined, batchDocuments: 3, sortBytes, from, fromId, warn, onProgress() {} },
        server: new Server({ url: server.url }),
        stopped: new AbortController().signal,
      }),
    );
  const sorts = fc.constantFrom(undefined, littleMemory, commandLimits.importRunBytes);
  const lines = fc.array(fc.constantFrom('a', 'b', 'c', 'd', 'no id', 'damaged'), { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(lines, sorts, fc.array(fc.nat(3), { maxLength: 3 }), async (all, sortBytes, stops) => {
      const items = all.map((line, at): Item => {
        const document = line === 'no id' ? {} : { _id: line };
        return { number: at + 1, content: line === 'damaged' ? { problem: line } : { document } };
      });
      const written: Outgoing[] = [];
      let next: Place | undefined = { number: 1, id: undefined };
      for (const stop of [...stops, all.length]) {
        if (next === undefined) break;
        const batches = await batchesFrom(items, sortBytes, next);
        for (const batch of batches.slice(0, stop + 1)) {
          written.push(...batch.documents);
          ({ next } = batch);
        }
      }

      const numbersOf = (line: string) => items.map(({ number }) => number).filter((one) => all[one - 1] === line);
      const writtenOf = (line: string) => written.map(({ number }) => number).filter((one) => all[one - 1] === line);
      expect(writtenOf('no id')).toEqual(numbersOf('no id'));
      // Writing a document again does no harm, if the last writes of an `_id` are in the order of the file.
      for (const id of 'abcd') expect([...new Set(writtenOf(id).reverse())].reverse()).toEqual(numbersOf(id));
    }),
    { numRuns: scaled(100) },
  );
  expect(warnings.some((line) => /cannot be sorted in .*missing.*: set TMPDIR/.test(line))).toBe(name === 'missing');
});

it('writes a large file in the order of ids unless it must keep its own, and reports by its lines', async () => {
  const path = join(folder, 'large.ndjson');
  const lines = ['{"_id":"c","n":1,"m":1}', '{"_id":"b","__proto__":1}', '{"_id":"a"}', '{"_id":"c","n":2}', '[]'];
  await writeFile(path, `${lines.join('\n')}\n${' '.repeat(commandLimits.importSortedBytes)}`);
  const run = (collection: string, ...flags: readonly string[]) =>
    runCommand(importing, collection, path, '--batch', '1', '--url', server.url, ...flags);
  const nodes = z.object({ changes: z.object({ documents: z.array(z.object({ value: z.unknown() })) }) });
  const asWritten = async (collection: string) =>
    nodes
      .parse(await server.run(`{ changes(collection: "${collection}") { documents { value } } }`))
      .changes.documents.map(({ value }) => value);

  const { code, stderr } = await run('all');
  await run('rest', '--from-id', 'bb', '--merge-repeats');
  const work = { path, url: `${server.url}/graphql`, idField: undefined, batchDocuments: 1, from: 1, to: 3 };
  const stopped = new AbortController().signal;
  vi.spyOn(console, 'log').mockImplementation(() => {});
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  await importFile({ ...work, collection: 'kept', keepOrder: true, stopped, commandFrom: String });

  expect(code).toBe(1);
  expect(stderr).toMatch(/rejected: line 5: NOT_SENT/);
  expect(stderr).toMatch(/rejected: line 2, _id b: BAD_USER_INPUT/);
  expect(stderr).toMatch(/rejected: line 4, _id c: .*same _id as line 1/);
  expect(await asWritten('all')).toEqual([{ _id: 'a' }, { _id: 'c', n: 1, m: 1 }]);
  expect(await asWritten('kept')).toEqual([{ _id: 'c', n: 1, m: 1 }, { _id: 'a' }]);
  expect(await asWritten('rest')).toEqual([{ _id: 'c', n: 2, m: 1 }]);
});
