/** Turns the bytes of a file into text. No byte is replaced: one that does not decode ends the reading. */
import { type Notation, shown } from '../client/notation.ts';
import { latin1Of } from './bytes.ts';

/** The encoding that the first bytes show, by a byte order mark or by the zeros of UTF-16. */
export function shownEncoding(head: Uint8Array): string | undefined {
  const start = latin1Of(head.subarray(0, 4));
  if (start.startsWith('\xef\xbb\xbf')) return 'utf-8';
  if (start.startsWith('\xff\xfe') || /^(?:[^\0]\0){2}/.test(start)) return 'utf-16le';
  return start.startsWith('\xfe\xff') || /^(?:\0[^\0]){2}/.test(start) ? 'utf-16be' : undefined;
}

/** Like `shownEncoding`, for a file to import. @throws {Error} the file is not text */
export function encodingOf(head: Uint8Array): string | undefined {
  const start = latin1Of(head.subarray(0, 4));
  if (start === '\xd0\xcf\x11\xe0') {
    throw new Error('the file is an .xls workbook, or has a password: save it as .xlsx without a password, or as CSV');
  }
  if (start === '\xff\xfe\0\0' || start === '\0\0\xfe\xff') throw new Error('the file is UTF-32: save it as UTF-8');
  const encoding = shownEncoding(head);
  if (encoding !== undefined || !head.subarray(0, 64).includes(0)) return encoding;
  throw new Error('the file is not text: import reads JSON, JSON Lines, CSV, TSV and .xlsx');
}

interface Decoded {
  readonly bytes: Uint8Array | undefined;
  /** Has U+FFFD in the place of what does not decode. */
  readonly text: string;
  /** A valid file may have U+FFFD too, so the text does not tell this. */
  readonly isValid: boolean;
}

/** A strict decoder does not say where it fails, so a lenient one runs beside it. */
async function* decoded(chunks: AsyncIterable<Uint8Array>, encoding: string): AsyncGenerator<Decoded> {
  const lenient = new TextDecoder(encoding);
  const strict = new TextDecoder(encoding, { fatal: true });
  const next = (bytes: Uint8Array | undefined): Decoded => {
    const options = { stream: bytes !== undefined };
    const text = lenient.decode(bytes, options);
    try {
      strict.decode(bytes, options);
      return { bytes, text, isValid: true };
    } catch {
      return { bytes, text, isValid: false };
    }
  };
  for await (const chunk of chunks) yield next(chunk);
  yield next(undefined);
}

const countIn = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

function around(pattern: RegExp, text: string): string | undefined {
  const at = text.search(pattern);
  return at === -1 ? undefined : text.slice(Math.max(0, at - 10), at + 10);
}

/**
 * What may be a letter of another code page: Czech `ř` reads as `ø` in Windows-1252, and Latvian `ā` as `â`. That is
 * all but the characters on which the Latin code pages of Windows agree, and any sign within a word.
 */
const foreign = /[^\0-\x7fäöüßéóÄÖÜÉÓ€°§«»©®™±µ×÷·•„“”‘’–—…\xa0]|\p{L}[^\0-\x7f\p{L}’…\xa0]\p{L}/u;
/** The longest match of `foreign`, which may span chunks. */
const foreignCharacters = 3;

/**
 * Excel saves CSV in Windows-1252 in western countries, and marks it in no way. A file with much valid UTF-8 is
 * damaged, and one with whole words of other bytes has another alphabet: these stay UTF-8, and fail to decode.
 * Why not a library: chardet guesses by the frequency of letters, and so reads a table with few accents as ISO 8859-2,
 * even if it is valid UTF-8.
 * @throws {Error} the file may have another code page
 */
export async function guessEncoding(chunks: AsyncIterable<Uint8Array>, { warn }: Notation): Promise<string> {
  const western = new TextDecoder('windows-1252');
  let [valid, invalid] = [0, 0];
  let example: string | undefined;
  let misfit: string | undefined;
  let recent = '';
  for await (const { bytes, text, isValid } of decoded(chunks, 'utf-8')) {
    valid += countIn(text, /[^\0-\x7f\ufffd]/g);
    recent = `${recent.slice(-foreignCharacters)}${western.decode(bytes)}`;
    example ??= around(/[^\0-\x7f]/, recent);
    if (invalid > 0 || !isValid) misfit ??= around(foreign, recent);
    if (isValid) continue;
    if (/\ufffd{4}/.test(text)) return 'utf-8';
    invalid += countIn(text, /\ufffd/g);
  }
  if (example === undefined || valid * 10 >= invalid) return 'utf-8';
  if (misfit !== undefined) {
    const remedy = 'give --encoding windows-1252 if that text is right, or else its encoding, such as windows-1250';
    throw new Error(`the file is not UTF-8, and in Windows-1252 it would have ${shown(misfit)}: ${remedy}`);
  }
  warn?.(
    'encoding',
    `the file is not UTF-8, and is read as Windows-1252: if ${shown(example)} is wrong, give --encoding`,
  );
  return western.encoding;
}

/** The text, without a byte order mark. @throws {Error} names the line that is not in this encoding */
export async function* decode(chunks: AsyncIterable<Uint8Array>, encoding: string): AsyncGenerator<string> {
  let [feeds, returns] = [0, 0];
  for await (const { text, isValid } of decoded(chunks, encoding)) {
    const [before = ''] = isValid ? [text] : text.split('\ufffd', 1);
    feeds += countIn(before, /\n/g);
    returns += countIn(before, /\r/g);
    if (!isValid) {
      const remedy =
        'name the encoding with --encoding, such as windows-1252, or convert the file: iconv -f latin1 -t utf-8';
      throw new Error(`line ${Math.max(feeds, returns) + 1} is not ${encoding.toUpperCase()}: ${remedy}`);
    }
    yield text;
  }
}

export function isEncoding(name: string): boolean {
  try {
    return new TextDecoder(name).encoding !== '';
  } catch {
    return false;
  }
}
