/** The numbers of a benchmark. */

/** The median: for an even count, the mean of the two values in the middle. NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

/** Formats a number for people: three significant digits, and separated thousands. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '–';
  if (value < 0) return `-${formatNumber(-value)}`;
  const digits = value >= 100 || value === 0 ? 0 : Math.max(0, 2 - Math.floor(Math.log10(value)));
  const scale = 10 ** (Math.floor(Math.log10(value)) - 2);
  const rounded = value >= 1000 ? Math.round(value / scale) * scale : value;
  return rounded.toLocaleString('en-US', { maximumFractionDigits: digits });
}
