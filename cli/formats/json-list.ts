/**
 * Finds the elements of a JSON array of any size, or the members of an object, also if other objects wrap it.
 * Why not a library: stream-json ends at the first damaged element, such as one with Python's NaN, and knows no lines.
 */
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { shown } from '../client/notation.ts';
import { HeldText, type Piece, type Splitter } from './json-sequence.ts';

const outsideString = /["{}[\],\n]/g;
const insideString = /["\\]/g;

/** Several lists may follow each other, as the pages of an API do. */
export class ListSplitter implements Splitter {
  readonly #path: Path;
  readonly #isNamed: boolean;
  /** The text since the last comma or bracket of the innermost container on the path. */
  readonly #held: HeldText;
  /** How many containers on the path are open. The list is the last of them. */
  #level = 0;
  /** How many brackets are open in the held text. */
  #depth = 0;
  #isInString = false;
  /** Characters to skip in the next chunk, after a backslash at the end of this one. */
  #skipped = 0;
  #hasKeys = false;
  #lists = 0;
  #elements = 0;
  #line = 1;
  /** The line of the first bracket of the held text. */
  #begins: number | undefined;

  /** @param path the keys that lead to the list, which may then be an object too; undefined for a top-level array */
  constructor(path: Path | undefined, maximumCharacters: number) {
    this.#path = path ?? [];
    this.#isNamed = path !== undefined;
    this.#held = new HeldText(maximumCharacters);
  }

  /** @throws {Error} there is text beside the list */
  *write(chunk: string): Generator<Piece> {
    let start = 0;
    let at = this.#skipped;
    while (at < chunk.length) {
      const pattern = this.#isInString ? insideString : outsideString;
      pattern.lastIndex = at;
      const match = pattern.exec(chunk);
      if (match === null) break;
      const [mark] = match;
      at = match.index + 1;
      if (mark === '\\') at += 1;
      else if (mark === '"') this.#isInString = !this.#isInString;
      else if (mark === '\n') this.#line += 1;
      else if (this.#depth > 0) this.#depth += mark === ',' ? 0 : '{['.includes(mark) ? 1 : -1;
      else {
        this.#held.add(chunk.slice(start, match.index));
        start = at;
        if ('{['.includes(mark)) this.#enter(mark);
        else yield* this.#separate(mark);
      }
    }
    this.#skipped = Math.max(0, at - chunk.length);
    this.#held.add(chunk.slice(start));
  }

  /** @throws {Error} the list does not end, or there is none */
  end(): readonly Piece[] {
    if (this.#level > 0) throw new Error(`the array does not end: its element ${this.#elements + 1} is the last one`);
    if (!isBlank(this.#held.take())) throw this.#strayText();
    if (this.#lists === 0) throw new Error(`--list: the file has no list at ${shown(formatKeypath(this.#path))}`);
    if (this.#lists > 1 && this.#elements === 0) throw new Error('the file has several arrays, and no document');
    return [];
  }

  #enter(mark: string): void {
    const before = this.#held.peek();
    if (this.#level === 0 && (!isBlank(before) || (mark === '{' && !this.#isNamed))) throw this.#strayText();
    const key = this.#path[this.#level - 1];
    if (this.#level > 0 && (key === undefined || keyIn(before) !== key)) {
      this.#held.add(mark);
      this.#depth = 1;
      this.#begins ??= this.#line;
      return;
    }
    this.#held.take();
    this.#level += 1;
    if (this.#level <= this.#path.length) return;
    this.#hasKeys = mark === '{';
    this.#lists += 1;
  }

  *#separate(mark: string): Generator<Piece> {
    if (this.#level === 0) throw this.#strayText();
    const text = this.#held.take();
    const line = this.#begins ?? this.#line;
    this.#begins = undefined;
    // An empty list has no element, and neither has a comma at the end of one.
    if (this.#level > this.#path.length && (mark === ',' || !isBlank(text))) {
      this.#elements += 1;
      const missing = { problem: 'not valid JSON: there is nothing before this comma' };
      yield { line, element: this.#elements, text: isBlank(text) ? missing : text, hasKey: this.#hasKeys };
    }
    if (mark !== ',') this.#level -= 1;
  }

  #strayText(): Error {
    return new Error(`line ${this.#line}: there is text ${this.#lists === 0 ? 'before' : 'behind'} the array`);
  }
}

const isBlank = (text: Piece['text']): boolean => typeof text === 'string' && !/\S/.test(text);

/** @param text what stands before the value of a member: `"items": ` */
function keyIn(text: Piece['text']): string | undefined {
  try {
    return Object.keys(JSON.parse(`{${text}0}`))[0];
  } catch {
    return undefined;
  }
}
