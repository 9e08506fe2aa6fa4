/** The events of the network, which browsers have and Node has not. */
import { setMaxListeners } from 'node:events';

const events = new EventTarget();
// Each open database listens, and all pages of a test file share this target.
setMaxListeners(0, events);
globalThis.addEventListener ??= events.addEventListener.bind(events);
globalThis.removeEventListener ??= events.removeEventListener.bind(events);

/** Ends the pauses of all connections. */
export const announceOnline = (): void => void events.dispatchEvent(new Event('online'));

/** Ends what all connections have under way. */
export const announceOffline = (): void => void events.dispatchEvent(new Event('offline'));
