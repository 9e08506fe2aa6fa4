/**
 * Finds the documents in JSON Lines, and in JSON whose documents follow each other over any number of lines. It only
 * finds their ends: JSON.parse reads them. Unlike a streaming parser, it can go on behind a damaged one.
 */
import { endOfString } from '../../replica/values/json-numbers.ts';

export interface Piece {
  /** The line on which it begins. */
  readonly line: number;
  /** In a list, its place: 1, 2, 3, … */
  readonly element?: number;
  /** Its JSON, or why it has none. */
  readonly text: string | { readonly problem: string };
  /** Whether the text is a member of an object, with its key: `"a": {…}`. */
  readonly hasKey?: boolean;
}

export interface Splitter {
  /** @param chunk its lines end with a line feed @returns the pieces that end in it */
  write(chunk: string): Iterable<Piece>;
  end(): Iterable<Piece>;
}

/** Collects a text, but keeps nothing of one that is too long. */
export class HeldText {
  readonly #maximum: number;
  #text = '';
  #length = 0;
  constructor(maximum: number) {
    this.#maximum = maximum;
  }

  add(part: Piece['text']): void {
    this.#length += typeof part === 'string' ? part.length : Number.POSITIVE_INFINITY;
    this.#text = this.#length > this.#maximum ? '' : `${this.#text}${part}`;
  }

  peek(): Piece['text'] {
    if (this.#length <= this.#maximum) return this.#text;
    return { problem: `longer than ${this.#maximum} bytes: if it wraps a list of documents, name that with --list` };
  }

  take(): Piece['text'] {
    const text = this.peek();
    this.#text = '';
    this.#length = 0;
    return text;
  }
}

/** A document whose last bracket is still to come. */
interface Open {
  readonly line: number;
  readonly indent: number;
  depth: number;
  /** The last character so far that is no space. */
  last: string;
  /** `brace`: its first line has only that. `line`: its one line has more. `indented`, `flat`: by its other lines. */
  layout: 'brace' | 'line' | 'indented' | 'flat';
}

const bracket = /["{}[\]]/g;
const beginning = /[^\s,]/g;

export class SequenceSplitter implements Splitter {
  readonly #line: HeldText;
  readonly #document: HeldText;
  #number = 0;
  #open: Open | undefined;
  /** Whether the last document had a line to itself. The next then probably has, and needs no search for its end. */
  #hasLines = false;
  /** Lines that are indented further are the rest of a damaged document: none of their objects is a document. */
  #margin = Number.POSITIVE_INFINITY;

  constructor(maximumCharacters: number) {
    this.#line = new HeldText(maximumCharacters);
    this.#document = new HeldText(maximumCharacters);
  }

  write(chunk: string): readonly Piece[] {
    const pieces: Piece[] = [];
    let start = 0;
    for (let end = chunk.indexOf('\n'); end !== -1; end = chunk.indexOf('\n', start)) {
      this.#line.add(chunk.slice(start, end));
      this.#read(this.#line.take(), pieces);
      start = end + 1;
    }
    this.#line.add(chunk.slice(start));
    return pieces;
  }

  end(): readonly Piece[] {
    const pieces = this.write('\n');
    return this.#open === undefined ? pieces : [...pieces, this.#close(this.#open)];
  }

  #read(text: Piece['text'], pieces: Piece[]): void {
    this.#number += 1;
    const line = this.#number;
    if (typeof text !== 'string') {
      if (this.#open === undefined) pieces.push({ line, text });
      else this.#document.add(text);
      return;
    }
    const indent = text.search(/\S/);
    if (indent === -1) return;
    const first = text.charAt(indent);
    if (this.#open !== undefined && this.#breaksOff(this.#open, text, indent)) pieces.push(this.#close(this.#open));
    if (this.#open !== undefined) {
      if (this.#open.layout !== 'indented') this.#open.layout = indent > this.#open.indent ? 'indented' : 'flat';
    } else if (indent > this.#margin) {
      pieces.push({ line, text: { problem: 'not valid JSON: it is the rest of a damaged document' } });
      return;
    } else {
      this.#margin = Number.POSITIVE_INFINITY;
      if (this.#hasLines && first === '{' && text.endsWith('}')) {
        pieces.push({ line, text });
        return;
      }
    }
    this.#scan(text, indent, pieces);
  }

  /** Whether a line cannot continue the open document. */
  #breaksOff({ indent: margin, last, layout }: Open, text: string, indent: number): boolean {
    if (indent > margin) return false;
    const first = text.charAt(indent);
    // GeoJSON may have its first feature on the line of the wrapper, and each other feature on a line of its own.
    const continuesList = last === '[' || (last === ',' && text.trimEnd().endsWith(','));
    if (layout === 'line') return !'"}],'.includes(first) && (this.#hasLines || !continuesList);
    return first === '{' && (layout === 'indented' || !'[,:'.includes(last));
  }

  #scan(text: string, indent: number, pieces: Piece[]): void {
    const line = this.#number;
    for (let start = 0; ;) {
      if (this.#open === undefined) {
        beginning.lastIndex = start;
        const found = beginning.exec(text);
        if (found === null) return;
        start = found.index;
        if (found[0] !== '{') {
          pieces.push({ line, text: text.slice(start) });
          this.#margin = Math.min(this.#margin, indent);
          return;
        }
        this.#open = { line, indent, depth: 0, last: '', layout: text.slice(start).trim() === '{' ? 'brace' : 'line' };
      }
      const open = this.#open;
      const end = endIn(text, start, open);
      this.#document.add(end === undefined ? `${text.slice(start)}\n` : text.slice(start, end));
      if (end === undefined) {
        open.last = text.trimEnd().slice(-1);
        return;
      }
      pieces.push(this.#close(open));
      this.#hasLines = open.line === line && start === indent && end === text.length;
      if (indent > open.indent) this.#margin = open.indent;
      start = end;
    }
  }

  #close({ line }: Open): Piece {
    this.#open = undefined;
    return { line, text: this.#document.take() };
  }
}

/**
 * Follows the depth of a document through a line.
 * @returns the index behind its last bracket, if that is in the line
 */
function endIn(text: string, start: number, open: Open): number | undefined {
  bracket.lastIndex = start;
  for (let match = bracket.exec(text); match !== null; match = bracket.exec(text)) {
    if (match[0] === '"') bracket.lastIndex = endOfString(text, match.index);
    else open.depth += match[0] === '{' || match[0] === '[' ? 1 : -1;
    if (open.depth === 0) return match.index + 1;
  }
  return undefined;
}
