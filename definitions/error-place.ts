/** Finds the line of the user's code on which a definitions file has failed. */

/** @returns ` (FILE:LINE)` for the first frame of the stack, or '' if that frame is in a library */
export function placeOf({ stack = '' }: Error): string {
  const [, place] = /^ +at (?:.*? \()?(?:file:\/\/)?(\/.+:\d+):\d+\)?$/m.exec(stack) ?? [];
  return place === undefined || place.includes('/node_modules/') ? '' : ` (${place})`;
}

/** The engine's own errors do not say which field or collection they are about, so they get their place. */
export function describeFailure(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  const isOfEngine = cause instanceof TypeError || cause instanceof ReferenceError;
  return isOfEngine ? `${cause.message}${placeOf(cause)}` : cause.message;
}
