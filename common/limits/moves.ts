import { syncLimits } from './devices.ts';
import { kibibyte } from './units.ts';

/** The limits of a device that moves between linked sites. */
export const moveLimits = {
  /**
   * The synced operations that a device keeps in case its next site lacks them. A sync asks about the token of each.
   */
  recentOperations: syncLimits.answeredTokens,
  /** A larger operation is not kept. */
  recentCharacters: 32 * kibibyte,
  /** How long a device keeps a synced operation, and how long it replays one that its site lacks (V172). */
  keptMilliseconds: 30 * 24 * 60 * 60 * 1_000,
  /** The time between two attempts of an operation whose document the site lacks: the outbox's longest pause. */
  postponedMilliseconds: 10_000,
} as const;
