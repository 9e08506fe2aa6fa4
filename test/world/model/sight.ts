/** What a user can have seen of a row, by the results that the app received. */
import type { Name, Screen, Sight, View, Write } from './journal.ts';
import { maybe, no, type Truth, truthOf, whichever, yes } from './truth.ts';

/** A device that answers a list has all its rows, so it also shows that a row is absent. */
const tellsOf = ({ screen }: View, row: Name): boolean =>
  screen.rows.has(row) || (screen.device !== undefined && screen.asksFor(row));

/**
 * Whether the user's version of a row includes a write. For a row on the screen, the answer that showed it decides.
 * Any other row is at most as new as the device's last contact with a server.
 */
export function includes({ views, contactAt }: Sight, row: Name, write: Write): Truth {
  const hasWrite = ({ screen }: View) => screen.receipts.has(write.number);
  const latest = views.filter((view) => view.isLatest && tellsOf(view, row));
  if (latest.length > 0) return whichever(...latest.map((view) => truthOf(hasWrite(view))));
  if (views.every(hasWrite)) return yes;
  return write.arrivals.some(({ at }) => at <= contactAt) ? maybe : no;
}

/** A write that arrives within this time was made online. */
const promptMilliseconds = 2_000;

function isOnlineWrite({ at, queued, arrivals }: Write): boolean {
  const resets = queued?.lineResetTimes;
  if (resets === undefined) return false;
  const prompt = arrivals.filter((arrival) => arrival.at <= at + promptMilliseconds);
  return prompt.some((arrival) => !resets.some((reset) => at < reset && reset < arrival.at));
}

/** conflicts.md: a row that was never loaded counts as seen up to the last contact. "Online, that is now." */
export function mayReplaceOnline(write: Write, row: Name, other: Write): boolean {
  const wasShown = write.queued?.before.views.some((view) => tellsOf(view, row));
  return !wasShown && isOnlineWrite(write) && other.arrivals.some(({ at }) => at <= write.at);
}

/** The answer in which the writer had the row on the screen. An answer of the device goes before one of the server. */
export function screenWith({ queued }: Write, row: Name): Screen | undefined {
  const views = queued?.before.views.filter(({ isLatest, screen }) => isLatest && screen.rows.has(row)) ?? [];
  const screens = views.map(({ screen }) => screen);
  return screens.find(({ device }) => device !== undefined) ?? screens[0];
}
