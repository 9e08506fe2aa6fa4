/** Runs before the bundle in Hermes 0.12, the last VM on npm. It adds what later ones have built in, and no network. */
(() => {
  const add = (target, members) => {
    for (const name of Object.keys(members))
      Object.defineProperty(target, name, { value: members[name], writable: true, configurable: true });
  };
  function at(place) {
    return this[place < 0 ? this.length + place : place];
  }
  add(String.prototype, { at });
  add(Array.prototype, { at });
  const NativeRegExp = RegExp;
  // It has no Unicode properties, which only search needs at run time.
  function LaterRegExp(pattern, flags) {
    return new NativeRegExp(String(pattern).includes('\\p{') ? '[]' : pattern, flags);
  }
  LaterRegExp.prototype = NativeRegExp.prototype;
  const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
  const bitsOf = (text, numberOf, width) =>
    Array.from(text, (one) => numberOf(one).toString(2).padStart(width, '0')).join('');
  function TextEncoder() {
    this.encode = (text) => Uint8Array.from(unescape(encodeURIComponent(text)), (one) => one.charCodeAt(0));
  }
  function WebSocket() {
    throw new Error('offline');
  }
  add(globalThis, {
    RegExp: LaterRegExp,
    TextEncoder,
    atob: (text) =>
      bitsOf(text.replace(/=/g, ''), (one) => digits.indexOf(one), 6).replace(/.{1,8}/g, (bits) =>
        bits.length < 8 ? '' : String.fromCharCode(Number.parseInt(bits, 2)),
      ),
    btoa: (text) =>
      bitsOf(text, (one) => one.charCodeAt(0), 8).replace(
        /.{1,6}/g,
        (bits) => digits[Number.parseInt(bits.padEnd(6, '0'), 2)],
      ),
    WebSocket: Object.assign(WebSocket, { CONNECTING: 0, OPEN: 1, CLOSING: 2, CLOSED: 3 }),
    host: { request: () => new Promise(() => {}) },
    performance: { now: Date.now },
    queueMicrotask: (work) => void Promise.resolve().then(work),
    // Its timers do not wait, so only those count that would end at once.
    setTimeout: (work, milliseconds) => (milliseconds <= 50 && setImmediate(work)) || 0,
    clearTimeout() {},
    setInterval: () => 0,
    clearInterval() {},
    console: { log: print, warn: print, error: print, assert: (holds, text) => holds || print(text) },
    window: globalThis,
    self: globalThis,
  });
})();
