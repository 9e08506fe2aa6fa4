/** Bytes without Node's Buffer, as the console reads files in a browser with this code. */

/** One character for each byte. For short beginnings and ends. */
export const latin1Of = (bytes: Uint8Array): string => Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');

export function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

export const isAscii = (text: string): boolean => !/[^\0-\x7f]/.test(text);

const encoder = new TextEncoder();

export const utf8Length = (text: string): number => (isAscii(text) ? text : encoder.encode(text)).length;

/** Reads the beginning of a stream, in whatever chunks it comes. @returns also the whole stream */
export async function peek(
  chunks: AsyncIterable<Uint8Array>,
  isEnough: (head: Uint8Array) => boolean,
): Promise<{ readonly head: Uint8Array; readonly all: AsyncIterable<Uint8Array> }> {
  const iterator = chunks[Symbol.asyncIterator]();
  let head: Uint8Array = new Uint8Array();
  while (!isEnough(head)) {
    const next = await iterator.next();
    if (next.done === true) break;
    head = joined(head, next.value);
  }
  const all = async function* () {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  };
  return { head, all: all() };
}

export const isZip = (head: Uint8Array): boolean => latin1Of(head.subarray(0, 4)) === 'PK\x03\x04';

export const isGzip = (head: Uint8Array): boolean => head[0] === 0x1f && head[1] === 0x8b;
