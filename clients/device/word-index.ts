/** Finds the rows that match a search, and their relevance, without splitting their texts again. */
import type { Steps } from '../../replica/environment/turns.ts';
import { mostOccurrences, noteRelevance, raised, searchAt, weighed } from '../../replica/query/text/search.ts';
import { wordFinder } from '../../replica/query/text/word-finder.ts';
import type { Wanted } from '../../replica/query/text/words.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Follower, Row } from './row.ts';

const wordsPerStep = 2_000;

export class WordIndex implements Follower {
  readonly #fields: readonly Path[];
  /** By word, a posting for each occurrence: the number of the row times the count of fields, plus the field. */
  readonly #postings = new Map<string, number[]>();
  /** By number. A removed row leaves a gap, and its postings stay until the gaps outnumber the rows. */
  #rows: (Row | undefined)[] = [];
  readonly #numbers = new Map<Row, number>();

  constructor(fields: readonly Path[]) {
    this.#fields = fields;
  }

  *filled(rows: Iterable<Row>): Steps<this> {
    let words = 0;
    for (const row of rows) {
      words += 1 + this.add(row);
      if (words < wordsPerStep) continue;
      words = 0;
      yield;
    }
    return this;
  }

  /** @returns the number of the row's words */
  add(row: Row): number {
    const number = this.#rows.push(row) - 1;
    this.#numbers.set(row, number);
    let total = 0;
    for (const [field, path] of this.#fields.entries()) {
      const { words, counts } = wordFinder().wordsAt(row.state, path);
      for (const word of words) this.#post(word, number * this.#fields.length + field, counts?.get(word) ?? 1);
      total += words.length;
    }
    return total;
  }

  remove(row: Row): void {
    const number = this.#numbers.get(row);
    if (number !== undefined) this.#rows[number] = undefined;
    this.#numbers.delete(row);
    if (this.#rows.length > 2 * this.#numbers.size) this.#compact();
  }

  /** The matches as of now, whatever changes while they are read. @param path of a search of this index's fields */
  matches(path: Path): Iterable<Row> {
    const search = searchAt(path);
    let relevances: Int32Array = new Int32Array(this.#rows.length);
    for (const reading of wordFinder().readingsOf(search)) {
      const sums = reading.map((wanted) => this.#scoresOf(wanted)).reduce(sumsWhereBoth);
      relevances = relevances.map((best, number) => Math.max(best, weighed(sums[number] ?? 0, reading, search)));
    }
    return relevantAmong([...this.#rows], relevances, path);
  }

  #post(word: string, posting: number, occurrences: number): void {
    for (let count = Math.min(occurrences, mostOccurrences); count > 0; count -= 1) {
      const postings = this.#postings.get(word);
      if (postings) postings.push(posting);
      else this.#postings.set(word, [posting]);
    }
  }

  /** By the number of each row; 0 if the row lacks the word. */
  #scoresOf({ word: wanted, isPrefix, isLast }: Wanted): Int32Array {
    const fields = this.#fields.length;
    const scores = new Int32Array(this.#rows.length);
    for (const word of isPrefix ? this.#postings.keys() : [wanted]) {
      if (!word.startsWith(wanted)) continue;
      const isWhole = !isLast || word === wanted;
      for (const posting of this.#postings.get(word) ?? []) {
        const number = Math.floor(posting / fields);
        scores[number] = raised(scores[number] ?? 0, fields - (posting % fields), isWhole, 1);
      }
    }
    return scores;
  }

  /** Closes the gaps. */
  #compact(): void {
    const fields = this.#fields.length;
    const newNumbers = new Int32Array(this.#rows.length).fill(-1);
    this.#rows = [];
    for (const [row, former] of this.#numbers) {
      const number = this.#rows.push(row) - 1;
      newNumbers[former] = number;
      this.#numbers.set(row, number);
    }
    for (const [word, postings] of this.#postings) {
      let kept = 0;
      for (const posting of postings) {
        const number = newNumbers[Math.floor(posting / fields)] ?? -1;
        if (number >= 0) postings[kept++] = number * fields + (posting % fields);
      }
      postings.length = kept;
      if (kept === 0) this.#postings.delete(word);
    }
  }
}

const sumsWhereBoth = (sums: Int32Array, scores: Int32Array): Int32Array =>
  sums.map((sum, number) => (sum > 0 && scores[number] ? sum + scores[number] : 0));

function* relevantAmong(rows: readonly (Row | undefined)[], relevances: Int32Array, path: Path): Generator<Row> {
  for (const [number, row] of rows.entries()) {
    const relevance = relevances[number];
    if (!row || !relevance) continue;
    noteRelevance(path, row, relevance);
    yield row;
  }
}
