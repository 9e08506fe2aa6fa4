/** Turns the bytes of a file into text. No byte is replaced: one that does not decode ends the reading. */
import { type Notation, shown } from '../client/notation.ts';
import { joined, latin1Of } from './bytes.ts';

/** Puts U+FFFD in the place of what is not UTF-8. */
const lenient = new TextDecoder('utf-8', { ignoreBOM: true });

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

/**
 * Excel saves CSV in Windows-1252 in western countries, and marks it in no way. A file with much valid UTF-8 is
 * damaged, and one with whole words of other bytes has another alphabet: these stay UTF-8, and fail to decode.
 */
export async function guessEncoding(chunks: AsyncIterable<Uint8Array>, { warn }: Notation): Promise<string> {
  let [valid, invalid] = [0, 0];
  let example: Uint8Array | undefined;
  for await (const chunk of wholeCharacters(chunks)) {
    const text = lenient.decode(chunk);
    valid += text.match(/[^\0-\x7f\ufffd]/g)?.length ?? 0;
    const at = text.includes('\ufffd') ? validBytesOf(chunk) : undefined;
    if (at === undefined) continue;
    if (/\ufffd{4}/.test(text)) return 'utf-8';
    invalid += text.match(/\ufffd/g)?.length ?? 0;
    example ??= chunk.subarray(Math.max(0, at - 10), at + 10);
  }
  if (example === undefined || valid * 10 >= invalid) return 'utf-8';
  const read = new TextDecoder('windows-1252').decode(example, { stream: true });
  warn?.('encoding', `the file is not UTF-8, and is read as Windows-1252: if ${shown(read)} is wrong, give --encoding`);
  return 'windows-1252';
}

/** The text, without a byte order mark. @throws {Error} names the line that is not in this encoding */
export async function* decode(chunks: AsyncIterable<Uint8Array>, encoding: string): AsyncGenerator<string> {
  const decoder = new TextDecoder(encoding, { fatal: true });
  const isDefault = decoder.encoding === 'utf-8';
  const ends = { '\n': 0, '\r': 0 };
  const counted = (text: string): string => {
    for (const end of ['\n', '\r'] as const) {
      for (let at = text.indexOf(end); at !== -1; at = text.indexOf(end, at + 1)) ends[end] += 1;
    }
    return text;
  };
  const decoded = (chunk: Uint8Array | undefined): string => {
    try {
      // Outside of a stream, Node 20 reads Windows-1252 as ISO 8859-1.
      return counted(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      const isExact = isDefault || chunk === undefined;
      if (isDefault && chunk !== undefined) counted(lenient.decode(chunk.subarray(0, validBytesOf(chunk))));
      const place = `line ${Math.max(ends['\n'], ends['\r']) + 1}${isExact ? '' : ' or a later one'}`;
      const remedy =
        'name the encoding with --encoding, such as windows-1252, or convert the file: iconv -f latin1 -t utf-8';
      throw new Error(`${place} is not ${decoder.encoding.toUpperCase()}: ${remedy}`);
    }
  };
  for await (const chunk of isDefault ? wholeCharacters(chunks) : chunks) yield decoded(chunk);
  yield decoded(undefined);
}

/** Moves the bytes of a last character of UTF-8, which may be incomplete, to the next chunk. */
async function* wholeCharacters(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array();
  for await (const chunk of chunks) {
    const bytes = joined(rest, chunk);
    const tail = latin1Of(bytes.subarray(-3));
    const end = bytes.length - (/[\xc0-\xff][\x80-\xbf]*$/.exec(tail)?.[0].length ?? 0);
    rest = bytes.subarray(end);
    yield bytes.subarray(0, end);
  }
  yield rest;
}

/** The number of bytes before the first that is not UTF-8; undefined if all are. */
function validBytesOf(chunk: Uint8Array): number | undefined {
  const mended = new TextEncoder().encode(lenient.decode(chunk));
  const differs = chunk.findIndex((byte, index) => byte !== mended[index]);
  if (differs !== -1) return differs;
  return mended.length === chunk.length ? undefined : chunk.length;
}

export function isEncoding(name: string): boolean {
  try {
    return new TextDecoder(name).encoding !== '';
  } catch {
    return false;
  }
}
