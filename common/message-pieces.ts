/**
 * A page sees only complete WebSocket messages, so a long message on a slow network looks like a dead connection. A
 * client may therefore ask for long messages in pieces. Each piece begins with a mark that no JSON begins with.
 */
import { pieceLimits } from './limits/pieces.ts';

export const pieceMarks = { more: '+', last: '.' } as const;

export const isLongMessage = ({ length }: string): boolean => length > pieceLimits.wholeMessageCharacters;

/** The longest beginning of at most this length that splits no surrogate pair, which UTF-8 could not encode. */
export function beginningOf(text: string, length: number): string {
  const splitsPair = (text.codePointAt(length - 1) ?? 0) > 0xffff;
  return text.slice(0, splitsPair ? length - 1 : length);
}

export function piecesOf(message: string): readonly string[] {
  const pieces: string[] = [];
  for (let rest = message; rest !== '';) {
    const text = beginningOf(rest, pieceLimits.pieceCharacters);
    rest = rest.slice(text.length);
    pieces.push((rest === '' ? pieceMarks.last : pieceMarks.more) + text);
  }
  return pieces;
}
