/** Makes and checks the names of logs, origins, marks, generations, documents and secrets. */

import type { LogId, Mark, Origin } from '../crdt/version.ts';
import type { Random } from '../environment/random.ts';
import { sha1 } from './sealed.ts';
import type { GenerationName } from './snapshots.ts';

const alphabet = 'abcdefghijklmnopqrstuvwxyz234567';
const originCharacters = 8;
const logIdPattern = /^[A-Za-z0-9._-]{1,64}$/;
const originPattern = /^[A-Za-z0-9._-]{1,73}$/;
const markPattern = /^[0-9a-f]{40}$/;
const generationPattern = /^[0-9a-f]{32}$/;

const hex = (bytes: Uint8Array): string => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex');

/** 32 hex digits. */
export const newLogId = (random: Random): LogId => hex(random(16));

/**
 * The id of a log that began with a replica's state: 32 hex digits and a suffix. Because of the suffix, nobody takes it
 * for a log that began empty, even if its manifest is lost.
 */
export const newGrownLogId = (random: Random): LogId => `${newLogId(random)}${grown}`;
export const isGrown = (log: LogId): boolean => log.endsWith(grown);
const grown = '-grown';

/** 32 hex digits. */
export const newSecret = (random: Random): string => hex(random(16));

/** 20 characters of base 32: 100 bits. */
export const newDocumentId = (random: Random): string => letters(random(20));

/**
 * The id of a new document of a request with an idempotency key. It is the same however often, and to whichever
 * replica, the request is sent.
 */
export const repeatableDocumentId = (key: string, fingerprint: string, index: number): string =>
  letters(Buffer.from(sha1(`${key} ${fingerprint} ${index}`), 'hex'));

export const newOrigin = (name: string, random: Random): Origin => `${name}.${letters(random(originCharacters))}`;

function letters(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += alphabet.charAt(byte % alphabet.length);
  return text;
}

/** Call these checks on every name from outside, and before a name becomes part of a key or a line. */
export const isLogId = (text: string | undefined): text is LogId => text !== undefined && logIdPattern.test(text);

export const isOrigin = (text: string | undefined): text is Origin => text !== undefined && originPattern.test(text);

export const isMark = (text: string | undefined): text is Mark => text !== undefined && markPattern.test(text);

/** Stands for a generation's name if a replica cannot load the log and knows no generation. */
export const noGeneration: GenerationName = '0'.repeat(32);

export const isGenerationName = (text: unknown): text is string =>
  typeof text === 'string' && generationPattern.test(text);
