/** Safari has `AbortSignal.timeout` from version 16, and `any` from 17.4. React Native 0.85 has only `aborted`. */

/** Ends with the first of the signals. End one of them after the work: until then, the others keep a listener. */
export function anySignal(signals: readonly AbortSignal[]): AbortSignal {
  // Node warns of many listeners on one signal, and its own function needs none.
  if (typeof AbortSignal.any === 'function') return AbortSignal.any([...signals]);
  const joined = new AbortController();
  const end = () => {
    for (const signal of signals) signal.removeEventListener('abort', end);
    joined.abort(signals.find(({ aborted }) => aborted)?.reason);
  };
  for (const signal of signals) signal.addEventListener('abort', end);
  if (signals.some(({ aborted }) => aborted)) end();
  return joined.signal;
}

export function timeoutSignal(milliseconds: number): AbortSignal {
  // Node throws for a fraction.
  if (typeof AbortSignal.timeout === 'function') return AbortSignal.timeout(Math.ceil(milliseconds));
  const limit = new AbortController();
  setTimeout(() => limit.abort(), milliseconds);
  return limit.signal;
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw reasonOf(signal);
}

/** Stops waiting for work that takes no signal, or may ignore it, as the body from an app's own `fetch` may. */
export function unlessAborted<Value>(read: Promise<Value>, signal: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(reasonOf(signal));
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    void read.then(resolve, reject).then(() => signal.removeEventListener('abort', abort));
  });
}

/** A reason for aborts that are frequent. Without one, a browser makes an exception with a stack trace each time. */
export const plainAbort = Object.assign(new Error('it was aborted'), { name: 'AbortError' });

const reasonOf = ({ reason }: AbortSignal): unknown => reason ?? plainAbort;
