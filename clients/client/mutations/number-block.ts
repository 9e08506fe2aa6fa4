/** The numbers that a device holds in one sequence, as all its tabs find them in the storage. */

export interface TakenNumber {
  readonly number: number;
  /** That of the mutation. A retry has the same seed, and so gets the same number. */
  readonly seed: string;
  /** In milliseconds since 1970. */
  readonly takenAt: number;
}

export interface NumberBlock {
  /** The name of the device at the server. */
  readonly holder: string;
  /** Counts the refills, so that a late answer cannot bring back a number that has been used since. */
  readonly refills: number;
  readonly free: readonly number[];
  /** The numbers that mutations have got, and that the server still had as unused at the last refill. */
  readonly taken: readonly TakenNumber[];
}

/** A tab takes a number just before it stores the mutation, and may send that from memory for some seconds. */
const unstoredMilliseconds = 60_000;

export const keyOfBlock = (sequence: string): string => `numbers ${sequence}`;

/** The cast holds because only this file makes such entries. A block under another name is of no use to this device. */
export function blockIn(entry: unknown, holder: string): NumberBlock {
  const block = entry as NumberBlock | undefined;
  return block?.holder === holder ? block : { holder, refills: 0, free: [], taken: [] };
}

/** The numbers that a mutation may give, in their order. */
export const offeredTo = ({ free, taken }: NumberBlock, seed: string): readonly number[] => [
  ...taken.filter((one) => one.seed === seed).map(({ number }) => number),
  ...free,
];

export function afterTaking(block: NumberBlock, numbers: readonly number[], seed: string, now: number): NumberBlock {
  const used = new Set(numbers);
  const others = block.taken.filter(({ number }) => !used.has(number));
  return {
    ...block,
    free: block.free.filter((number) => !used.has(number)),
    taken: [...others, ...numbers.map((number) => ({ number, seed, takenAt: now }))],
  };
}

export interface Refill {
  /** The server's answer. */
  readonly unused: readonly number[];
  /** By number, the seeds of the stored mutations from before the request. */
  readonly seeds: ReadonlyMap<number, string>;
  readonly askedAt: number;
}

/** The server decides which numbers the device holds. Those of cancelled and dismissed mutations become free again. */
export function afterRefill(block: NumberBlock, { unused, seeds, askedAt }: Refill): NumberBlock {
  const recent = block.taken.filter(({ takenAt }) => takenAt > askedAt - unstoredMilliseconds);
  const takenByNumber = new Map<number, TakenNumber>();
  for (const [number, seed] of seeds) takenByNumber.set(number, { number, seed, takenAt: 0 });
  for (const one of recent) takenByNumber.set(one.number, one);
  return {
    holder: block.holder,
    refills: block.refills + 1,
    free: unused.filter((number) => !takenByNumber.has(number)),
    taken: unused.flatMap((number) => takenByNumber.get(number) ?? []),
  };
}
