import { kibibyte, mebibyte } from './units.ts';

/** The limits of the compressed responses in which a device loads its rows. */
export const bulkLimits = {
  /** How long a response should take on a line that buffers it. A cut loses that much. */
  bufferedMilliseconds: 6_000,
  /** The smallest response that a device asks for: four seconds at 32 kbit/s. */
  leastResponseBytes: 16 * kibibyte,
  /** A silent response is asked for again, smaller. This time is above the interval of pings, and doubles each time. */
  silentMilliseconds: 15_000,
  /** How much a device reads of an answer in another format. Tideline's errors are far shorter. */
  refusalBytes: mebibyte,
} as const;
