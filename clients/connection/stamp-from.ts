/** Makes an idempotency stamp from a time. It is a separate module so that the device client's first chunk omits it. */

/** How far a device's clock may be ahead of the site's, if a stamp must be made from it. */
const margin = 3_600_000;

/** The stamp of a write that was stored without one, and may have been sent at any time since it was made. */
export const stampFrom = (madeAt = 0): string => String(Math.max(0, Math.floor(madeAt - margin)));
