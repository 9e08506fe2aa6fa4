/** The timer functions of Node and browsers, on the virtual timers of one process. */
import type { Timers } from '../../../replica/environment/timers.ts';

type Call = (...values: unknown[]) => void;

/** Node and browsers fire a timer with a longer delay at once. */
const longestDelay = 2 ** 31 - 1;

export class Timeout {
  readonly #start: () => Disposable;
  #running: Disposable | undefined;

  constructor(timers: Timers, call: () => void, milliseconds: number, repeats: boolean) {
    const delay = milliseconds >= 1 && milliseconds <= longestDelay ? milliseconds : 1;
    this.#start = () =>
      timers.after(delay, () => {
        if (repeats) this.refresh();
        call();
      });
    this.#running = this.#start();
  }

  refresh(): this {
    this.#running?.[Symbol.dispose]();
    this.#running &&= this.#start();
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  [Symbol.dispose](): void {
    this.#running?.[Symbol.dispose]();
    this.#running = undefined;
  }
}

export function timerFunctions(timers: Timers) {
  const starter =
    (repeats: boolean) =>
    (call: Call, milliseconds = 0, ...values: unknown[]) =>
      new Timeout(timers, () => call(...values), milliseconds, repeats);
  // Node's own timers are disposable, too.
  const clear = (timeout?: Partial<Disposable>) => timeout?.[Symbol.dispose]?.();
  return { setTimeout: starter(false), setInterval: starter(true), clearTimeout: clear, clearInterval: clear };
}

/** `AbortSignal.timeout` */
export function timeoutSignal(timers: Timers, milliseconds: number): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  timers.after(milliseconds, abort);
  return controller.signal;
}

/** `setTimeout` of `node:timers/promises` */
export function sleep(timers: Timers, milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(new DOMException('The operation was aborted', 'AbortError'));
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    timers.after(Math.max(1, milliseconds), () => {
      signal?.removeEventListener('abort', abort);
      resolve();
    });
  });
}

const RealDate = Date;

export const dateClass = (now: () => number): DateConstructor =>
  new Proxy(RealDate, {
    get: (target, name) => (name === 'now' ? now : Reflect.get(target, name)),
    construct: (target, values, subclass) => Reflect.construct(target, values.length > 0 ? values : [now()], subclass),
  });
