/** What the pages of one browser share: its clock, channels, Web Locks and `localStorage`. */

import { MachineClock } from '../../simulation/machine.ts';
import type { Process } from '../../simulation/process.ts';
import type { Scheduler } from '../../simulation/scheduler.ts';
import type { Wiretap } from '../network/wiretap.ts';

export interface BrowserPage extends EventTarget {
  readonly process: Process;
  readonly ended: Promise<void>;
}

export class Browser {
  readonly clock: MachineClock;
  readonly pages = new Set<BrowserPage>();
  readonly localItems: Record<string, string> = {};
  /** The header that the browser adds to each request and upgrade. */
  cookie: string | undefined;
  /** Pages over plain http have none. */
  hasLocks = true;
  /** React Native has no web streams, so its `fetch` gives whole responses. */
  hasStreams = true;
  channelMilliseconds = 1;
  /** Hears the pages that open after it is set. */
  wiretap: Wiretap | undefined;
  readonly #channels = new Set<{ readonly name: string; hear(data: unknown): void }>();
  readonly #locks = new Map<string, Promise<unknown>>();

  constructor(scheduler: Scheduler) {
    this.clock = new MachineClock(scheduler, 1);
  }

  announce(type: 'online' | 'offline' | 'focus'): void {
    for (const page of this.pages) page.process.deliver(() => page.dispatchEvent(new Event(type)));
  }

  localStorageOf(page: BrowserPage): object {
    const items = this.localItems;
    const change = (key: string, newValue: string | null) => {
      if (!page.process.isAlive || (items[key] ?? null) === newValue) return;
      if (newValue === null) delete items[key];
      else items[key] = newValue;
      for (const other of this.pages) {
        const event = Object.assign(new Event('storage'), { key, newValue });
        if (other !== page) other.process.timers.after(1, () => other.dispatchEvent(event));
      }
    };
    const methods = {
      getItem: (key: string) => items[key] ?? null,
      setItem: change,
      removeItem: (key: string) => change(key, null),
    };
    return new Proxy(items, { get: (_, name) => Reflect.get(methods, name) ?? Reflect.get(items, name) });
  }

  locksOf({ process, ended }: BrowserPage): object | undefined {
    const request = (name: string, ...rest: (() => unknown)[]) => {
      const former = this.#locks.get(name) ?? Promise.resolve();
      const done = former.then(() => process.sleep(0.5)).then(rest.at(-1));
      this.#locks.set(name, Promise.allSettled([former, Promise.race([done, ended])]));
      return done;
    };
    return this.hasLocks ? { request } : undefined;
  }

  channelClassOf({ process }: BrowserPage): new (name: string) => EventTarget {
    const channels = this.#channels;
    const { channelMilliseconds } = this;
    return class extends EventTarget {
      readonly name: string;
      onmessage?: (event: Event) => void;

      constructor(name: string) {
        super();
        this.name = name;
        this.addEventListener('message', (event) => this.onmessage?.(event));
        channels.add(this);
      }

      hear(data: unknown): void {
        if (!process.isAlive) return;
        const event = Object.assign(new Event('message'), { data: structuredClone(data) });
        process.timers.after(channelMilliseconds, () => channels.has(this) && this.dispatchEvent(event));
      }

      postMessage(data: unknown): void {
        if (!process.isAlive) return;
        for (const other of channels) if (other !== this && other.name === this.name) other.hear(data);
      }

      close(): void {
        channels.delete(this);
      }
    };
  }
}
