/**
 * The answer to `POST /backup`, whose status is sent before the copy is made. Its body has, in this order:
 * 1. Any number of empty lines, which keep the connection open.
 * 2. One line of JSON, the `Preamble`.
 * 3. If that has `bytes`: so many bytes of the store, and their SHA-256 in 64 hex digits.
 */
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import * as z from 'zod';
import { privateFile } from '../../common/files/private.ts';

export const backupMediaType = 'application/vnd.tideline.backup';

export const preambleType = z.union([
  z.object({
    /** A hash of the definitions, as far as clients see them. */
    definitions: z.string(),
    /** A line for each reason why the copy may lack writes. */
    gaps: z.array(z.string()),
    /** Absent if there are gaps, and the request does not allow them. */
    bytes: z.number().optional(),
  }),
  z.object({ problem: z.string() }),
]);

export type Preamble = z.output<typeof preambleType>;

const newline = 10;

/**
 * Writes the store in an answer to a new file.
 * @param accept throws to refuse the rest
 * @returns what `accept` has returned; undefined if the store did not arrive whole
 */
export async function saveAnswer<Accepted extends object>(
  body: AsyncIterable<Uint8Array>,
  path: string,
  accept: (preamble: Preamble) => Accepted,
): Promise<Accepted | undefined> {
  await using file = await open(path, 'wx', privateFile.mode);
  const hash = createHash('sha256');
  let accepted: Accepted | undefined;
  let line = Buffer.alloc(0);
  let left = 0;
  let checksum = '';
  for await (let bytes of body) {
    if (accepted === undefined) {
      line = Buffer.concat([line, bytes]);
      while (line[0] === newline) line = line.subarray(1);
      const end = line.indexOf(newline);
      if (end < 0) continue;
      const preamble = preambleType.parse(JSON.parse(line.toString('utf8', 0, end)));
      accepted = accept(preamble);
      [left, bytes] = ['problem' in preamble ? 0 : (preamble.bytes ?? 0), line.subarray(end + 1)];
    }
    const part = bytes.subarray(0, left);
    hash.update(part);
    await file.appendFile(part);
    left -= part.length;
    checksum += Buffer.from(bytes.subarray(part.length)).toString('latin1');
  }
  return checksum === hash.digest('hex') ? accepted : undefined;
}
