/** Makes a stamp from a time. The device client needs that only in its second chunk, so it has a module (V98). */

/** How far a device's clock may be ahead of the site's, if a stamp must be made from it. */
const margin = 3_600_000;

/** The stamp of a write that was stored without one, and may have been sent at any time since it was made. */
export const stampFrom = (madeAt = 0): string => String(Math.max(0, Math.floor(madeAt - margin)));
