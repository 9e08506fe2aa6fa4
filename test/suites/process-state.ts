/** What a test file must leave as it was, if the next one runs in the same process. */

/** Libraries add globals of their own as they load, so of new ones only these count: code looks for them. */
const ofBrowsers = [
  'window',
  'self',
  'document',
  'location',
  'navigator',
  'addEventListener',
  'indexedDB',
  'localStorage',
  'sessionStorage',
  'WebSocket',
  'EventSource',
];

/** Node's getter of `localStorage` prints a warning, so it is compared without a call. */
function globalOf(name: string): unknown {
  const getter = name === 'localStorage' ? Object.getOwnPropertyDescriptor(globalThis, name)?.get : undefined;
  return getter ?? Reflect.get(globalThis, name);
}

/** @returns a function that names what has changed since */
export function watchProcess(): () => readonly string[] {
  const names = [...Object.getOwnPropertyNames(globalThis).filter((name) => !name.startsWith('_')), ...ofBrowsers];
  // Fake timers replace globals, too.
  const read = (): Readonly<Record<string, unknown>> => ({
    ...Object.fromEntries(names.map((name) => [name, globalOf(name)])),
    'Date.now': Date.now,
    'performance.now': performance.now,
    'Math.random': Math.random,
    'the working folder': process.cwd(),
    'the user': process.geteuid?.(),
  });
  const before = read();
  return () => Object.entries(read()).flatMap(([name, value]) => (Object.is(value, before[name]) ? [] : [name]));
}
