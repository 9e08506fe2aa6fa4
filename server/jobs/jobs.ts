/** The jobs of a server: work outside of requests, which one replica of the site does at a time. */
import { setMaxListeners } from 'node:events';
import { type LeaseOptions, type Work, whileLeased } from './lease.ts';

export class Jobs {
  readonly #options: LeaseOptions;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>[] = [];

  constructor(options: LeaseOptions) {
    this.#options = options;
    // Each job listens to it.
    setMaxListeners(0, this.#stop.signal);
  }

  /** Aborted once the jobs stop. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** @param name that of the lease, with its kind first: `sink:mail` */
  run(name: string, work: Work): void {
    this.#running.push(whileLeased(this.#options, name, work, this.#stop.signal));
  }

  /** For work that every replica may do, and that never rejects. It takes no lease. */
  runHere(work: Work): void {
    void work(this.#stop.signal);
  }

  /** Like `runHere`, for work that writes to the data folder: `close` waits for it. */
  runOnFolder(work: Work): void {
    this.#running.push(work(this.#stop.signal));
  }

  /** Stops the jobs, and hands them over to the other replicas. */
  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#running);
  }
}
