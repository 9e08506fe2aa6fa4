/** The messages of presence between replicas, as JSON. See docs/internals/formats.md, "Presence messages". */
import { MalformedBytesError, UnknownFormatError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { presenceLimits } from '../../common/limits/presence.ts';
import { presenceJson } from './value.ts';

const format = 1;

export type SentMember = readonly [key: string, subject: string | null, json: string];

/** The sender's own members in one room. */
export interface SentRoom {
  readonly name: string;
  /** True if `members` are all of them. */
  readonly isWhole: boolean;
  readonly members: readonly SentMember[];
  readonly left: readonly string[];
}

export interface Changes {
  readonly kind: 'changes';
  /** Greater than that of each earlier message of its sender, to any replica. */
  readonly number: number;
  /** The number of the message before it to the same replica; 0 if the sender starts over. */
  readonly previous: number;
  /** The rooms that the sender has begun to read, and those that it no longer reads. */
  readonly reads: readonly string[];
  readonly unread: readonly string[];
  readonly rooms: readonly SentRoom[];
}

export type Content =
  | Changes
  /** To all. `sent` has the number of the last changes to each replica. */
  | { readonly kind: 'heartbeat'; readonly sent: readonly (readonly [to: string, number: number])[] }
  /** The sender has missed changes: start over. */
  | { readonly kind: 'ask' }
  | { readonly kind: 'goodbye' };

export type Message = Content & { readonly from: string };

export const encodeMessage = (from: string, content: Content): Uint8Array =>
  Buffer.from(JSON.stringify({ format, from, ...content }));

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeMessage(bytes: Uint8Array): Message {
  check(bytes.length <= presenceLimits.presenceMessageBytes, 'size');
  const message = membersOf(parsed(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()));
  if (count(message.format) !== format) throw new UnknownFormatError('a message of presence', count(message.format));
  const from = randomName(message.from);
  const { kind } = message;
  if (kind === 'ask' || kind === 'goodbye') return { kind, from };
  if (kind === 'heartbeat') {
    const sent = list(message.sent).map(list);
    return { kind, from, sent: sent.map(([to, number]) => [randomName(to), count(number)]) };
  }
  check(kind === 'changes', 'kind');
  return {
    kind,
    from,
    number: count(message.number),
    previous: count(message.previous),
    reads: list(message.reads).map(roomName),
    unread: list(message.unread).map(roomName),
    rooms: list(message.rooms).map(room),
  };
}

function room(json: unknown): SentRoom {
  const { name, isWhole, members, left } = membersOf(json);
  check(typeof isWhole === 'boolean', 'room');
  return { name: roomName(name), isWhole, members: list(members).map(member), left: list(left).map(randomName) };
}

function member(json: unknown): SentMember {
  const [key, subject, text] = list(json);
  check(subject === null || typeof subject === 'string', 'subject');
  check(typeof text === 'string' && text.length <= presenceLimits.presenceBytes, 'value');
  const value = parsed(text);
  check(value !== null, 'value');
  try {
    return [randomName(key), subject, presenceJson(value)];
  } catch (cause) {
    throw new MalformedBytesError('a message of presence has an invalid member', { cause });
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new MalformedBytesError('a message of presence is not JSON');
  }
}

function check(isValid: boolean, part: string): asserts isValid {
  if (!isValid) throw new MalformedBytesError(`a message of presence has an invalid ${part}`);
}

function membersOf(json: unknown): Readonly<Record<string, unknown>> {
  check(isRecord(json), 'object');
  return json;
}

function list(json: unknown): readonly unknown[] {
  check(Array.isArray(json), 'list');
  return json;
}

function count(json: unknown): number {
  check(typeof json === 'number' && Number.isSafeInteger(json) && json >= 0, 'number');
  return json;
}

/** Of a member or a replica. */
function randomName(json: unknown): string {
  check(typeof json === 'string' && /^[\w-]{1,32}$/.test(json), 'name');
  return json;
}

function roomName(json: unknown): string {
  check(
    typeof json === 'string' && json.length <= 2 * documentLimits.collectionCharacters + 1 + documentLimits.idBytes,
    'room',
  );
  return json;
}
