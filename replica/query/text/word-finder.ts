/**
 * The code that splits texts into words, for the modules that a device shares with the server. They must not import
 * it, or every page would download it. At the server, it registers itself here as it loads. A device's session does
 * that for the chunk for searches, because React Native runs a module only at its first use.
 */
import { invariant } from '../../../common/invariant.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Steps } from '../../environment/turns.ts';
import type { Path } from '../../values/keypath.ts';
import type { Value } from '../../values/value.ts';
import type * as words from './words.ts';

/** The words of a field, and their variants. */
export interface FieldWords {
  /** With repetitions, unless they are counted. */
  readonly words: string[];
  readonly counts?: ReadonlyMap<string, number>;
}

export interface WordCounts {
  /** How often each word or variant occurs. */
  readonly occurrences: ReadonlyMap<string, number>;
  /** The number of distinct words, without variants. */
  readonly distinct: number;
}

/** word-counts.ts has these functions. */
export interface WordFinder extends Pick<typeof words, 'canDivide' | 'readingsOf' | 'searchWordsOf'> {
  countWords(texts: readonly string[], most?: number): Steps<WordCounts>;
  textsIn(value: Value | undefined): readonly string[];
  wordsAt(state: DocumentState, path: Path): FieldWords;
}

let registered: WordFinder | undefined;

export function registerWordFinder(finder: WordFinder): void {
  registered = finder;
}

export const hasWordFinder = (): boolean => registered !== undefined;

export function wordFinder(): WordFinder {
  invariant(registered !== undefined, 'a device leaves each search to the server until it has the code for words');
  return registered;
}
