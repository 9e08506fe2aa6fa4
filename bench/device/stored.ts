/** Clients store in the background, Zero up to 1.5 s later, and no API says when they are done. */
import type { Page } from 'playwright-core';

/** A script that must run before those of the page. */
export const watchStorage = `{
  let [open, last] = [0, 0];
  const { transaction } = IDBDatabase.prototype;
  IDBDatabase.prototype.transaction = function (...args) {
    const made = transaction.apply(this, args);
    open += 1;
    for (const end of ['complete', 'abort']) made.addEventListener(end, () => ([open, last] = [open - 1, Date.now()]));
    return made;
  };
  globalThis.isStored = (since) => open === 0 && Date.now() > Math.max(last + 300, since + 1600);
}`;

export const untilStored = (page: Page): Promise<unknown> =>
  page.waitForFunction(`isStored(${Date.now()})`, undefined, { polling: 100, timeout: 0 });
