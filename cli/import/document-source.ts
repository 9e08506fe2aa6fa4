/** Reads the bytes of an import from a file, a pipe or standard input, and unzips them if necessary. */
import { createReadStream } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { chunksOf, openSpool } from '../client/spool.ts';
import { isGzip, peek } from '../formats/bytes.ts';
import type { Content } from './read-documents.ts';

/** Names of standard input on a command line. If it is a socket, /dev/stdin cannot be opened as a file. */
const standardInput: ReadonlySet<string> = new Set(['-', '/dev/stdin']);

export interface DocumentSource extends Content, AsyncDisposable {
  /** The size of the stored file; undefined for a pipe. */
  readonly bytes: number | undefined;
  /** The number of stored bytes that the last reading has got so far. */
  readonly bytesRead: () => number;
}

/** @throws {Error} Node's error if the file does not exist or cannot be read */
export async function openSource(path: string): Promise<DocumentSource> {
  const found = standardInput.has(path) ? undefined : await stat(path);
  if (found?.isDirectory()) throw new Error(`${path} is a folder: name a file in it`);
  let file: FileHandle | undefined = found?.isFile() ? await open(path) : undefined;
  let pipe: Readable | undefined;
  let bytesRead = 0;
  const stored = async function* () {
    bytesRead = 0;
    if (file === undefined) pipe = found === undefined ? process.stdin : createReadStream(path);
    for await (const chunk of file === undefined ? (pipe ?? []) : chunksOf(file)) {
      bytesRead += chunk.length;
      yield chunk;
    }
  };
  return {
    path,
    bytes: found?.isFile() ? found.size : undefined,
    bytesRead: () => bytesRead,
    read: () => unzipped(stored()),
    // Only a workbook needs the library.
    sheetsOf: async (content) => (await import('../formats/workbook/workbook-sheets.ts')).sheetsOf(content),
    async keep(content) {
      if (file !== undefined) return;
      file = await openSpool();
      for await (const chunk of content) await file.appendFile(chunk);
    },
    async [Symbol.asyncDispose]() {
      pipe?.destroy();
      await file?.close();
    },
  };
}

async function* unzipped(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { head, all } = await peek(chunks, (bytes) => bytes.length >= 2);
  try {
    // An error of the pipeline ends the reading of its last stream.
    yield* isGzip(head) ? pipeline(Readable.from(all), createGunzip(), () => {}) : all;
  } catch (cause) {
    const isOfGzip = cause instanceof Error && 'code' in cause && String(cause.code).startsWith('Z_');
    throw isOfGzip ? new Error(`the gzip file is damaged or incomplete: ${cause.message}`, { cause }) : cause;
  }
}
