/** A context with the globals of React Native and no others. platform.js adds React Native's own polyfills. */
import { createContext, runInContext } from 'node:vm';
import { WebSocket } from 'ws';
import type { SqliteHandle } from '../../../../clients/client/sqlite.ts';

/** app.js */
export interface App {
  hook(): string;
  newId(): string;
  sqliteStorage(handle: SqliteHandle): unknown;
  open(url: string, token: string, handle: SqliteHandle, isEncrypted: boolean): void;
  entries(): Promise<string>;
  synced(): Promise<void>;
  close(): Promise<void>;
  waiting(): number;
  post(path: string): Promise<string>;
  execute(text: string, variables?: string): Promise<string>;
  addFile(bytes: string, filename: string): Promise<string>;
  fetchAgain(id: string): Promise<string>;
  watchInApollo(text: string, listener: (data: string) => void): void;
}

/** V8 has these. The Hermes of React Native 0.81 does not: include/hermes/VM/PredefinedStrings.def in its source. */
const notInHermes = `
  Array.prototype.toSorted Array.fromAsync String.prototype.isWellFormed String.prototype.toWellFormed
  Object.groupBy Map.groupBy Promise.withResolvers Set.prototype.union Set.prototype.intersection Set.prototype.difference
  Intl.Segmenter Intl.ListFormat Intl.PluralRules Intl.RelativeTimeFormat Intl.DisplayNames Intl.Locale
  Iterator FinalizationRegistry SharedArrayBuffer Atomics WebAssembly`;

async function request(url: string, init: RequestInit) {
  const response = await fetch(url, init);
  const responseHeaders = Array.from(response.headers, ([name, value]) => `${name}: ${value}`).join('\r\n');
  const isFile = response.headers.has('content-disposition');
  const body = isFile
    ? { bytes: [...new Uint8Array(await response.arrayBuffer())] }
    : { responseText: await response.text() };
  return { status: response.status, responseHeaders, ...body };
}

/** @param before runs before the bundle */
export function startApp(bundle: string, before = ''): App & Disposable {
  const timers = new Set<NodeJS.Timeout>();
  // A timer is a number there.
  const numbered = (start: (work: () => void, milliseconds: number) => NodeJS.Timeout) => {
    return (work: () => void, milliseconds: number) => {
      const timer = start(work, milliseconds);
      timers.add(timer);
      return Number(timer);
    };
  };
  const context = createContext({
    ...{ setTimeout: numbered(setTimeout), setInterval: numbered(setInterval), clearTimeout, clearInterval },
    ...{ queueMicrotask, console, TextEncoder, atob, btoa, WebSocket },
    performance: { now: () => performance.now() },
    host: { request },
  });
  const deletions = notInHermes.replace(/\S+/g, 'delete globalThis.$&;');
  runInContext(`${deletions} globalThis.window = globalThis.self = globalThis; ${before}`, context);
  runInContext(bundle, context, { filename: 'bundle.js' });
  return { ...context.app, [Symbol.dispose]: () => timers.forEach(clearTimeout) };
}
