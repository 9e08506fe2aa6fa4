/** The kinds of schedules, and the one that a seed has. */
import type { Weights } from './faults.ts';
import type { Span } from './random.ts';

export interface Kind {
  readonly name: string;
  readonly faults: Weights;
  /** Milliseconds between two faults. */
  readonly interval: Span;
}

/** The faults after which the site still has its log. */
const passing: Weights = {
  cut: 3,
  lossy: 3,
  gossip: 3,
  crash: 1,
  crashAtCall: 3,
  loseDisk: 1,
  restoreDisk: 1,
  copyDisk: 2,
  failDisk: 1,
  stop: 2,
  freeze: 2,
  clock: 2,
  join: 1,
  leave: 1,
  redisStop: 1,
  redisFreeze: 1,
  redisFull: 1,
};

/** The seed chooses the kind, in turn. The last kind occurs as often as the others together. */
export const kinds: readonly Kind[] = [
  { name: 'gossip', faults: { gossip: 4, lossy: 1 }, interval: [100, 1_000] },
  { name: 'cut-offs', faults: { cut: 4, lossy: 3, redisFull: 1, gossip: 1 }, interval: [200, 1_500] },
  {
    name: 'crashes',
    faults: { crash: 3, crashAtCall: 4, stop: 2, gossip: 1, cut: 2, lossy: 1 },
    interval: [200, 1_500],
  },
  {
    name: 'redis',
    faults: { redisStop: 2, redisFreeze: 3, redisFull: 2, lossy: 1, crashAtCall: 1 },
    interval: [500, 2_500],
  },
  { name: 'pauses and clocks', faults: { freeze: 4, clock: 4, cut: 1, lossy: 1, crash: 1 }, interval: [200, 1_500] },
  {
    name: 'coming and going',
    faults: { join: 4, leave: 2, stop: 2, crash: 1, cut: 2, gossip: 1 },
    interval: [300, 1_500],
  },
  {
    name: 'disks',
    faults: {
      loseDisk: 1,
      copyDisk: 3,
      restoreDisk: 2,
      failDisk: 3,
      tearDisk: 2,
      cut: 3,
      crash: 1,
      crashAtCall: 2,
      stop: 2,
      redisFull: 1,
    },
    interval: [200, 1_200],
  },
  {
    name: 'snapshots',
    faults: { loseChunk: 3, freeze: 3, crash: 2, crashAtCall: 4, cut: 2, lossy: 1, join: 1 },
    interval: [100, 1_000],
  },
  {
    name: 'the log is rolled back',
    faults: { redisSave: 3, redisWipe: 1, redisRollback: 2, cut: 2, lossy: 1, gossip: 2, freeze: 1 },
    interval: [200, 2_500],
  },
  {
    name: 'two masters',
    faults: { redisSplit: 3, cut: 1, lossy: 1, gossip: 2, crash: 1, redisSave: 1, redisRollback: 1 },
    interval: [200, 2_500],
  },
  {
    name: 'everything',
    faults: { ...passing, loseChunk: 1, tearDisk: 1 },
    interval: [50, 1_000],
  },
  {
    name: 'the log is rolled back, and all else',
    faults: {
      redisSave: 3,
      redisWipe: 2,
      redisRollback: 3,
      redisSplit: 3,
      powerLoss: 1,
      saveAll: 1,
      restoreAll: 1,
      ...passing,
      crashAtCall: 6,
    },
    interval: [100, 1_500],
  },
];

/** In such a schedule every write must be answered at once, whatever the bucket does. */
export const bucketAlone: Kind = { name: 'the bucket alone', faults: { join: 1 }, interval: [1_000, 4_000] };

/** Five of 17 schedules have a bucket. The number shares no factor with those by which the seed chooses all else. */
export const hasBucket = (seed: number): boolean => seed % 17 < 5;

export function kindOf(seed: number): Kind {
  if (seed % 34 === 2) return bucketAlone;
  const [last] = kinds.slice(-1);
  const kind = seed % 2 === 0 ? last : kinds[((seed - 1) / 2) % (kinds.length - 1)];
  if (!kind) throw new Error('a seed is a whole number of 1 and more');
  return kind;
}

export const canRollBack = ({ faults }: Kind): boolean =>
  Boolean(faults.redisWipe ?? faults.redisRollback ?? faults.redisSplit);
