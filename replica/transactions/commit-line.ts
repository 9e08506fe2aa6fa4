/** P97. Commits follow each other: while a large one takes several turns of the event loop, later ones wait. */
import type { Timers } from '../environment/timers.ts';
import type { Steps } from '../environment/turns.ts';

export class CommitLine {
  readonly #timers: Timers;
  /** Each does the next step of a commit, and returns whether that was its last. The first commit is under way. */
  readonly #commits = new Set<() => boolean>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Does the first step now, unless another commit is under way, and each further step in a turn of its own. */
  run<Result>(steps: Steps<Promise<Result>>): Promise<Result> {
    const isFirst = this.#commits.size === 0;
    const answered = isFirst ? nextStep(steps) : undefined;
    if (answered) return answered;
    if (isFirst) this.#goOnLater();
    return new Promise((resolve) =>
      this.#commits.add(() => {
        const answered = nextStep(steps);
        if (answered) resolve(answered);
        return answered !== undefined;
      }),
    );
  }

  #goOnLater(): void {
    this.#timers.after(0, () => {
      // All small commits go in one turn. With fewer, the line would never become empty on a busy server.
      for (const commit of this.#commits) {
        if (!commit()) return this.#goOnLater();
        this.#commits.delete(commit);
      }
    });
  }
}

/** @returns undefined if steps are left */
function nextStep<Result>(steps: Steps<Promise<Result>>): Promise<Result> | undefined {
  try {
    return steps.next().value;
  } catch (error) {
    return Promise.reject(error);
  }
}
