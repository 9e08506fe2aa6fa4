/** How the tabs of an app work together. Each function also works where the platform lacks its part. */

/** Hears the other tabs until the signal ends. @returns a function that tells them */
export function joinTabs<Message>(
  name: string,
  hear: (message: Message) => void,
  signal: AbortSignal,
): (message: Message) => void {
  if (typeof BroadcastChannel === 'undefined') return () => undefined;
  const channel = new BroadcastChannel(name);
  channel.onmessage = ({ data }) => hear(data);
  // Node may end meanwhile.
  Reflect.get(channel, 'unref')?.call(channel);
  if (signal.aborted) channel.close();
  signal.addEventListener('abort', () => channel.close());
  return (message) => {
    // Work that was under way still concerns the others.
    const open = signal.aborted ? new BroadcastChannel(name) : channel;
    open.postMessage(message);
    if (signal.aborted) open.close();
  };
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
