import { kibibyte } from './units.ts';

/** The limits of the JSON of a request. */
export const jsonLimits = {
  /**
   * JSON values in a request, at all levels. An object takes some 64 bytes once it is parsed, and 192 as a part of a
   * document, so a request of nothing but objects takes at most a quarter of a gigabyte. Ordinary data reaches the
   * limit of bytes first, or nearly.
   */
  requestValues: 1_000_000,
  /** Levels of JSON in a request: the deepest document and its surroundings, far from a stack overflow. */
  requestDepth: 256,
  /** Characters of a JSON text that is parsed without checking the two limits above: it is too short to do harm. */
  smallJsonCharacters: 2 * kibibyte,
} as const;
