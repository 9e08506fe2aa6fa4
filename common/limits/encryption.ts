/** The limits of a device's encrypted storage. */
export const encryptionLimits = {
  /** A client asks again for a key that it lacks. The pause doubles, as the key may come from a server. */
  firstRetryMilliseconds: 2_000,
  longestRetryMilliseconds: 30_000,
  /** `close` waits so long for a key that is on its way. */
  closingMilliseconds: 2_000,
  /** Of one transaction of a move: 4 MiB, which also fit on a device that is nearly full. */
  movedChunks: 8,
  /** The hashed beginnings of names that a tab keeps, in about a megabyte. */
  cachedStems: 4_096,
} as const;
