/**
 * Ids for the documents of a file that have none. Lists are sorted by `_id`, so these ids keep the order of the file.
 * A resumed import begins at a later time, and so with greater ids.
 * Source: UUIDs of version 7 with a counter, RFC 9562, sections 5.7 and 6.2.
 */

const counterBits = 12n;
const randomBits = 62;
const variant = 1n << 63n;

/** @returns a function whose ids ascend, also while the clock stands still or goes back */
export function ascendingIds(): () => string {
  let stamp = 0n;
  const randoms = randomNumbers();
  return () => {
    const now = BigInt(Date.now()) << counterBits;
    stamp = now > stamp ? now : stamp + 1n;
    const time = stamp.toString(16).padStart(15, '0');
    const random = (variant | BigInt.asUintN(randomBits, randoms.next().value)).toString(16);
    return `${time.slice(0, 8)}-${time.slice(8, 12)}-7${time.slice(12)}-${random.slice(0, 4)}-${random.slice(4)}`;
  };
}

/** Each id has random bits of its own, so that nobody can guess its neighbours. */
function* randomNumbers(): Generator<bigint, never> {
  for (;;) yield* crypto.getRandomValues(new BigUint64Array(256));
}
