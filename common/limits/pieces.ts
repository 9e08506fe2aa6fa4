import { kibibyte } from './units.ts';

/** The limits of a socket's long messages. Clients need them too, and would bundle all of `socketLimits`. */
export const pieceLimits = {
  /** A longer message goes in pieces, if its client asks for that. A piece takes two seconds at 32 kbit/s. */
  wholeMessageCharacters: 16 * kibibyte,
  pieceCharacters: 8 * kibibyte,
} as const;
