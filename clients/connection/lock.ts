import { ignore } from '../../common/ignore.ts';

/** Runs asynchronous tasks one at a time, in the order of their calls. A task that fails does not stop later ones. */
export class Lock {
  #last: Promise<void> = Promise.resolve();

  /** A task must not await another task of the same lock, which would wait for it. */
  run<Result>(task: () => Result | PromiseLike<Result>): Promise<Result> {
    const result = this.#last.then(task);
    this.#last = result.then(ignore, ignore);
    return result;
  }

  /** Resolves once all tasks so far have ended. It never rejects. */
  settled(): Promise<void> {
    return this.#last;
  }
}
