/**
 * Sends parts of files as the bodies of responses: within the kernel where it can, and otherwise through one piece of memory that it uses
 * again. A stream would take new memory for each read; large pieces keep the number of system calls and changes of threads small.
 */
import type { FileHandle } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { limits } from '../../common/limits.ts';
import type { ByteRange } from '../blobs/blobs.ts';
import { loadSendInKernel, type SendInKernel } from './zero-copy.ts';

export class FileSender {
  #running = 0;
  #inKernel: Promise<SendInKernel | undefined> | undefined;

  /** Closes the file. Ends early if the client leaves. @throws {Error} the file cannot be read, or is too short */
  async send(response: ServerResponse, file: FileHandle, range: ByteRange): Promise<void> {
    await using _opened = file;
    this.#running += 1;
    try {
      await this.#send(response, file, range);
    } finally {
      this.#running -= 1;
    }
  }

  async #send(response: ServerResponse, file: FileHandle, { start, end }: ByteRange): Promise<void> {
    const memory = this.#memoryFor(end - start + 1);
    let goOn: () => void = () => {};
    response.once('close', () => goOn());
    let piece = memory;
    for (let next = start; next <= end && !response.destroyed; ) {
      const { bytesRead } = await file.read(piece, 0, Math.min(piece.length, end - next + 1), next);
      if (bytesRead === 0) throw new Error('the bytes of an attachment end too early');
      next += bytesRead;
      await new Promise<void>((resolve) => {
        goOn = resolve;
        response.write(memory.subarray(0, bytesRead), () => resolve());
      });
      const sent = await this.#sendInKernel(response, file, next, end);
      next += sent;
      // The socket may be full now. Only a write of Node can wait until it has room again, and a small one will do.
      piece = sent > 0 ? memory.subarray(0, limits.smallestDownloadPieceBytes) : memory;
    }
    response.end();
  }

  /** @returns the number of bytes that were sent */
  async #sendInKernel(response: ServerResponse, file: FileHandle, start: number, end: number): Promise<number> {
    if (start > end) return 0;
    this.#inKernel ??= loadSendInKernel();
    const send = await this.#inKernel;
    return (await send?.(response, file, start, Math.min(end - start + 1, limits.sendfileBytes))) ?? 0;
  }

  /** Many downloads get less memory each: their clients may be slow, and hold it for long. */
  #memoryFor(length: number): Buffer {
    const share = Math.floor(limits.downloadMemoryBytes / this.#running);
    const bytes = Math.min(limits.downloadPieceBytes, Math.max(limits.smallestDownloadPieceBytes, share));
    return Buffer.allocUnsafeSlow(Math.min(bytes, length));
  }
}
