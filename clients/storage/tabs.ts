/** How the tabs of an app work together. Each function also works where the platform lacks its part. */
import { flashLocalItem } from './local-items.ts';

/**
 * A closing tab still commits transactions after `pagehide`, but Chromium drops its last messages on a channel.
 * @param mustArrive sends the message of such a tab through `localStorage` too, so that it may arrive twice
 */
export type TellTabs<Message> = (message: Message, options?: { readonly mustArrive: boolean }) => void;

let page: { isLeaving: boolean } | undefined;

/** Hears the other tabs until the signal ends. @returns a function that tells them */
export function joinTabs<Message>(
  name: string,
  hear: (message: Message) => void,
  signal: AbortSignal,
): TellTabs<Message> {
  if (typeof BroadcastChannel === 'undefined') return () => undefined;
  page ??= watchedPage();
  const [channel, item] = [new BroadcastChannel(name), `${name} message`];
  channel.onmessage = ({ data }) => hear(data);
  globalThis.addEventListener?.(
    'storage',
    ({ key, newValue }) => key === item && newValue && hear(JSON.parse(newValue).message),
    { signal },
  );
  // Node may end meanwhile.
  Reflect.get(channel, 'unref')?.call(channel);
  if (signal.aborted) channel.close();
  signal.addEventListener('abort', () => channel.close());
  return (message, options) => {
    // Work that was under way still concerns the others.
    const open = signal.aborted ? new BroadcastChannel(name) : channel;
    open.postMessage(message);
    if (signal.aborted) open.close();
    if (options?.mustArrive && page?.isLeaving) flashLocalItem(item, { message });
  };
}

function watchedPage(): { isLeaving: boolean } {
  const watched = { isLeaving: false };
  onLeaving((isLeaving) => {
    watched.isLeaving = isLeaving;
  });
  return watched;
}

export const hasLocks = (): boolean => globalThis.navigator?.locks !== undefined;

/** Runs work in one tab at a time. Node and pages over plain http have no Web Locks, and run it at once. */
export const exclusively = async <Result>(name: string, work: () => Promise<Result>): Promise<Result> =>
  await (hasLocks() ? navigator.locks.request(name, work) : work());

/** Tells when the page is left, and when it returns from the back/forward cache. */
export function onLeaving(listener: (isLeaving: boolean) => void): void {
  globalThis.addEventListener?.('pagehide', () => listener(true));
  globalThis.addEventListener?.('pageshow', () => listener(false));
}
