/**
 * Counts the words of a field. A long text is split ahead of time, in steps, and its counts are cached for a while. So
 * work that cannot pause, such as updating an index or a live result, finds them ready.
 */

import { queryLimits } from '../../../common/limits/queries.ts';
import { sha256Base64Url } from '../../../common/sha256.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { atOnce, type Steps } from '../../environment/turns.ts';
import { isAscii } from '../../values/case.ts';
import type { Path } from '../../values/keypath.ts';
import { isValueObject, type Value } from '../../values/value.ts';
import { readAt } from '../members.ts';
import { type FieldWords, registerWordFinder, type WordCounts, type WordFinder } from './word-finder.ts';
import { canDivide, readingsOf, searchWordsOf, termsOf } from './words.ts';

/** A string, or the strings in a list or a map. */
export function textsIn(value: Value | undefined): readonly string[] {
  if (typeof value === 'string') return [value];
  const members: readonly unknown[] = isValueObject(value) ? Object.values(value) : Array.isArray(value) ? value : [];
  return members.filter((member) => typeof member === 'string');
}

export const textsAt = (state: DocumentState, path: Path): readonly string[] => textsIn(readAt(state, path));

/** About the time that splitting takes, in characters of ASCII. Others may need the segmenter. */
export const effortOf = (texts: readonly string[]): number =>
  texts.reduce((sum, text) => sum + text.length * (isAscii(text) ? 1 : 16), 0);

export const isLong = (texts: readonly string[]): boolean => effortOf(texts) > queryLimits.longTextEffort;

/** Counting takes longer than splitting, so only a text that is long, or may reach a limit, is counted. */
export function wordsAt(state: DocumentState, path: Path): FieldWords {
  const texts = textsAt(state, path);
  const words = isLong(texts) ? undefined : listed(texts);
  if (words) return { words };
  const counts = atOnce(countWords(texts)).occurrences;
  return { words: [...counts.keys()], counts };
}

/** Undefined if there may be too many variants. */
function listed(texts: readonly string[]): string[] | undefined {
  const all: string[] = [];
  for (const text of texts)
    for (const { words, variants } of termsOf(text)) {
      all.push(...words);
      all.push(...variants);
    }
  return all.length <= queryLimits.searchFieldVariants ? all : undefined;
}

/** @param most the count ends as soon as there are more distinct words */
export function* countWords(texts: readonly string[], most = Number.POSITIVE_INFINITY): Steps<WordCounts> {
  if (!isLong(texts)) return yield* split(texts, most);
  const digest = sha256Base64Url(texts.join(' '));
  // A word is a slice of its text, and would keep all of that in memory: the clone has strings of its own.
  const counts = kept.get(digest) ?? (globalThis.structuredClone ?? ((own) => own))(yield* split(texts, most));
  if (counts.distinct <= most) keep(digest, counts);
  return counts;
}

/** A millisecond with the segmenter. */
const wordsAtOnce = 256;

function* split(texts: readonly string[], most: number): Steps<WordCounts> {
  const occurrences = new Map<string, number>();
  const ofVariants = new Map<string, number>();
  let sincePause = 0;
  for (const text of texts)
    for (const { words, variants } of termsOf(text)) {
      for (const word of words) if (add(occurrences, word, 1).size > most) return { occurrences, distinct: most + 1 };
      for (const word of variants)
        if (ofVariants.size < queryLimits.searchFieldVariants || ofVariants.has(word)) add(ofVariants, word, 1);
      sincePause += words.length || 1;
      if (sincePause < wordsAtOnce) continue;
      sincePause = 0;
      yield;
    }
  const distinct = occurrences.size;
  for (const [word, count] of ofVariants) add(occurrences, word, count);
  return { occurrences, distinct };
}

const add = (counts: Map<string, number>, word: string, count: number) =>
  counts.set(word, (counts.get(word) ?? 0) + count);

/** By the digest of the text, the least recently used first. */
const kept = new Map<string, WordCounts>();
let keptWords = 0;

/** An entry itself takes the memory of some words. */
const sizeOf = ({ occurrences }: WordCounts): number => occurrences.size + 8;

function keep(digest: string, counts: WordCounts): void {
  if (!kept.delete(digest)) keptWords += sizeOf(counts);
  kept.set(digest, counts);
  for (const [oldest, ofOldest] of kept) {
    if (keptWords <= queryLimits.keptWords || oldest === digest) return;
    kept.delete(oldest);
    keptWords -= sizeOf(ofOldest);
  }
}

export const wordCode: WordFinder = { canDivide, countWords, readingsOf, searchWordsOf, textsIn, wordsAt };

registerWordFinder(wordCode);
