/**
 * The keys of a text index: one for each distinct word of a document. `dra Xk3pQgon 10` is "dragon", in the tenant
 * `Xk3pQ`, once in the first field and never in the second.
 *
 * The tenant stands after the first three letters of the word. So the words of one tenant that begin alike are one
 * range, whatever words the others use; and a search in all tenants visits only those that have these letters.
 */
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Path } from '../../values/keypath.ts';
import { compareStrings, sortStrings, type Value } from '../../values/value.ts';
import { mostOccurrences } from './search.ts';
import { wordsAt } from './word-counts.ts';

/** The field of a text index. All of it is part of the index's name, so the index is built again if any changes. */
export interface WordsField {
  readonly kind: 'words';
  /** No filter or order finds its values at one keypath. */
  readonly path: readonly [];
  /** The most important first. */
  readonly paths: readonly Path[];
  /** The field by which the read rule divides the collection, such as a reference to a workspace. */
  readonly tenant?: Path | undefined;
  /** Names the segmenter, and the way in which words become keys. */
  readonly version: string;
}

/** Sorts before all that words and tenants contain. */
const separator = ' ';
const tenantLength = 5;
const headCharacters = 3;
const noOccurrence = '0'.charCodeAt(0);

/** Distinct and ascending. */
export function wordKeys(state: DocumentState, paths: readonly Path[], tenant: Value | undefined): readonly string[] {
  const fields = paths.map((path) => {
    const { words, counts } = wordsAt(state, path);
    return { words: sortStrings(words), counts, taken: 0 };
  });
  const middle = separator + tenantOf(tenant);
  const keys: string[] = [];
  // Merges the fields. Keys sort as their words do.
  for (;;) {
    let least: string | undefined;
    for (const { words, taken } of fields) {
      const word = words[taken];
      if (word !== undefined && (least === undefined || compareStrings(word, least) < 0)) least = word;
    }
    if (least === undefined) return keys;
    let counts = separator;
    for (const field of fields) {
      const from = field.taken;
      while (field.words[field.taken] === least) field.taken += 1;
      const occurrences = field.counts?.get(least) ?? field.taken - from;
      counts += String.fromCharCode(noOccurrence + Math.min(occurrences, mostOccurrences));
    }
    const head = headOf(least);
    keys.push(head + middle + (least.slice(head.length) + counts));
  }
}

/** How often the word of a key occurs in a field. @param fromEnd 1 for the last field of the index */
export const occurrencesIn = (key: string, fromEnd: number): number =>
  key.charCodeAt(key.length - fromEnd) - noOccurrence;

/** The length of the word in a key of an index with so many fields. */
export const wordLengthIn = (key: string, fields: number): number =>
  key.length - fields - tenantLength - 2 * separator.length;

/** The first part of a key, up to its tenant, and that. */
export function partsOf(key: string): { readonly head: string; readonly tenant: string } {
  const end = key.indexOf(separator) + separator.length;
  return { head: key.slice(0, end), tenant: key.slice(end, end + tenantLength) };
}

/** What the keys of a word begin with, and what they go on with after the tenant. */
export function patternOf(word: string, isPrefix: boolean): { readonly head: string; readonly tail: string } {
  if (isPrefix && [...word].length < headCharacters) return { head: word, tail: '' };
  const head = headOf(word);
  return { head: head + separator, tail: word.slice(head.length) + (isPrefix ? '' : separator) };
}

/** The first three code points of a word, or all of a shorter one. */
function headOf(word: string): string {
  let end = 0;
  for (let left = headCharacters; left > 0; left -= 1) end += (word.codePointAt(end) ?? 0) > 0xffff ? 2 : 1;
  return word.slice(0, end);
}

/**
 * A short name for any value (FNV-1a, 32 bits). Values with the same name share their ranges, which costs only time:
 * the rule is tested on the documents.
 */
export function tenantOf(value: Value | undefined): string {
  const text = typeof value === 'string' || Number.isSafeInteger(value) ? String(value) : '';
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  let name = '';
  for (let left = hash >>> 0; name.length < tenantLength; left = Math.floor(left / 90))
    name += String.fromCharCode(0x23 + (left % 90));
  return name;
}
