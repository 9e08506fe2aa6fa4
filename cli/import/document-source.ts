/** Reads the bytes of an import from a file, a pipe or standard input, and unzips them if necessary. */
import { createReadStream } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { chunksOf, openSpool } from '../client/spool.ts';

/** Names of standard input on a command line. If it is a socket, /dev/stdin cannot be opened as a file. */
const standardInput: ReadonlySet<string> = new Set(['-', '/dev/stdin']);

export interface DocumentSource extends AsyncDisposable {
  readonly path: string;
  /** The size of the stored file; undefined for a pipe. */
  readonly bytes: number | undefined;
  /** The number of stored bytes that the last reading has got so far. */
  readonly bytesRead: () => number;
  /** The content, unzipped. A pipe has it once. */
  readonly read: () => AsyncIterable<Buffer>;
  /** Lets `read` begin anew. @param content all of the first reading, of which a pipe needs a copy */
  readonly keep: (content: AsyncIterable<Buffer>) => Promise<void>;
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

async function* unzipped(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const { head, all } = await peek(chunks, (bytes) => bytes.length >= 2);
  const isPacked = head[0] === 0x1f && head[1] === 0x8b;
  try {
    // An error of the pipeline ends the reading of its last stream.
    yield* isPacked ? pipeline(Readable.from(all), createGunzip(), () => {}) : all;
  } catch (cause) {
    const isOfGzip = cause instanceof Error && 'code' in cause && String(cause.code).startsWith('Z_');
    throw isOfGzip ? new Error(`the gzip file is damaged or incomplete: ${cause.message}`, { cause }) : cause;
  }
}

/** Reads the beginning of a stream, in whatever chunks it comes. @returns also the whole stream */
export async function peek(
  chunks: AsyncIterable<Buffer>,
  isEnough: (head: Buffer) => boolean,
): Promise<{ readonly head: Buffer; readonly all: AsyncIterable<Buffer> }> {
  const iterator = chunks[Symbol.asyncIterator]();
  let head: Buffer = Buffer.alloc(0);
  while (!isEnough(head)) {
    const next = await iterator.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const all = async function* () {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  };
  return { head, all: all() };
}
