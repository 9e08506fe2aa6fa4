/**
 * Sends bytes from a file to a socket within the kernel, by sendfile(2) of Linux. Node does not offer this call; the optional
 * package koffi finds it in the C library. docs/decisions/0025-downloads-by-sendfile.md.
 */
import type { FileHandle } from 'node:fs/promises';
import { ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';

/**
 * Sends as many bytes as the socket takes at once, as the next of the response's body. All earlier writes of the response must be over.
 * @returns their number; 0 also if the kernel cannot send them, or fails: an ordinary write then waits, or reports the error
 */
export type SendInKernel = (
  response: ServerResponse,
  file: FileHandle,
  start: number,
  length: number,
) => Promise<number>;

/** The command of fcntl(2) that duplicates a descriptor, which programs that this process starts do not inherit. */
const duplicateCommand = 1030;

/** Undefined without koffi, and on systems whose sendfile has other arguments. */
export async function loadSendInKernel(): Promise<SendInKernel | undefined> {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return undefined;
  return await bindToLibrary().catch(() => undefined);
}

async function bindToLibrary(): Promise<SendInKernel> {
  const library = (await import('koffi')).load(null);
  const control = library.func('int fcntl(int descriptor, int command, ...)');
  const close = library.func('int close(int descriptor)');
  const call = library.func('intptr_t sendfile(int socket, int file, const int64_t *offset, size_t length)');
  // It runs in another thread, as it may wait for the disk.
  const sendfile = promisify(call.async);
  return async (response, file, start, length) => {
    const descriptor = descriptorOf(response);
    // Node may close the socket meanwhile, and give its number to the socket of another client.
    const duplicate: number = descriptor === undefined ? -1 : control(descriptor, duplicateCommand, 'int', 0);
    if (duplicate < 0) return 0;
    try {
      return Math.max(0, Number(await sendfile(duplicate, file.fd, BigInt64Array.of(BigInt(start)), length)));
    } finally {
      close(duplicate);
    }
  };
}

/** The descriptor of a socket that receives the bytes of the body unchanged: without TLS, chunks, or an application's middleware. */
function descriptorOf({ socket, write, chunkedEncoding }: ServerResponse): number | undefined {
  if (socket === null || socket instanceof TLSSocket || socket.destroyed || socket.writableLength > 0) return undefined;
  if (chunkedEncoding || write !== ServerResponse.prototype.write) return undefined;
  const handle: unknown = Reflect.get(socket, '_handle');
  const descriptor: unknown = typeof handle === 'object' && handle !== null ? Reflect.get(handle, 'fd') : undefined;
  return typeof descriptor === 'number' && descriptor >= 0 ? descriptor : undefined;
}
