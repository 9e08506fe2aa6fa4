/** Checks of stored data that no live query covers. */
import { ignore } from '../../common/ignore.ts';
import type { Connection } from './connection.ts';

const roundMilliseconds = 300_000;

/** Begins a round now, for each user who signs in, after each lost connection, and from time to time. */
export function inRounds(
  connection: Connection,
  work: (round: AbortSignal) => Promise<void>,
  ended: AbortSignal,
): void {
  if (ended.aborted) return;
  const { status } = connection;
  let round = new AbortController();
  const begin = () => {
    round.abort();
    round = new AbortController();
    // Without an answer, the data stays until the next round.
    work(round.signal).catch(ignore);
  };
  let wasConnected = status.get().isConnected;
  const unsubscribe = status.subscribe(() => {
    const isBack = !wasConnected && status.get().isConnected;
    wasConnected = status.get().isConnected;
    if (isBack) begin();
  });
  const timer = setInterval(begin, roundMilliseconds);
  // Node may end meanwhile.
  Object(timer).unref?.();
  connection.onUser(begin, ended);
  begin();
  ended.addEventListener('abort', () => {
    clearInterval(timer);
    unsubscribe();
    round.abort();
  });
}
