/**
 * Sorts any number of documents by `_id` in bounded memory: sorted runs go to a temporary file, and are merged.
 * Documents with the same `_id` keep their order. Those without one of their own come last, in their order.
 * Source: external merge sort, Knuth, The Art of Computer Programming, volume 3, section 5.4.
 */

import type { FileHandle } from 'node:fs/promises';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { openSpool } from '../client/spool.ts';
import { type Outgoing, ownIdOf } from './batcher.ts';

/** By UTF-16 unit, which is fastest, and nearly always the server's order too. */
function compare(a: Outgoing, b: Outgoing): number {
  const one = ownIdOf(a);
  const other = ownIdOf(b);
  if (one === other) return 0;
  return other === undefined || (one !== undefined && one < other) ? -1 : 1;
}

/** The memory of a document besides its JSON. */
const overheadBytes = 128;
/** A block is written or read at once. The merge keeps one block of each run in memory. */
const blocksPerRun = 256;

/** Sorted documents: those in memory, then those of the blocks, each of which is a function that reads it. */
interface Run {
  documents: readonly Outgoing[];
  readonly blocks: (() => Promise<readonly Outgoing[]>)[];
}

export class DocumentSorter implements AsyncDisposable {
  readonly #runBytes: number;
  readonly #runs: Run[] = [];
  #documents: Outgoing[] = [];
  #bytes = 0;
  #file: FileHandle | undefined;
  #fileBytes = 0;
  count = 0;

  constructor(runBytes: number) {
    this.#runBytes = runBytes;
  }

  /** @returns whether the memory is full: then await `putAway` before the next call */
  add(document: Outgoing): boolean {
    this.#documents.push(document);
    this.count += 1;
    this.#bytes += overheadBytes + document.json.length;
    return this.#bytes >= this.#runBytes;
  }

  /** Moves the documents from memory to the file. @throws {Error} it cannot be written: then add no more */
  async putAway(): Promise<void> {
    this.#file ??= await openSpool();
    const file = this.#file;
    const run: Run = { documents: [], blocks: [] };
    for (const block of this.#blocks()) {
      const bytes = Buffer.from(encodeBlock(block));
      await file.appendFile(bytes);
      run.blocks.push(blockReader(file, this.#fileBytes, bytes.length));
      this.#fileBytes += bytes.length;
    }
    this.#runs.push(run);
    this.#documents = [];
    this.#bytes = 0;
  }

  /** Takes all documents in their order, some at a time. */
  async *sorted(): AsyncGenerator<readonly Outgoing[]> {
    const last: Run = { documents: [], blocks: Array.from(this.#blocks(), (block) => async () => block) };
    this.#documents = [];
    for (let runs = [...this.#runs, last]; ;) {
      for (const run of runs) if (run.documents.length === 0) run.documents = (await run.blocks.shift()?.()) ?? [];
      runs = runs.filter(({ documents }) => documents.length > 0);
      if (runs.length === 0) return;
      yield takeLeast(runs);
    }
  }

  #blocks(): Generator<readonly Outgoing[]> {
    return blocksOf(this.#documents.sort(compare), this.#runBytes / blocksPerRun);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}

const blockReader = (file: FileHandle, position: number, bytes: number) => async () => {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(bytes), 0, bytes, position);
  if (bytesRead < bytes) throw new Error('the temporary file of the sort is incomplete');
  return decodeBlock(buffer.toString());
};

/** Takes the documents that come before all in later blocks: those up to the least of the runs' last ones. */
function takeLeast(runs: readonly Run[]): readonly Outgoing[] {
  const lasts = runs.flatMap(({ documents }) => documents.slice(-1));
  const bound = lasts.reduce((least, last) => (compare(last, least) < 0 ? last : least));
  const boundRun = lasts.indexOf(bound);
  const taken = runs.flatMap((run, place) => {
    const { documents } = run;
    // Of equal ones, those of a later run wait until the bound's run has no more.
    const isTaken = (order: number) => order < 0 || (order === 0 && place <= boundRun);
    const end = partitionPoint(0, documents.length, (at) => isTaken(compare(documents[at] ?? bound, bound)));
    run.documents = documents.slice(end);
    return documents.slice(0, end);
  });
  return taken.sort(compare);
}

function* blocksOf(documents: readonly Outgoing[], blockCharacters: number): Generator<readonly Outgoing[]> {
  for (let from = 0, to = 0; from < documents.length; from = to) {
    for (let characters = 0; characters < blockCharacters && to < documents.length; to += 1)
      characters += documents[to]?.json.length ?? 0;
    yield documents.slice(from, to);
  }
}

/** A line with the numbers and ids of all documents, then a line for each: JSON has no line feed. */
function encodeBlock(documents: readonly Outgoing[]): string {
  const heads = documents.map(({ number, id, hasNewId }) => [number, id, hasNewId]);
  return `${JSON.stringify(heads)}\n${documents.map(({ json }) => json).join('\n')}`;
}

function decodeBlock(text: string): readonly Outgoing[] {
  const [first = '', ...lines] = text.split('\n');
  const heads: readonly (readonly [number, string | null, boolean])[] = JSON.parse(first);
  return heads.map(([number, id, hasNewId], at) => ({ number, id: id ?? undefined, hasNewId, json: lines[at] ?? '' }));
}
