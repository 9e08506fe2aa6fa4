/** Notes that a client has stored something in this browser. It is only a hint, which needs no wait for the storage. */
import { localItems, setLocalItem } from './local-items.ts';

const mark = 'tideline visited';

export const hasVisited = (): boolean => localItems(mark).length > 0;

export function markVisit(): void {
  setLocalItem(mark, {});
}

/** An app that deletes its data expects nothing of the client to stay in the browser. */
export function forgetVisit(): void {
  setLocalItem(mark, undefined);
}
