/**
 * Virtual time. Events run in the order of their time; events of the same time run in the order of their
 * creation. Before the next event, all promises run until only another event can resume them. So a run depends on
 * nothing but its events.
 *
 * The scheduler awaits an immediate between two events: Node runs it only when no microtask is left, and code in a
 * simulation waits only for promises and events.
 */

class Event implements Disposable {
  readonly at: number;
  readonly sequence: number;
  call: (() => void) | undefined;

  constructor(at: number, sequence: number, call: () => void) {
    this.at = at;
    this.sequence = sequence;
    this.call = call;
  }

  [Symbol.dispose](): void {
    this.call = undefined;
  }
}

/** Immediates that wait at once. Node runs microtasks between them, too, and polls for I/O only once for all. */
const immediates = 32;

export class Scheduler {
  /** Milliseconds since the simulation began. */
  now = 0;
  events = 0;
  readonly #heap: Event[] = [];
  readonly #afterEach: () => void;
  #made = 0;

  /** @param afterEach called after each event and its promises. An error from it ends `run`. */
  constructor(afterEach: () => void) {
    this.#afterEach = afterEach;
  }

  /** Calls once after the given time, unless it is disposed before. */
  after(milliseconds: number, call: () => void): Disposable {
    const event = new Event(this.now + Math.max(0, milliseconds), this.#made++, call);
    this.#push(event);
    return event;
  }

  /**
   * Runs events until `done` returns true, or until the given time has passed.
   * @returns whether `done` returned true
   */
  run(done: () => boolean, milliseconds: number): Promise<boolean> {
    const end = this.now + milliseconds;
    return new Promise((resolve, reject) => {
      let isOver = false;
      const step = () => {
        if (isOver) return;
        try {
          const outcome = this.#step(done, end);
          isOver = outcome !== undefined;
          if (outcome === undefined) setImmediate(step);
          else resolve(outcome);
        } catch (error) {
          isOver = true;
          reject(error);
        }
      };
      for (let count = 0; count < immediates; count += 1) setImmediate(step);
    });
  }

  /** Runs one event. @returns the outcome of the run if it is over instead */
  #step(done: () => boolean, end: number): boolean | undefined {
    this.#afterEach();
    if (done()) return true;
    if (this.runNext(end)) return undefined;
    this.now = end;
    return false;
  }

  /** @returns false if no event is due by the given time */
  runNext(end = Number.POSITIVE_INFINITY): boolean {
    const event = this.#pop(end);
    if (!event) return false;
    this.now = event.at;
    this.events += 1;
    event.call?.();
    return true;
  }

  /** The next event that is not disposed. */
  #pop(end: number): Event | undefined {
    for (;;) {
      const [first] = this.#heap;
      if (!first || first.at > end) return undefined;
      const last = this.#heap.pop();
      if (last && last !== first) {
        this.#heap[0] = last;
        this.#sink();
      }
      if (first.call) return first;
    }
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let index = heap.push(event) - 1;
    while (index > 0) {
      const parent = (index - 1) >>> 1;
      const above = heap[parent];
      if (!above || isBefore(above, event)) break;
      heap[index] = above;
      index = parent;
    }
    heap[index] = event;
  }

  /** Moves the first event of the heap down to its place. */
  #sink(): void {
    const heap = this.#heap;
    const [event] = heap;
    if (!event) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      const [left, right] = [heap[child], heap[child + 1]];
      if (!left) break;
      if (right && isBefore(right, left)) child += 1;
      const least = heap[child];
      if (!least || isBefore(event, least)) break;
      heap[index] = least;
      index = child;
    }
    heap[index] = event;
  }
}

const isBefore = (a: Event, b: Event): boolean => a.at < b.at || (a.at === b.at && a.sequence < b.sequence);
