/** Notes that a client has started in this browser. It is only a hint, which needs no wait for the storage. */
import { localItems, setLocalItem } from './local-items.ts';

const mark = 'tideline visited';

/** @returns whether this is the first call in this browser; false without `localStorage` */
export const markFirstVisit = (): boolean => localItems(mark).length === 0 && setLocalItem(mark, {});

/** An app that deletes its data expects nothing of the client to stay in the browser. */
export function forgetVisit(): void {
  setLocalItem(mark, undefined);
}
