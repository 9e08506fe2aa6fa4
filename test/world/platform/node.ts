/** Gives Node the time, randomness and network of a world. Servers, libraries and the test itself then live in it. */
import nodeCrypto from 'node:crypto';
import { getEventListeners } from 'node:events';
import { Agent } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import promisedTimers from 'node:timers/promises';
import { createDeflateRaw } from 'node:zlib';
import type { Page } from './page.ts';
import { Replacements } from './replacements.ts';
import { sleep } from './timers.ts';
import type { VirtualTime } from './virtual-time.ts';

/** @param page lends its globals to the whole process */
export function takeOverNode(page: Page, time: VirtualTime): Replacements {
  const replacements = new Replacements();
  const own = page.globals;
  const { setTimeout, setInterval, clearTimeout, clearInterval, fetch } = own;
  const { addEventListener, removeEventListener, dispatchEvent, BroadcastChannel, WebSocket } = own;
  replacements.replace(Date, { now: own.Date.now });
  replacements.replace(globalThis, { setTimeout, setInterval, clearTimeout, clearInterval, fetch, Date: own.Date });
  replacements.set(globalThis, { addEventListener, removeEventListener, dispatchEvent, BroadcastChannel, WebSocket });
  // Node has Web Locks, which would outlast the world.
  replacements.set(globalThis, { navigator: undefined, WeakRef: StrongRef });
  replacements.replace(performance, own.performance);
  replacements.replace(AbortSignal, { timeout: own.AbortSignal.timeout });
  replacements.replace(promisedTimers, {
    setTimeout: (milliseconds = 0, value?: unknown, options?: { signal?: AbortSignal }) =>
      sleep(page.process.timers, milliseconds, options?.signal).then(() => value),
  });
  replacements.replace(Math, { random: own.Math.random });
  replacements.replace(crypto, own.crypto);
  replacements.replace(nodeCrypto, {
    randomUUID: own.crypto.randomUUID,
    randomBytes: (count: number) => own.crypto.getRandomValues(Buffer.alloc(count)),
  });
  const connect = ({ port }: { port: number | string }) => page.connect(Number(port));
  replacements.replace(net, { connect });
  replacements.replace(Agent.prototype, { createConnection: connect });
  awaitWebCrypto(replacements, time);
  compressAtOnce(replacements);
  releaseJoinedSignals(replacements);
  syncBuiltinESMExports();
  return replacements;
}

const RealWeakRef = WeakRef;

/** The garbage collector must not decide which cache is hit. */
class StrongRef<Target> {
  readonly #target: Target;

  constructor(target: Target) {
    this.#target = target;
  }

  deref(): Target {
    return this.#target;
  }
}

/**
 * Node keeps a joined signal in memory until it aborts or has no listener. A page ends without closing its client, so
 * its signals would keep the whole world.
 */
function releaseJoinedSignals(replacements: Replacements): void {
  const { any } = AbortSignal;
  const joined: WeakRef<AbortSignal>[] = [];
  replacements.set(AbortSignal, {
    any(signals: AbortSignal[]) {
      const signal = any(signals);
      joined.push(new RealWeakRef(signal));
      return signal;
    },
  });
  replacements.defer(() => {
    for (const signal of joined.flatMap((one) => one.deref() ?? []))
      for (const listener of getEventListeners(signal, 'abort')) signal.removeEventListener('abort', listener);
  });
}

function awaitWebCrypto(replacements: Replacements, time: VirtualTime): void {
  for (const name of ['sign', 'verify', 'encrypt', 'decrypt', 'digest', 'generateKey', 'exportKey'] as const) {
    const original = crypto.subtle[name];
    const awaited = (...values: unknown[]) => time.outside(() => Reflect.apply(original, crypto.subtle, values));
    replacements.replace(crypto.subtle, { [name]: awaited });
  }
}

/** The native part of Node's zlib streams. */
interface ZlibHandle {
  init(...values: unknown[]): unknown;
  writeSync(...values: unknown[]): void;
}

const zlibHandle: ZlibHandle = Object.getPrototypeOf(Reflect.get(createDeflateRaw(), '_handle'));

/** Streams compress in other threads, and would end in any order. */
function compressAtOnce(replacements: Replacements): void {
  const { init } = zlibHandle;
  const callbacks = new WeakMap<ZlibHandle, () => void>();
  replacements.set(zlibHandle, {
    init(this: ZlibHandle, ...values: unknown[]) {
      for (const value of values) if (typeof value === 'function') callbacks.set(this, () => value.call(this));
      return init.apply(this, values);
    },
    write(this: ZlibHandle, ...values: unknown[]) {
      this.writeSync(...values);
      process.nextTick(() => callbacks.get(this)?.());
    },
  });
}
