/** Commits follow each other: while a large one takes several turns of the event loop, later ones wait. */
import type { Steps, Turns } from '../environment/turns.ts';

export class CommitLine {
  readonly #turns: Turns;
  /** Each does the next step of a commit, and returns whether that was its last. The first commit is under way. */
  readonly #commits = new Set<() => boolean>();

  constructor(turns: Turns) {
    this.#turns = turns;
  }

  /** Does the first step now, unless another commit is under way. */
  run<Result>(steps: Steps<Promise<Result>>): Promise<Result> {
    const isFirst = this.#commits.size === 0;
    const answered = isFirst ? nextStep(steps) : undefined;
    if (answered) return answered;
    return new Promise((resolve) => {
      this.#commits.add(() => {
        const answered = nextStep(steps);
        if (answered) resolve(answered);
        return answered !== undefined;
      });
      if (isFirst) void this.#turns.inBackground(this.#all());
    });
  }

  /** All small commits go in one step. With fewer, the line would never become empty on a busy server. */
  *#all(): Steps<void> {
    for (const commit of this.#commits) {
      while (!commit()) yield;
      this.#commits.delete(commit);
    }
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
