/**
 * Defines the Redis scripts as ioredis commands. Their text is in TypeScript modules, so that the build needs no copy
 * step.
 */
import type { Redis } from 'ioredis';
import { appendScript } from './append.lua.ts';
import { mendHeadScript, mendOriginsScript } from './mending.lua.ts';
import {
  beginLogScript,
  listScript,
  nameScript,
  releaseLeaseScript,
  renewLeaseScript,
  takeLeaseScript,
  trimScript,
} from './snapshots.lua.ts';
import { headFunctions, typeFunctions } from './standing.lua.ts';

/**
 * The head, atomically compared with the stream. KEYS: log, the stream of an id. ARGV: that id. Returns id,
 * position, mark and format of the head; then 1 if it is at the end of the stream, 0 if it is not or if the id is
 * another.
 */
const headScript = `${headFunctions}
local head = head_of(KEYS[1])
local is_there = head[1] == ARGV[1] and head[2] and head[3] and fits(KEYS[2], head[1], head[2], head[3])
return {head[1], head[2], head[3], head[4], is_there and 1 or 0}
`;

/**
 * Creates a log if there is none, which is not trimmed at first. Its first write is one that Redis refuses if it
 * accepts no writes. KEYS: log, origins, manifest, the key that keeps the log. ARGV: id, mark at its start,
 * milliseconds to keep it, the site's format. Returns the head: id, position, mark.
 */
const createScript = `
local head = redis.call('HMGET', KEYS[1], 'id', 'position', 'mark')
if head[1] then return head end
redis.call('HSET', KEYS[1], 'id', ARGV[1], 'position', '0', 'mark', ARGV[2])
redis.call('DEL', KEYS[2], KEYS[3], KEYS[4])
redis.call('HSET', KEYS[1], 'format', ARGV[4])
if tonumber(ARGV[3]) > 0 then redis.call('SET', KEYS[4], ARGV[1], 'PX', ARGV[3]) end
return {ARGV[1], '0', ARGV[2]}
`;

/**
 * Raises the site's format (P83). KEYS: log. ARGV: the log's id, a format. Returns 1 if the site is now written in that
 * format, else 0.
 */
const raiseFormatScript = `${headFunctions}
local head = head_of(KEYS[1])
if head[1] ~= ARGV[1] or tonumber(format_of(head[4])) >= tonumber(ARGV[2]) then return 0 end
redis.call('HSET', KEYS[1], 'format', ARGV[2])
return 1
`;

/**
 * Claims an origin for a new process. KEYS: origins. ARGV: origin, the expected number and secret, and the new ones.
 * Returns 1 or 0.
 */
const claimScript = `${typeFunctions}
if holds_other(KEYS[1]) then return 0 end
if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
return 1
`;

/**
 * Reads head and entries atomically. KEYS: log, a stream. ARGV: position after which to read, maximum of entries,
 * bytes at which to stop. Returns id, position, mark, format, then for each entry its id in the stream and its bytes.
 */
const readScript = `${headFunctions}
local answer = head_of(KEYS[1])
local from, bytes = ARGV[1] .. '-0', 0
for _ = 1, tonumber(ARGV[2]) do
  local found = redis.call('XRANGE', KEYS[2], '(' .. from, '+', 'COUNT', 1)[1]
  if not found then break end
  from = found[1]
  local entry = found[2][1] == 'entry' and found[2][2] or ''
  answer[#answer + 1], answer[#answer + 2] = from, entry
  bytes = bytes + #entry
  if bytes >= tonumber(ARGV[3]) then break end
end
return answer
`;

/**
 * Adds to a count that expires. KEYS: the count. ARGV: an amount, the seconds of a period. Returns the sum and the
 * milliseconds that are left. A script, so that no count is left without an expiry.
 */
const countScript = `
local total = redis.call('INCRBY', KEYS[1], ARGV[1])
if redis.call('PTTL', KEYS[1]) < 0 then redis.call('EXPIRE', KEYS[1], ARGV[2]) end
return {total, redis.call('PTTL', KEYS[1])}
`;

const scripts = {
  tidelineAppend: { numberOfKeys: 3, lua: appendScript },
  tidelineCreate: { numberOfKeys: 4, lua: createScript },
  tidelineClaim: { numberOfKeys: 1, lua: claimScript },
  tidelineRead: { numberOfKeys: 2, lua: readScript, readOnly: true },
  tidelineHead: { numberOfKeys: 2, lua: headScript, readOnly: true },
  tidelineRaiseFormat: { numberOfKeys: 1, lua: raiseFormatScript },
  tidelineMendHead: { numberOfKeys: 2, lua: mendHeadScript },
  tidelineMendOrigins: { numberOfKeys: 2, lua: mendOriginsScript },
  tidelineTakeLease: { numberOfKeys: 1, lua: takeLeaseScript },
  tidelineBeginLog: { numberOfKeys: 7, lua: beginLogScript },
  tidelineRenewLease: { numberOfKeys: 1, lua: renewLeaseScript },
  tidelineReleaseLease: { numberOfKeys: 1, lua: releaseLeaseScript },
  tidelineList: { numberOfKeys: 2, lua: listScript },
  tidelineName: { numberOfKeys: 4, lua: nameScript },
  tidelineTrim: { numberOfKeys: 4, lua: trimScript },
  tidelineCount: { numberOfKeys: 1, lua: countScript },
};

type Argument = string | number | Uint8Array;
/**
 * Takes KEYS, then ARGV, as the comment of the script lists them. Pass a variable number of arguments as one array,
 * because the stack limits the arguments of a call.
 */
type ScriptCommand = (...keysAndArguments: (Argument | readonly Argument[])[]) => Promise<unknown>;

declare module 'ioredis' {
  // ioredis adds a variant of each command that replies with buffers.
  interface RedisCommander<Context> extends Record<keyof typeof scripts | 'tidelineReadBuffer', ScriptCommand> {}
}

export function defineScripts(redis: Redis): void {
  for (const [name, script] of Object.entries(scripts)) redis.defineCommand(name, script);
}
