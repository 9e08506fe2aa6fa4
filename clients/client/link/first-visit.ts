/** A hint that needs no wait for the storage. It decides only when a request leaves, never whether its answer shows. */
import { localItems, setLocalItem } from '../../storage/local-items.ts';

const mark = 'tideline visited';

/** Is true at the first call in this browser, and never without `localStorage`. */
export const isFirstVisit = (): boolean => localItems(mark).length === 0 && setLocalItem(mark, {});
