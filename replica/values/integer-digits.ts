/** Whether an integer in a request, as JSON or as a literal of GraphQL, survives as a double. */

/** True if a double holds the integer exactly, or if JavaScript itself prints that double with these digits. */
export function keepsDigits(integer: string): boolean {
  const number = Number(integer);
  return !Number.isFinite(number) || String(number) === integer || BigInt(number) === BigInt(integer);
}

export const lostDigits = (integer: string): string =>
  `the integer ${integer.length > 40 ? `${integer.slice(0, 40)}…` : integer} would lose digits: write {"$int64": "…"} or {"$uint64": "…"}, or a float with an exponent`;
