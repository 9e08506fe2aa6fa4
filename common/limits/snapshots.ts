import { kibibyte, mebibyte } from './units.ts';

/** The limits of snapshots and checkpoints. */
export const snapshotLimits = {
  /** The listing of a snapshot grows by this many chunks, as their total number is known only at its end. */
  chunksListedAtOnce: 100,
  /** A snapshot is due when the log is this many times as large as the last one: Redis rewrites its own file so. */
  snapshotGrowth: 1,
  /** The minimum of log before a snapshot is written: it is read in less than a second. */
  snapshotMinimumBytes: 8 * mebibyte,
  /**
   * The documents of one chunk, and their memory, so that no chunk blocks other work for more than a few milliseconds.
   * The first checkpoint on a disk is written in batches of the same size.
   */
  chunkDocuments: 500,
  chunkBytes: 512 * kibibyte,
  /** A loader requests chunks ahead until they are so many, or have so many bytes. */
  chunksAtOnce: 32,
  chunkBytesAtOnce: 4 * mebibyte,
  /** Loaded documents go to the table once they have so many bytes, or are `checkpointDocuments`. */
  loadedBatchBytes: 4 * mebibyte,
  /** Between two lines about the progress of a load. */
  loadProgressMilliseconds: 2_000,
  /** The chunks of an unfinished snapshot expire after an hour: the first still exist when the last is written. */
  chunkKeepMilliseconds: 60 * 60 * 1_000,
  /** The interval of writes of the checkpoint: at most this much of the log is read again when a replica starts. */
  keepMilliseconds: 1_000,
  /** It is written sooner after this many changed documents. More would save index writes, but block work longer. */
  checkpointDocuments: 4_000,
  /** How long a replica with a checkpoint tries to reach Redis before it serves: longer than connecting takes. */
  siteMilliseconds: 3_000,
  /** A snapshot writer that is silent for longer has lost its lease. */
  leaseMilliseconds: 10_000,
} as const;

/** Snapshots in a bucket. */
export const bucketLimits = {
  /** The bound of the log in Redis. */
  logBytes: 256 * mebibyte,
  /** A change reaches the bucket after this time. A site without changes writes a generation after the second. */
  intervalMilliseconds: 5 * 60 * 1_000,
  idleMilliseconds: 24 * 60 * 60 * 1_000,
  /** What no manifest names stays so long: for loaders, and for a Redis that fails over to an earlier manifest. */
  graceMilliseconds: 10 * 60 * 1_000,
  /** A closed log's generations stay until nobody has written one for so long: another site may use them. */
  closedLogMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /** While the bucket is away, a healer puts a generation of up to this size into Redis. */
  healedInRedisBytes: 128 * mebibyte,
  /** The chunks on their way there. Each takes several turns of the event loop. */
  putsAtOnce: 32,
  /** Nothing waits for them, so they need few connections. */
  deletesAtOnce: 8,
  /** The most chunks in one turn, some 10 ms each: once the log has grown by half of its bound. */
  chunksPerTurn: 32,
  /** The log that a loader keeps while it loads chunks: on a disk, two hours of writes at 2 MB/s. */
  logAheadBytes: { onDisk: 16 * 1_024 * mebibyte, inMemory: 512 * mebibyte },
  /** Requests for one chunk, a heartbeat apart. Then the load starts over, as the snapshots may have moved. */
  chunkAttempts: 120,
} as const;

/** The start of a replica from a copy of another's store (`SEED_FROM`). */
export const seedLimits = {
  /** How long the peer may wait for its next checkpoint, which usually takes a second. */
  waitMilliseconds: 5_000,
  /** Replicas that start together take turns at a peer: how long each asks, and how often. */
  busyMilliseconds: 120_000,
  retryMilliseconds: 1_000,
  /** Three signs of life are missing. */
  silenceMilliseconds: 35_000,
  /** The records of one commit. Each commit waits for the disk, and larger ones burden the garbage collector. */
  commitBytes: 2 * mebibyte,
} as const;
