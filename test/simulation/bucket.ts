/**
 * The simulated bucket. It keeps the promise of replica/log/bucket.ts, and no more: a request that fails may have taken
 * effect, or may take effect much later, and a listing is not atomic.
 */
import { BucketUnavailableError } from '../../common/errors.ts';
import type { Bucket, BucketObject } from '../../replica/log/bucket.ts';
import { never } from './connection.ts';
import { beginningMilliseconds } from './machine.ts';
import type { Process } from './process.ts';
import type { Random, Span } from './random.ts';
import type { Scheduler } from './scheduler.ts';

/** How the bucket behaves. The probabilities are per request. */
export interface BucketConditions {
  /** One way, in milliseconds. */
  latency: Span;
  /** `refuses`: each request fails at once. `silent`: each one fails at its deadline. */
  away: 'refuses' | 'silent' | undefined;
  lostAnswers: number;
  /** Requests that the bucket performs only after they have failed. */
  lateRequests: number;
}

export const goodBucket = (): BucketConditions => ({
  latency: [0.5, 5],
  away: undefined,
  lostAnswers: 0,
  lateRequests: 0,
});

interface Stored {
  readonly bytes: Uint8Array;
  readonly modifiedAtMilliseconds: number;
  /** What readers get after the schedule has lost or damaged the object. */
  readonly harmed?: { readonly bytes: Uint8Array | undefined };
}

export interface BucketParts {
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** Called in the step in which a put or a delete takes effect. */
  readonly changed: (change: 'put' | 'delete', keys: readonly string[]) => void;
}

/** Longer than a process may take to stop. */
const deadlineMilliseconds = 8_000;
const lateMilliseconds: Span = [500, 8_000];
const keysOfPage = 20;

export class SimulatedBucket {
  readonly address: string;
  readonly conditions = goodBucket();
  readonly #parts: BucketParts;
  readonly #objects = new Map<string, Stored>();

  constructor(address: string, parts: BucketParts) {
    this.address = address;
    this.#parts = parts;
  }

  /** The keys that replicas have put and not deleted, whatever the schedule did to their objects. */
  get keys(): readonly string[] {
    return [...this.#objects.keys()];
  }

  /** An object as it was put. */
  original(key: string): Uint8Array | undefined {
    return this.#objects.get(key)?.bytes;
  }

  lose(key: string): void {
    this.#harm(key, undefined);
  }

  /** Changes one byte of an object. */
  damage(key: string): void {
    const { random } = this.#parts;
    const bytes = Uint8Array.from(this.original(key) ?? []);
    const at = random.below(bytes.length);
    bytes[at] = (bytes[at] ?? 0) ^ (1 + random.below(255));
    this.#harm(key, bytes);
  }

  /** No listing has such an object, so no replica deletes it. */
  isLost(key: string): boolean {
    return this.#shown(key) === undefined;
  }

  /** Brings back all lost and damaged objects, as an operator does from the versions of a bucket. */
  repair(): void {
    for (const [key, { harmed: _, ...stored }] of this.#objects) this.#objects.set(key, stored);
  }

  /** The port of a process. */
  over(process: Process): Bucket {
    const page = (prefix: string, after: string) => this.#request(process, () => this.#page(prefix, after));
    return {
      address: this.address,
      put: (key, bytes) => this.#request(process, () => this.#put(key, bytes)),
      get: (key) => this.#request(process, () => this.#shown(key)),
      delete: (keys) => this.#request(process, () => this.#delete(keys)),
      async *list(prefix) {
        for (let after: string | undefined = ''; after !== undefined;) {
          const objects: readonly BucketObject[] = await page(prefix, after);
          yield* objects;
          after = objects[keysOfPage - 1]?.key;
        }
      },
    };
  }

  /** A port for checks: it only reads, takes no time, and has each object as it was put. @param read gets each key */
  unharmed(read: (key: string) => void = () => {}): Bucket {
    const objects = this.#objects;
    const refuse = () => Promise.reject(new Error('a check changes nothing'));
    return {
      address: this.address,
      put: refuse,
      delete: refuse,
      get: async (key) => {
        read(key);
        return this.original(key);
      },
      async *list(prefix) {
        for (const [key, { bytes, modifiedAtMilliseconds }] of objects)
          if (key.startsWith(prefix)) yield { key, bytes: bytes.length, modifiedAtMilliseconds };
      },
    };
  }

  #harm(key: string, bytes: Uint8Array | undefined): void {
    const stored = this.#objects.get(key);
    if (stored) this.#objects.set(key, { ...stored, harmed: { bytes } });
  }

  #shown(key: string): Uint8Array | undefined {
    const stored = this.#objects.get(key);
    return (stored?.harmed ?? stored)?.bytes;
  }

  #put(key: string, bytes: Uint8Array): void {
    const { scheduler, changed } = this.#parts;
    this.#objects.set(key, { bytes, modifiedAtMilliseconds: Math.floor(beginningMilliseconds + scheduler.now) });
    changed('put', [key]);
  }

  #delete(keys: readonly string[]): void {
    for (const key of keys) this.#objects.delete(key);
    this.#parts.changed('delete', keys);
  }

  #page(prefix: string, after: string): readonly BucketObject[] {
    const objects: BucketObject[] = [];
    for (const [key, { modifiedAtMilliseconds }] of this.#objects) {
      const bytes = key > after && key.startsWith(prefix) ? this.#shown(key) : undefined;
      if (bytes) objects.push({ key, bytes: bytes.length, modifiedAtMilliseconds });
    }
    return objects.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, keysOfPage);
  }

  #request<Answer>(process: Process, perform: () => Answer): Promise<Answer> {
    const { scheduler, random } = this.#parts;
    const { latency, away, lostAnswers, lateRequests } = this.conditions;
    if (!process.isAlive) return never();
    const goesOut = process.calls();
    return new Promise((resolve, reject) => {
      const fail = (milliseconds: number, problem: string) =>
        scheduler.after(milliseconds, () =>
          process.deliver(() => reject(new BucketUnavailableError(`${this.address}: ${problem}`))),
        );
      if (away === 'silent') fail(deadlineMilliseconds, 'no answer in time');
      if (away === 'refuses') fail(random.within(latency), 'the connection was refused');
      if (away || !goesOut) return;
      const there = random.within(latency);
      const back = random.within(latency);
      const late = random.chance(lateRequests) ? random.within(lateMilliseconds) : 0;
      const isAnswered = late === 0 && !random.chance(lostAnswers);
      if (!isAnswered) fail(there + back, 'the connection was reset');
      scheduler.after(there + late, () => {
        const answer = perform();
        if (isAnswered) scheduler.after(back, () => process.deliver(() => resolve(answer)));
      });
    });
  }
}
