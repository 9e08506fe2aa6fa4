/** One browser in virtual time, and the globals of its pages. A page that has ended hears nothing, and does nothing. */
import { setMaxListeners } from 'node:events';
import { Random } from '../../../simulation/random.ts';
import { Scheduler } from '../../../simulation/scheduler.ts';
import { Disk } from './disk.ts';
import { fetchOf, webSocketOf } from './network.ts';
import { Site } from './site.ts';

export const faultNames = ['cut', 'slow', 'lossy', 'quota'] as const;

const epoch = Date.UTC(2027, 0);
const mostEvents = 400_000;

export class World {
  readonly scheduler: Scheduler = new Scheduler(() => {
    if (this.scheduler.events > mostEvents) throw new Error('a page never rests');
  });
  readonly site = new Site();
  readonly faults = new Set<(typeof faultNames)[number]>();
  /** Each closes a WebSocket. */
  readonly cuts: (() => void)[] = [];
  /** The milliseconds that the next pushes take to arrive. */
  readonly pushDelays: number[] = [];
  readonly trace: string[] = [];
  readonly channels = new Set<{ readonly name: string; hear(data: unknown): void }>();
  readonly pages = new Set<Page>();
  readonly locks = new Map<string, Promise<unknown>>();
  readonly localStorage: Record<string, string> = Object.create({
    getItem: (name: string) => this.localStorage[name] ?? null,
    removeItem: (name: string) => Reflect.deleteProperty(this.localStorage, name),
  });
  readonly random: Random;
  readonly hasLocks: boolean;
  readonly diskMilliseconds: number;
  readonly disk: Disk;

  constructor(seed: number) {
    this.random = new Random(seed);
    this.hasLocks = this.random.chance(0.6);
    this.diskMilliseconds = this.random.pick([0.05, 0.3, 1]);
    this.disk = new Disk(this);
    this.log(`Web Locks: ${this.hasLocks}, disk: ${this.diskMilliseconds} ms`);
  }

  log(line: string): void {
    this.trace.push(`${this.scheduler.now.toFixed(1)} ${line}`);
  }
}

export class Page extends EventTarget {
  readonly name: string;
  isAlive = true;
  readonly #world: World;
  readonly #timers = new Map<number, Disposable>();
  readonly #releases: (() => void)[] = [];
  #lastTimer = 0;

  constructor(world: World, name: string) {
    super();
    this.#world = world;
    this.name = name;
    world.pages.add(this);
  }

  after(milliseconds: number, call: () => void, id = ++this.#lastTimer): number {
    this.#timers.set(
      id,
      this.#world.scheduler.after(milliseconds, () => this.isAlive && call()),
    );
    return id;
  }

  every(milliseconds: number, call: () => void, id = ++this.#lastTimer): number {
    return this.after(milliseconds, () => this.every(milliseconds, call, id) && call(), id);
  }

  end(): void {
    this.isAlive = false;
    this.#world.pages.delete(this);
    this.#world.disk.end(this, this.#world.random.chance(0.5));
    for (const release of this.#releases) release();
  }

  globals(): Record<string, unknown> {
    const world = this.#world;
    const { scheduler } = world;
    const setItem = (key: string, newValue: string) => {
      world.localStorage[key] = newValue;
      for (const page of world.pages)
        if (page !== this)
          page.after(1, () => page.dispatchEvent(Object.assign(new Event('storage'), { key, newValue })));
    };
    const localStorage = new Proxy(world.localStorage, {
      get: (items, name) => (name === 'setItem' ? setItem : Reflect.get(items, name)),
    });
    const random = new Random(world.random.below(2 ** 32));
    const clear = (id: number) => this.#timers.get(id)?.[Symbol.dispose]();
    const now = () => epoch + Math.floor(scheduler.now);
    const timeout = (milliseconds: number) => {
      const controller = new AbortController();
      this.after(milliseconds, () => controller.abort());
      return controller.signal;
    };
    const getRandomValues = (array: Uint32Array) =>
      Object.assign(
        array,
        array.map(() => random.below(2 ** 32)),
      );
    const error = (...parts: unknown[]) => world.log(`${this.name} logs ${parts.join(' ').slice(0, 200)}`);
    return {
      ...world.disk.globalsOf(this),
      ...{
        localStorage,
        clearTimeout: clear,
        clearInterval: clear,
        setImmediate: undefined,
        MessageChannel: undefined,
      },
      setTimeout: (call: () => void, milliseconds = 0) => this.after(Math.max(1, milliseconds), call),
      setInterval: (call: () => void, milliseconds: number) => this.every(milliseconds, call),
      Date: new Proxy(Date, {
        get: (target, name) => (name === 'now' ? now : Reflect.get(target, name)),
        construct: (_, [time = now()]) => new Date(time),
      }),
      performance: { now: () => scheduler.now },
      Math: Object.create(Math, { random: { value: () => random.fraction() } }),
      crypto: { getRandomValues, randomUUID: () => Buffer.from(random.bytes(16)).toString('hex') },
      AbortSignal: Object.create(AbortSignal, { timeout: { value: timeout }, any: { value: anySignal } }),
      console: { error, warn() {}, log() {} },
      navigator: { userAgent: '', locks: world.hasLocks ? { request: this.#lock } : undefined },
      // Node would keep a page in memory for the option `signal`. No connection is disposed of here.
      addEventListener: (type: string, listener: EventListener) => this.addEventListener(type, listener),
      removeEventListener: this.removeEventListener.bind(this),
      dispatchEvent: this.dispatchEvent.bind(this),
      BroadcastChannel: channelOf(world, this),
      fetch: fetchOf(world, this),
      WebSocket: webSocketOf(world, this),
    };
  }

  readonly #lock = (name: string, ...rest: (() => unknown)[]) => {
    const former = this.#world.locks.get(name) ?? Promise.resolve();
    const done = former.then(() => new Promise<void>((grant) => this.after(0.5, grant))).then(rest.at(-1));
    const ended = new Promise<void>((release) => this.#releases.push(release));
    this.#world.locks.set(name, Promise.allSettled([former, Promise.race([done, ended])]));
    return done;
  };
}

/** That of Node 20 keeps ended pages in memory. */
function anySignal(signals: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    setMaxListeners(0, signal);
    if (signal.aborted) controller.abort(signal.reason);
    else signal.addEventListener('abort', () => controller.abort(signal.reason));
  }
  return controller.signal;
}

function channelOf({ channels, random }: World, page: Page) {
  const latency = random.pick([0.2, 2, 20]);
  return class {
    readonly name: string;
    onmessage?: (event: object) => void;

    constructor(name: string) {
      this.name = name;
      channels.add(this);
    }

    hear(data: unknown): void {
      if (!page.isAlive) return;
      const event = { data: structuredClone(data) };
      page.after(latency, () => channels.has(this) && this.onmessage?.(event));
    }

    postMessage(data: unknown): void {
      if (page.isAlive) for (const other of channels) if (other !== this && other.name === this.name) other.hear(data);
    }

    close(): void {
      channels.delete(this);
    }
  };
}
