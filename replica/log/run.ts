/**
 * A run: consecutive entries of one log in one record, for a replica's own disk (P33). A run is a sealed record. Its
 * fields are the log, the position and mark before the first entry, the number of entries, and the length of their
 * lines in bytes. Its body has a line for each entry (origin, first number, last number, count of transactions, length
 * of its body), then the bodies. So an entry takes only a line, and no checksum or key of its own.
 */
import { MalformedBytesError } from '../../common/errors.ts';
import { sharedName } from '../codec/shared-names.ts';
import type { Head, Mark, Position } from '../crdt/version.ts';
import { isRange, markOf } from './entry.ts';
import { isLogId, isMark, isOrigin } from './ids.ts';
import type { LogEntry } from './log.ts';
import { parseNumber, seal, unseal } from './sealed.ts';

const runFormat = 1;

/** @param entries consecutive entries */
export function encodeRun(entries: readonly [LogEntry, ...LogEntry[]]): Buffer {
  const [{ log, first, before }] = entries;
  let lines = '';
  for (const { origin, firstNumber, lastNumber, count, body } of entries)
    lines += `${origin} ${firstNumber} ${lastNumber} ${count} ${body.length}\n`;
  const bodies = Buffer.concat([Buffer.from(lines), ...entries.map(({ body }) => body)]);
  return seal(runFormat, [log, first - 1, before, entries.length, lines.length], bodies);
}

/** Returns entries whose bodies are views of `bytes`. @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeRun(bytes: Uint8Array): readonly LogEntry[] {
  const { fields, body } = unseal('a run of log entries', runFormat, 5, bytes);
  const [log, positionText, markText, countText, lineBytesText] = fields;
  const lineBytes = parseNumber(lineBytesText);
  let position: Position | undefined = parseNumber(positionText);
  if (!isLogId(log) || !isMark(markText) || position === undefined || lineBytes === undefined)
    throw malformed('its head');
  let mark: Mark = markText;
  let from = lineBytes;
  const lines = body.toString('latin1', 0, lineBytes).split('\n');
  if (lines.pop() !== '' || lines.length !== parseNumber(countText)) throw malformed('its lines');
  const entries: LogEntry[] = [];
  for (const line of lines) {
    const [origin, ...texts] = line.split(' ');
    const [firstNumber = 0, lastNumber = 0, count = 0, length] = texts.map(parseNumber);
    if (!isOrigin(origin) || !isRange(firstNumber, lastNumber, count) || length === undefined)
      throw malformed('a line');
    const before = mark;
    mark = markOf(before, origin, firstNumber, lastNumber);
    entries.push({
      log: sharedName(log),
      first: position + 1,
      last: position + count,
      before,
      mark,
      origin: sharedName(origin),
      firstNumber,
      lastNumber,
      count,
      body: body.subarray(from, from + length),
    });
    position += count;
    from += length;
  }
  if (from !== body.length) throw malformed('its length');
  return entries;
}

/**
 * The entries of rising runs that follow a head without a gap.
 * @throws {MalformedBytesError} @throws {UnknownFormatError}
 */
export function entriesFollowing(
  head: Head,
  runs: readonly { readonly last: Position; readonly bytes: Uint8Array }[],
): readonly LogEntry[] {
  const entries: LogEntry[] = [];
  for (const { bytes } of runs.filter(({ last }) => last > head.position))
    for (const entry of decodeRun(bytes)) if (entry.before === (entries.at(-1) ?? head).mark) entries.push(entry);
  return entries;
}

const malformed = (what: string) => new MalformedBytesError(`a run of log entries is malformed: ${what}`);
