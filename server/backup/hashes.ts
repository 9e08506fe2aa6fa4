/** Hashes the files of backups as they are read. */
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { privateFile } from '../../common/files/private.ts';
import type { Sha256 } from '../../uploads/blobs/blobs.ts';

export async function hashOf(
  bytes: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  keep?: (chunk: Uint8Array) => Promise<void>,
): Promise<Sha256> {
  const hash = createHash('sha256');
  for await (const chunk of bytes) {
    signal.throwIfAborted();
    hash.update(chunk);
    await keep?.(chunk);
  }
  return hash.digest('hex');
}

/** @param path of a new file */
export async function saveAndHash(
  bytes: AsyncIterable<Uint8Array>,
  path: string,
  signal: AbortSignal,
): Promise<Sha256> {
  await using file = await open(path, 'wx', privateFile.mode);
  return await hashOf(bytes, signal, (chunk) => file.appendFile(chunk));
}
