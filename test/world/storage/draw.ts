/** What the schedules and the navigations share when they draw faults of a device's storage. */
import { Random } from '../../simulation/random.ts';
import { type StorageFault, storageFaults } from './disk.ts';

/** Which seeds have faults of the storage. */
export const storageModes = ['none', 'half', 'all'] as const;
export type StorageMode = (typeof storageModes)[number];
export const defaultStorageMode: StorageMode = 'half';

/** The steps around such faults have higher numbers. */
export const lastNumberBeforeStorage = 300;

export interface Breakdown {
  readonly fault: StorageFault;
  readonly reach: 'one tab' | 'all tabs';
  /** With `page load`, the affected tabs open anew, so that their first call meets the fault. */
  readonly onset: 'now' | 'page load';
}

/** A stream of its own leaves the other steps of a seed as they are. @returns undefined if the seed has no such faults */
export function storageRandomOf(seed: number, mode: StorageMode): Random | undefined {
  const random = new Random(seed + 2 ** 40);
  const isInHalf = random.chance(0.5);
  return { none: undefined, half: isInHalf ? random : undefined, all: random }[mode];
}

export function drawBreakdown(random: Random): Breakdown {
  const fault = random.pick(storageFaults);
  const reach = random.chance(0.6) ? 'all tabs' : 'one tab';
  return { fault, reach, onset: fault === 'is blocked' || random.chance(0.25) ? 'page load' : 'now' };
}

/** The option that a replay of these steps needs, whichever mode has drawn them. */
export const storageOptionOf = (steps: readonly { readonly number: number }[]): string =>
  steps.some(({ number }) => number > lastNumberBeforeStorage) ? '--storage all ' : '';
