/**
 * Runs scripts whose arguments are longer than a Redis may accept in one request. A server's limit
 * cannot be relied on: hosts forbid CONFIG GET, a failover may lower it, and a replica that is cut off
 * answers writes without asking.
 */
import { createHash } from 'node:crypto';
import type { Redis } from 'ioredis';
import { LogUnavailableError } from '../../common/errors.ts';
import { redisLimits } from '../../common/limits/redis.ts';
import { orUnavailable } from './connection/errors.ts';

/**
 * Precedes a script, and gives it its arguments. It only reads, so the script still writes everything or nothing.
 * KEYS: those of the script, then the pieces. ARGV: the number of the script's keys, then the length of each argument.
 */
const joinPieces = `
local joined = {}
do
  local pieces = {}
  for index = ARGV[1] + 1, #KEYS do
    local piece = redis.call('GET', KEYS[index])
    if not piece then return redis.error_reply('TRYAGAIN a piece of a long request is missing') end
    pieces[#pieces + 1] = piece
  end
  local whole, ends = table.concat(pieces), 0
  for index = 2, #ARGV do
    joined[index - 1] = string.sub(whole, ends + 1, ends + ARGV[index])
    ends = ends + ARGV[index]
  end
end
local ARGV = joined
`;

export interface LongRequest {
  readonly script: string;
  readonly keys: readonly string[];
  readonly values: readonly (string | number | Buffer)[];
  /** Begins the keys of the pieces. They must be in the slot of the script's keys. */
  readonly prefix: string;
}

export const isLong = (bytes: number): boolean => bytes > redisLimits.redisRequestBytes;

/** @returns the script's reply @throws {LogUnavailableError} */
export async function runInPieces(redis: Redis, { script, keys, values, prefix }: LongRequest): Promise<unknown> {
  const parts = values.map((value) => (Buffer.isBuffer(value) ? value : Buffer.from(String(value))));
  const whole = Buffer.concat(parts);
  const pieceKeys: string[] = [];
  try {
    for (let start = 0; start < whole.length; start += redisLimits.redisRequestBytes) {
      const piece = whole.subarray(start, start + redisLimits.redisRequestBytes);
      // Named by its content, so that attempts that fail leave no more than one set behind.
      const key = `${prefix}:${createHash('sha256').update(piece).digest('hex')}`;
      pieceKeys.push(key);
      await orUnavailable(redis.set(key, piece, 'PX', redisLimits.redisPieceMilliseconds)).catch(refused);
    }
    const all = [...keys, ...pieceKeys];
    const lengths = [keys.length, ...parts.map(({ length }) => length)].map(String);
    return await orUnavailable(redis.call('eval', [joinPieces + script, all.length, ...all, ...lengths]));
  } finally {
    redis.unlink(pieceKeys).catch(() => undefined);
  }
}

/** Whatever became of a piece, the script has not run. */
function refused(cause: LogUnavailableError): never {
  throw new LogUnavailableError(cause.message, true, { cause });
}
