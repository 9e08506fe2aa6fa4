/**
 * Merges an entry that is stored both plain and encrypted. A tab of a deploy without encryption finds its store empty
 * after the entries were encrypted, and fills it again, so both forms can exist.
 */
import type { FileEntry } from '../files/file-entries.ts';
import type { Entries } from '../storage/storage.ts';

/** The beginnings of all names. */
export const clientPrefixes: readonly string[] = [
  '1 ',
  'device ',
  'last user',
  'absent user',
  'takes cookies',
  'subject claims',
];

const userPart = /^1 "(?:[^"\\]|\\.)*" /;

const withinPart = (name: string): string => name.replace(userPart, '');

export const isFileChunk = (name: string): boolean => userPart.test(name) && withinPart(name).startsWith('file chunk ');

/** For an entry with data of the server: the name of the state of its user's copy. Two copies must not mix. */
export function copyStateOf(name: string): string | undefined {
  const part = userPart.exec(name)?.[0];
  return part && /^(copy |load |values |grants$)/.test(withinPart(name)) ? `${part}copy state` : undefined;
}

interface CopyState {
  readonly scopes?: readonly { readonly key: string; readonly chunks: readonly unknown[] }[];
}

/** The names of the entries that the copies among these entries consist of. */
export function* partsOfCopies(found: Entries): Generator<string> {
  for (const [name, value] of found) {
    if (name !== copyStateOf(name)) continue;
    const copy = name.slice(0, -'state'.length);
    yield `${copy}manifest`;
    // Only confirmed-copy.ts writes an entry of this name.
    for (const { key, chunks } of (value as CopyState).scopes ?? [])
      for (const place of chunks.keys()) yield `${copy}rows ${key} ${place} `;
  }
}

/** @returns the value that counts for a name that is stored both ways */
export function merged(name: string, plain: unknown, encrypted: unknown): unknown {
  const local = withinPart(name);
  // Open tabs go by these.
  if (name.startsWith('device ') || local === 'leader' || local === 'outbox client') return encrypted;
  if (local === 'scopes' && Array.isArray(plain) && Array.isArray(encrypted))
    return [...new Set([...encrypted, ...plain])];
  // The bytes of a file never change, so the longer beginning has the shorter.
  if (isFileChunk(name) && ArrayBuffer.isView(plain) && ArrayBuffer.isView(encrypted))
    return plain.byteLength > encrypted.byteLength ? plain : encrypted;
  // Only file-store.ts writes entries of these names.
  if (local.startsWith('file entry ')) return mergedFile(plain as FileEntry, encrypted as FileEntry);
  return plain;
}

function mergedFile(plain: FileEntry, encrypted: FileEntry): FileEntry {
  const lead = plain.chunks - encrypted.chunks || (plain.restBytes ?? 0) - (encrypted.restBytes ?? 0);
  return { ...(lead > 0 ? plain : encrypted), own: plain.own ?? encrypted.own };
}
