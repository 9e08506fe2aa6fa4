import { mebibyte } from './units.ts';

/** Forgetting the bytes of erased documents. */
export const forgettingLimits = {
  /** Of the records that a new file takes at a time: some milliseconds of work. */
  commitBytes: mebibyte / 2,
  /** A replica rests so many times as long as it has worked, so requests take a fifth of its time at most. */
  restFactor: 4,
  /** The longest rest: the clock may have jumped during the work. */
  restMilliseconds: 60 * 60_000,
  /** How many heartbeats a step waits for a running replica that lags. That replica then loads the snapshot. */
  patientHeartbeats: 60,
  /** Twice the default `stream-node-max-bytes` of Redis. */
  paddingBytes: 8_192,
  /** The replicas that a status names as away: containers may have had thousands of names. */
  awayReplicas: 20,
  /** A replica that has missed a request for so long counts as retired: containers do not come back. */
  retiredMilliseconds: 7 * 24 * 60 * 60_000,
} as const;

/** The limits of erasures. */
export const erasureLimits = {
  /** The documents of one transaction: other writes wait for a few milliseconds. */
  batchDocuments: 200,
  /** Between two looks at an erasure under way, which takes seconds. */
  lookMilliseconds: 200,
  /** Between two attempts after a refusal: each reads all history. */
  retryMilliseconds: 60_000,
  /** The first and the longest wait after files could not be deleted: each attempt may leave a notice (U7). */
  fileRetryMilliseconds: [500, 10 * 60_000],
  /** Until the upload of a refused write goes: the device's next writes may need it, and wait for larger files. */
  strandedMilliseconds: 3_600_000,
  /** The most erasures in one answer. */
  listed: 1_000,
  /** The keys of old versions in one report: a locked bucket may keep a version of every chunk of years. */
  listedKeys: 100,
  /** The notes of an upload come from the headers of a request, so a larger partial is a file. */
  uploadNoteBytes: 256 * 1024,
} as const;
